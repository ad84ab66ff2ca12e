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
}

// A cluster node sends RESTORE-ASKING even if it migrates a key to a single server.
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
