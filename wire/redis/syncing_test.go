package redis

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/rdb"
)

// TestSyncSendsADump checks that a client such as redis-cli --rdb gets all keys, in a dump whose end it can detect.
func TestSyncSendsADump(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	for i := range 5000 {
		c.call("set", fmt.Sprint("key", i), strings.Repeat("v", 1+i%300))
	}
	for _, marks := range []bool{true, false} {
		c := r.dial()
		if marks {
			c.call("replconf", "capa", "eof")
		}
		c.call("replconf", "rdb-only", "1")
		c.send("sync")
		data, _ := c.out.Plain()
		head, dump, _ := bytes.Cut(data, []byte("\r\n"))
		if mark, ok := bytes.CutPrefix(head, []byte("$EOF:")); ok != marks || marks && !bytes.HasSuffix(dump, mark) {
			t.Fatalf("%q", head)
		}
		d, err := rdb.NewReader(bytes.NewReader(dump), nil)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for d.Next() {
			n++
		}
		if d.Err() != nil || n != 5000 {
			t.Errorf("%d keys, %v", n, d.Err())
		}
		c.out.Advance(len(data))
		if got := c.call("ping"); got != "+PONG\r\n" {
			t.Errorf("ping: %q", got)
		}
	}
	replica := r.dial()
	replica.call("replconf", "listening-port", "6380", "capa", "eof", "capa", "psync2")
	if got := replica.call("psync", "?", "-1"); got[0] != '-' {
		t.Errorf("a replica got %q", got)
	}
}

// TestReplicaIsNotPolledWhileReadingDump checks that a session is not polled while its replica reads the dump.
func TestReplicaIsNotPolledWhileReadingDump(t *testing.T) {
	r := newRigWith(t, 64<<20, true)
	c := r.dial()
	c.call("replconf", "capa", "eof")
	c.send("psync", "?", "-1")
	if at := c.out.ResumeAtMS; at < r.nowMS+1000 {
		t.Errorf("the session is resumed after %d ms", at-r.nowMS)
	}
}

// TestReplicaComesBackEarly checks that a replica can resume although its previous connection still appears open.
func TestReplicaComesBackEarly(t *testing.T) {
	r := newRigWith(t, 64<<20, true)
	before, now := r.dial(), r.dial()
	before.call("replconf", "listening-port", "6380")
	before.send("psync", "?", "-1")
	head, _ := before.out.Plain()
	id := strings.Fields(string(head))[1]
	if got := now.call("psync", id, "1"); !strings.HasPrefix(got, "-LOADING") || !before.closed {
		t.Errorf("at first: %q", got)
	}
	if got := now.call("psync", id, "1"); got != "+CONTINUE\r\n" {
		t.Errorf("then: %q", got)
	}
}
