package migration

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func run(c *redistest.Client, lines ...string) {
	for _, line := range lines {
		c.Call(strings.Fields(line)...)
	}
}

// importAround runs an import, and calls the function `meanwhile` between the import's dump and its end.
func importAround(c Config, p *Progress, meanwhile func()) error {
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, c, p) }()
	for tick := time.Tick(time.Millisecond); !p.Following.Load() && len(ended) == 0; {
		<-tick
	}
	meanwhile()
	stop()
	return <-ended
}

func TestTargetFaultsFailTheImport(t *testing.T) {
	for _, accident := range []struct {
		onSource, onTarget string
		want               error
	}{
		{"FLUSHALL", "PING", nil},
		{"PING", "FLUSHALL", ErrTargetLost},
		{"SWAPDB 2 3", "FLUSHDB", ErrTargetLost},
		{"PING", "SWAPDB 0 1", ErrTargetLost},
		{"PING", "CLIENT KILL TYPE normal", ErrTarget},
		{"ACL SETUSER default -info", "PING", nil},
	} {
		r := newRig(t, "--repl-ping-replica-period", "1")
		run(r.sourceClient, "SET k v")
		err := importAround(r.config(t), new(Progress), func() {
			run(r.sourceClient, accident.onSource)
			run(r.targetIs, accident.onTarget)
		})
		if !errors.Is(err, accident.want) {
			t.Errorf("%+v: %v", accident, err)
		}
	}
}

func TestWritesAfterTheLastChanges(t *testing.T) {
	for _, pause := range []time.Duration{0, time.Minute} {
		for late, want := range map[string]error{"RPUSH queue job": ErrLastChanges, "LPOP empty": nil, "SAVE": nil} {
			r := newRig(t)
			run(r.sourceClient, "SET k v EX 1000")
			c := r.config(t)
			c.Pause, c.Note = pause, func(text string) {
				if strings.HasPrefix(text, "restoring") {
					run(r.sourceClient, "CLIENT UNPAUSE", "PUBLISH channel message", late)
				}
			}
			if err := importAround(c, new(Progress), func() {}); !errors.Is(err, want) {
				t.Errorf("%s after a pause of %v: %v", late, pause, err)
			}
		}
	}
}

func TestSourceThatHasChangedItsHistory(t *testing.T) {
	x := startScripted(t, redistest.Start(t))
	x.moreInfo.Store(new("role:slave\r\nmaster_link_status:down"))
	if err := x.end(); !errors.Is(err, ErrLastChanges) {
		t.Errorf("a replica without its master: %v", err)
	}
	m := &migration{source: &source{start: 100, commands: &spool{}, progress: &Progress{}}}
	m.source.progress.SourceID.Store(new("before"))
	if hasArrived, _ := m.askHowFar(infoFields{"master_replid": "restarted", "master_repl_offset": "5"}); hasArrived() {
		t.Error("the offset of another replication history was accepted")
	}
}

// A proxy in front of a dead source accepts connections and closes them. That must not count as the end of the source's
// commands.
func TestLostSourceIsNotEndOfStream(t *testing.T) {
	commands, err := newSpool(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer commands.close()
	commands.end(errors.Join(ErrSource, io.EOF))
	m := newMigration(&Config{}, new(Progress))
	m.source, m.target, m.pruneAt = &source{commands: commands}, &clusterTarget{}, 1
	if err := m.follow(); !errors.Is(err, ErrSource) {
		t.Error(err)
	}
}

func TestKeysAreCountedWithoutInfo(t *testing.T) {
	r := newRig(t)
	run(r.sourceClient, "SET a v EX 1000", "SELECT 2", "MSET b v c v")
	run(r.targetIs, "ACL SETUSER default -info -ping", "SELECT 2")
	var p Progress
	if err := importAround(r.config(t), &p, func() { run(r.targetIs, "DEL b") }); err != nil || p.Missing.Load() != 1 || p.Refused.Load() != 0 {
		t.Errorf("%d are missing, %d refused: %v", p.Missing.Load(), p.Refused.Load(), err)
	}
}

func TestTargetWithOldKeys(t *testing.T) {
	r := newRig(t)
	run(r.targetIs, "SELECT 1", "RPUSH queue done", "MSET count 7 moved old copied old own v")
	c := r.config(t)
	if err := Run(t.Context(), c, new(Progress)); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("keys in another database: %v", err)
	}
	var notes string
	c.Overwrite, c.Note = true, func(text string) { notes += text }
	err := importAround(c, new(Progress), func() {
		run(r.sourceClient, "SET moved new", "COPY moved copied DB 1", "MOVE moved 1", "SWAPDB 1 2", "SELECT 2", "MULTI", "RPUSH queue job", "INCR count", "EXEC")
	})
	if err != nil || !strings.HasPrefix(notes, "the target keeps 1 key ") {
		t.Errorf("%q: %v", notes, err)
	}
	run(r.sourceClient, "SET own v")
	r.same(t)
	run(r.sourceClient, "DEL own")
	err = importAround(c, new(Progress), func() { run(r.sourceClient, "BITOP OR both count own") })
	if run(r.targetIs, "SELECT 2"); !errors.Is(err, ErrTarget) || string(r.targetIs.Call("EXISTS", "own")) != ":1\r\n" {
		t.Errorf("a key that the source only reads: %v", err)
	}
	c.Source = c.Target
	if err := Run(t.Context(), c, new(Progress)); !errors.Is(err, ErrSameServer) {
		t.Errorf("from the target: %v", err)
	}
}

func TestKeysAreCountedDespiteInfo(t *testing.T) {
	r := newRig(t)
	run(r.sourceClient, "MSET deleted v renamed v moved v", "SELECT 1", "MSET a v b v c v", "SELECT 0")
	var p Progress
	err := importAround(r.config(t), &p, func() {
		run(r.sourceClient, "DEL deleted", "RENAME renamed other", "MOVE moved 2", "COPY other copy DB 3") // these are not missing
		run(r.targetIs, "SELECT 1", "DEL a b")
	})
	if err != nil || p.Missing.Load() != 2 {
		t.Errorf("%d are missing: %v", p.Missing.Load(), err)
	}
	run(r.targetIs, "FLUSHALL")
	var again Progress
	if err := importAround(r.config(t), &again, func() { run(r.sourceClient, "SWAPDB 0 4") }); err != nil || again.Missing.Load() != 0 {
		t.Errorf("after SWAPDB, %d are missing: %v", again.Missing.Load(), err)
	}
}

func TestSourceDoesNotFlushOldKeys(t *testing.T) {
	check := func(rule string, want error, commands ...string) (notes string) {
		t.Helper()
		target := redistest.Start(t)
		run(target.Dial(), "SET own v", "ACL SETUSER default "+rule)
		x := startScripted(t, target, func(c *Config) { c.Overwrite, c.Note = true, func(text string) { notes += text } })
		x.send(commands...)
		if err := x.end(); !errors.Is(err, want) {
			t.Errorf("%q: %v", commands, err)
		}
		x.want("GET own", "v")
		return notes
	}
	check("on", ErrTarget, "FLUSHDB")
	check("on", ErrTarget, "SELECT 1", "MULTI", "FLUSHALL ASYNC", "EXEC")
	check("-scan", ErrTarget, "FLUSHDB")
	check("on", nil, "SELECT 1", "FLUSHDB")
	if notes := check("on", nil, "SWAPDB 0 1", "FLUSHDB", "SWAPDB 0 1"); !strings.Contains(notes, "SWAPDB has also moved") {
		t.Errorf("after SWAPDB: %q", notes)
	}
}

func TestAppendOnlyFileIsRefused(t *testing.T) {
	c := Config{File: filepath.Join(t.TempDir(), "appendonly.aof")}
	const text = "REDIS0009\xfa\x0caof-preamble\xc0\x01\xff\x00\x00\x00\x00\x00\x00\x00\x00*1\r\n$8\r\nFLUSHALL\r\n"
	if err := os.WriteFile(c.File, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Run(t.Context(), c, new(Progress)); !errors.Is(err, ErrAppendOnlyFile) {
		t.Error(err)
	}
}

func TestSecondImportOfASource(t *testing.T) {
	r := newRig(t)
	run(r.sourceClient, "SET balance 100")
	c := r.config(t)
	ended, p := make(chan error, 1), new(Progress)
	go func() { ended <- Run(t.Context(), c, p) }()
	tick := time.Tick(10 * time.Millisecond)
	for !p.Following.Load() && len(ended) == 0 {
		<-tick
	}
	for _, overwrite := range []bool{false, true} {
		second := c
		second.Overwrite, second.Once = overwrite, true
		if err := Run(t.Context(), second, new(Progress)); !errors.Is(err, ErrSecondImport) {
			t.Errorf("with overwrite %v: %v", overwrite, err)
		}
	}
	for run(r.targetIs, "FLUSHALL"); len(ended) == 0; <-tick {
		run(r.sourceClient, "INCR balance")
	}
	if err := <-ended; !errors.Is(err, ErrTargetLost) {
		t.Errorf("after a flush: %v", err)
	}
}

func TestOnlyTheLossOfMostKeysIsConclusive(t *testing.T) {
	r := newRig(t)
	run(r.sourceClient, "MSET a v b v c v d v")
	for deletion, want := range map[string]bool{"DEL a b": true, "DEL a b c": false} {
		var p Progress
		err := importAround(r.config(t), &p, func() { run(r.targetIs, deletion, "SET new v") })
		if err != nil || p.Missing.Load() == 0 || p.MayBeDeleted.Load() != want {
			t.Errorf("%s: %d are missing, and MayBeDeleted is %v: %v", deletion, p.Missing.Load(), p.MayBeDeleted.Load(), err)
		}
		run(r.targetIs, "FLUSHALL")
	}
}

func TestPandaSourceCountsExpiredKeys(t *testing.T) {
	check := func(info string, isCovered bool, wantMissing int64, wantDeleted bool) {
		t.Helper()
		var p Progress
		m := newMigration(&Config{Note: func(string) {}}, &p)
		m.watch = &targetWatch{keys: 90, isCovered: isCovered}
		if m.compareCounts(parseInfo(info)); p.Missing.Load() != wantMissing || p.MayBeDeleted.Load() != wantDeleted {
			t.Errorf("%q: %d are missing, and MayBeDeleted is %v", info, p.Missing.Load(), p.MayBeDeleted.Load())
		}
	}
	const panda = "redis_build_id:panda\r\n"
	check(panda+"db0:keys=100,expires=10", true, 0, false)
	check(panda+"db0:keys=100,expires=4", true, 6, true)
	check(panda+"db0:keys=100,expires=4", false, 6, false)
	check(panda+"db0:keys=200,expires=4", true, 106, false)
	check("db0:keys=100,expires=10", true, 10, true)
}
