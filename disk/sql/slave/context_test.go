package slave_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestListedSettingsApplyToOneStatement(t *testing.T) {
	log := newMasterLog(1, 1000)
	log.query("CREATE TABLE t (v TEXT)")
	log.add(binlog.AppendUserVar(nil, header, &binlog.UserVar{Name: "panda_settings", Collation: 8, Value: []byte("default_week_format=2 old_passwords=ON")}))
	for range 2 {
		log.query("INSERT INTO t VALUES (CONCAT(WEEK('2021-01-01'), ':', LENGTH(PASSWORD('a'))))")
	}
	log.counter[log.end] = 1
	n := newNode(t, diotest.New(), log)
	n.start()
	if err := n.catchUp(); err != nil {
		t.Fatal(err)
	}
	if have := n.run("SELECT GROUP_CONCAT(v ORDER BY v) FROM d.t"); have != "0:41,52:16" {
		t.Error(have)
	}
}

func TestListedConnectionAppliesToOneStatement(t *testing.T) {
	log := newMasterLog(1, 1000)
	log.query("CREATE TABLE t (v TEXT)")
	log.add(binlog.AppendUserVar(nil, header, &binlog.UserVar{Name: "panda_settings", Collation: 8, Value: []byte("collation_connection=utf16_bin")}))
	for range 2 {
		log.add(binlog.AppendQuery(nil, header, &binlog.Query{Schema: "d", ClientCharset: 8, ConnectionCollation: 8, ServerCollation: 8,
			Text: []byte("INSERT INTO t VALUES (CONCAT(HEX('a'), ':', HEX(CONCAT(1))))")}))
	}
	log.add(binlog.AppendUserVar(nil, header, &binlog.UserVar{Name: "panda_settings", Collation: 8, Value: []byte("collation_connection=utf8mb4_0900_as_cs")}))
	log.query("INSERT INTO t VALUES (COLLATION(CONCAT(1)))") // MySQL 5.5 lacks this collation
	log.counter[log.end] = 1
	n := newNode(t, diotest.New(), log)
	n.start()
	if err := n.catchUp(); err != nil {
		t.Fatal(err)
	}
	if have := n.run("SELECT GROUP_CONCAT(v ORDER BY v) FROM d.t"); have != "61:0031,61:31,utf8mb4_bin" {
		t.Error(have)
	}
}
