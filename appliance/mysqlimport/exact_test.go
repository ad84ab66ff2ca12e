package mysqlimport

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestImportKeepsDefaultsAndComments(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("SET NAMES utf8; CREATE DATABASE shop; USE shop; CREATE TABLE t (a CHAR(1) CHARSET sjis DEFAULT 0x5c, b CHAR(1) CHARSET sjis DEFAULT 0x815f, " +
		"c CHAR(1) CHARSET armscii8 DEFAULT 0x29, d CHAR(1) CHARSET armscii8 DEFAULT 0xa4, e CHAR(1) CHARSET armscii8 DEFAULT ''); INSERT INTO t VALUES ()")
	p.source.Must("SET sql_mode = NO_BACKSLASH_ESCAPES")
	p.source.Must(`CREATE PROCEDURE p() COMMENT 'a\b''é%s' DO 1`, "\n")
	p.source.Must(`CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE COMMENT '\' DO DO 1`)
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	p.same("SELECT HEX(DEFAULT(a)), HEX(DEFAULT(b)), HEX(DEFAULT(c)), HEX(DEFAULT(d)), DEFAULT(e) FROM shop.t",
		"SELECT HEX(comment) FROM mysql.proc", "SELECT HEX(comment) FROM mysql.event")
}

// Both codes of the backslash in sjis are printed alike.
func TestChangedMemberIsNoticed(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (e ENUM(0x815f) CHARSET sjis); INSERT INTO shop.t VALUES (1)")
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "shop.t: the copy on the target differs") {
		t.Errorf("got %v", err)
	}
}
