package sql

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// A replicator repeats the changes that release 1.0.0-rc1 accepted, although a client's are refused.
func TestReplicatorAcceptsRowsOfRC1(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
	must(err)
	server, err := Open(dir)
	must(err)
	defer func() { must(errors.Join(server.Close(), dir.Close())) }()
	client, err := server.Connect(&Client{ID: server.NextID(), User: "root", AllPrivileges: true, Collation: 8}, func() {})
	must(err)
	defer client.Close()
	r, err := server.newReplicator(&replicatedConnections{}, nil, nil)
	must(err)
	defer r.Close()

	run := func(s *Session, text string) error { return s.Run([]byte(text), results.Discard{}) }
	columns := func(count int, format string) (list string) {
		for i := range count {
			list += fmt.Sprintf(format, i)
		}
		return list
	}
	must(run(client, "SET GLOBAL innodb_file_format = Barracuda, GLOBAL innodb_file_per_table = 1"))
	must(run(client, "CREATE DATABASE d CHARACTER SET latin1"))
	must(run(client, "CREATE TABLE d.wide (id INT PRIMARY KEY"+columns(32, ", c%d VARCHAR(255) NOT NULL")+") ENGINE=InnoDB ROW_FORMAT=REDUNDANT"))
	must(run(client, "CREATE TABLE d.indexed (id INT PRIMARY KEY"+columns(22, ", c%d TEXT, KEY (c%[1]d(767))")+") ENGINE=InnoDB ROW_FORMAT=DYNAMIC"))
	must(run(client, "INSERT INTO d.indexed VALUES (1"+strings.Repeat(", REPEAT('a', 800)", 22)+")"))
	for text, want := range map[string]errno.Code{
		"INSERT INTO d.wide VALUES (1" + strings.Repeat(", REPEAT('a', 255)", 31) + ", REPEAT('a', 126))": 1118,
		"DELETE FROM d.indexed": 1713,
	} {
		if err := run(client, text); err == nil || toMySQLError(err).Code != want {
			t.Errorf("a client got %v, want error %d", err, want)
		}
		must(run(r.session, text))
	}
	must(run(client, "UPDATE d.wide SET c0 = REPEAT('b', 255)"))
	must(run(client, "ALTER TABLE d.wide MODIFY id INT UNSIGNED"))
}
