package migration

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func TestReshardingFailsTheImport(t *testing.T) {
	testenv.LongOnly(t)
	port, bus := ports.Free(t), ports.Free(t)
	options := func(port, bus string) []string {
		return []string{"--cluster-enabled", "yes", "--bind", "127.0.0.1", "--port", port, "--cluster-port", bus}
	}
	r, other := newRig(t, options(ports.Free(t), ports.Free(t))...), redistest.Start(t, options(port, bus)...).Dial()
	own := r.sourceClient
	run(own, "CLUSTER ADDSLOTSRANGE 0 16383", "CLUSTER MEET 127.0.0.1 "+port+" "+bus)
	otherID := string(other.Value("CLUSTER", "MYID").Text)
	testenv.Await(t, "the cluster", func() bool {
		return strings.Contains(string(own.Call("CLUSTER", "NODES")), otherID) && string(own.Call("SET", "k", "v")) == "+OK\r\n"
	})
	c := r.config(t)
	c.Overwrite = true
	check := func(what string, want error, meanwhile func()) {
		t.Helper()
		if err := importAround(c, new(Progress), meanwhile); !errors.Is(err, want) {
			t.Errorf("%s: %v", what, err)
		}
	}
	check("no resharding", nil, func() {})
	check("a key arrives", ErrResharded, func() { own.Call("RESTORE-ASKING", "moved", "0", string(own.Value("DUMP", "k").Text)) })
	check("a slot begins to leave", ErrResharded, func() { run(own, "CLUSTER SETSLOT 1 MIGRATING "+otherID) })
	check("a slot is leaving at the start", ErrResharded, func() { run(own, "CLUSTER SETSLOT 1 STABLE") })
	check("a slot has left", ErrResharded, func() { run(own, "CLUSTER SETSLOT 1 NODE "+otherID) })
	for _, rule := range []string{"-cluster|nodes", "-info"} {
		run(own, "ACL SETUSER default "+rule, "CONFIG SET repl-ping-replica-period 1", "DEL moved")
		check("no resharding with "+rule, nil, func() {})
		check("a key arrives with "+rule, ErrResharded, func() { own.Call("RESTORE-ASKING", "moved", "0", string(own.Value("DUMP", "k").Text)) })
	}
}

func TestTargetThatGainsAMaster(t *testing.T) {
	testenv.LongOnly(t)
	var nodes [2]*redistest.Client
	var port, bus, id [2]string
	for i := range nodes {
		port[i], bus[i] = ports.Free(t), ports.Free(t)
		nodes[i] = redistest.Start(t, "--cluster-enabled", "yes", "--bind", "127.0.0.1", "--port", port[i], "--cluster-port", bus[i]).Dial()
		id[i] = string(nodes[i].Value("CLUSTER", "MYID").Text)
	}
	run(nodes[0], "CLUSTER ADDSLOTSRANGE 0 16383", "CLUSTER MEET 127.0.0.1 "+port[1]+" "+bus[1])
	for _, node := range nodes {
		testenv.Await(t, "the cluster", func() bool {
			info := string(node.Call("CLUSTER", "INFO"))
			return strings.Contains(info, "cluster_state:ok") && strings.Contains(info, "cluster_known_nodes:2")
		})
	}
	r := newRig(t)
	run(r.sourceClient, "MSET {a}1 v {a}2 v k v", "EXPIRE {a}1 1000")
	c := r.config(t)
	c.Target = Endpoint{Network: "tcp", Address: "127.0.0.1:" + port[0]}
	var p Progress
	err := importAround(c, &p, func() {
		setSlot := "CLUSTER SETSLOT " + string(nodes[0].Value("CLUSTER", "KEYSLOT", "a").Text)
		run(nodes[1], setSlot+" IMPORTING "+id[0])
		run(nodes[0], setSlot+" MIGRATING "+id[1], "MIGRATE 127.0.0.1 "+port[1]+" {a}1 0 5000", "MIGRATE 127.0.0.1 "+port[1]+" {a}2 0 5000")
		run(nodes[1], setSlot+" NODE "+id[1])
		run(nodes[0], setSlot+" NODE "+id[1])
	})
	ttl, _ := strconv.Atoi(string(nodes[1].Value("TTL", "{a}1").Text))
	if err != nil || p.Missing.Load() != 0 || ttl <= 0 || ttl > 1000 {
		t.Errorf("%d keys are missing, and a moved one has the TTL %d: %v", p.Missing.Load(), ttl, err)
	}
}

// A cluster node sends RESTORE-ASKING even if it migrates a key to a single server.
func TestClusterTargetWithSeveralDatabases(t *testing.T) {
	testenv.LongOnly(t)
	r, port := newRig(t), ports.Free(t)
	node := redistest.StartLater(t, redistest.Valkey, "--cluster-enabled", "yes", "--cluster-databases", "16", "--bind", "127.0.0.1", "--port", port, "--cluster-port", ports.Free(t)).Dial()
	run(node, "CLUSTER ADDSLOTSRANGE 0 16383")
	testenv.Await(t, "the cluster", func() bool { return strings.Contains(string(node.Call("CLUSTER", "INFO")), "cluster_state:ok") })
	run(r.sourceClient, "SELECT 1", "SET k v")
	c := r.config(t)
	c.Once, c.Target = true, Endpoint{Network: "tcp", Address: "127.0.0.1:" + port}
	if err := Run(t.Context(), c, new(Progress)); !errors.Is(err, ErrNotHeld) || string(node.Call("DBSIZE")) != ":0\r\n" {
		t.Errorf("got %v, and database 0 has %q keys", err, node.Call("DBSIZE"))
	}
}

func TestKeyThatMigratesToASingleServer(t *testing.T) {
	laterMS, _, _ := expiryTimes()
	r := newRig(t)
	run(r.sourceClient, "SET k v")
	wantTime := func(what string, ms int64) {
		if got := string(r.targetIs.Value("PEXPIRETIME", "moved").Text); got != strconv.FormatInt(ms, 10) {
			t.Errorf("%s the import, the key expires at %s, not %d", what, got, ms)
		}
	}
	err := importAround(r.config(t), new(Progress), func() {
		r.sourceClient.Call("RESTORE-ASKING", "moved", strconv.FormatInt(laterMS, 10), string(r.sourceClient.Value("DUMP", "k").Text), "ABSTTL")
		testenv.Await(t, "the key", func() bool { return string(r.targetIs.Value("EXISTS", "moved").Text) == "1" })
		wantTime("during", laterMS+postponementMS)
	})
	if err != nil {
		t.Error(err)
	}
	wantTime("after", laterMS)
}
