package appliance

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func importThrough(t *testing.T, source *redistest.Original, n *Node) migration.Config {
	return migration.Config{Source: migration.Endpoint{Network: "unix", Address: source.Socket()}, Spool: t.TempDir(),
		Target: migration.Endpoint{Network: "tcp", Address: redisAddr(n).String()}, Note: func(string) {}}
}

// If the source still accepts writes, comparing key counts proves nothing.
func TestImportCountsEvictionsOfEveryNode(t *testing.T) {
	testenv.LongOnly(t)
	nodes, original := startRedisPair(t, ""), redistest.Start(t, "--repl-diskless-sync-delay", "0")
	source, other, tag := original.Dial(), redisClient(t, nodes[1]), "{"+keyOf(nodes[1], "k")+"}"
	for i := range 100 {
		source.Call("set", tag+strconv.Itoa(i), strings.Repeat("v", 50_000), "ex", "1000")
	}
	for _, limit := range []string{"0", "2mb"} {
		wantReply(t, other, "+OK", "flushall")
		wantReply(t, other, "+OK", "config", "set", "maxmemory-policy", "allkeys-lru", "maxmemory", limit)
		config, hasWritten := importThrough(t, original, nodes[0]), false
		config.Once, config.Note = true, func(text string) {
			if strings.HasPrefix(text, "restoring") {
				source.Call("incr", "late")
				hasWritten = true
			}
		}
		var p migration.Progress
		if err := migration.Run(t.Context(), config, &p); err != nil || !hasWritten || (p.Evicted.Load() > 0) != (limit != "0") {
			t.Errorf("with maxmemory %s: %d evicted, late write %v: %v", limit, p.Evicted.Load(), hasWritten, err)
		}
	}
	if info := string(redisClient(t, nodes[0]).Call("info", "stats")); !strings.Contains(info, "evicted_keys:0\r") {
		t.Errorf("the named node has evicted keys too: %s", info)
	}
}

func TestSecondImportThroughAnotherNode(t *testing.T) {
	testenv.LongOnly(t)
	nodes, original := startRedisPair(t, ""), redistest.Start(t, "--repl-diskless-sync-delay", "0")
	var p migration.Progress
	original.Dial() // waits for the server
	ctx, stop := context.WithCancel(t.Context())
	first, done := importThrough(t, original, nodes[0]), make(chan error, 1)
	go func() { done <- migration.Run(ctx, first, &p) }()
	testenv.Await(t, "the dump", func() bool { return p.Following.Load() || len(done) > 0 })
	second := importThrough(t, original, nodes[1])
	second.Once = true
	if err := migration.Run(t.Context(), second, new(migration.Progress)); !errors.Is(err, migration.ErrSecondImport) {
		t.Errorf("during the first import: %v", err)
	}
	stop()
	if err := errors.Join(<-done, migration.Run(t.Context(), second, new(migration.Progress))); err != nil {
		t.Error(err)
	}
}

func TestImportSplitsTransactionsAcrossSlots(t *testing.T) {
	testenv.LongOnly(t)
	nodes, original := startRedisPair(t, ""), redistest.Start(t, "--repl-diskless-sync-delay", "0")
	source, a, b := original.Dial(), keyOf(nodes[0], "k"), keyOf(nodes[1], "k")
	var p migration.Progress
	ctx, stop := context.WithCancel(t.Context())
	config, done := importThrough(t, original, nodes[0]), make(chan error, 1)
	go func() { done <- migration.Run(ctx, config, &p) }()
	testenv.Await(t, "the dump", func() bool { return p.Following.Load() || len(done) > 0 })
	runLines(source, "", "mset "+a+" 10 "+b+" 20", "multi", "incr "+a, "decr "+b, "expire "+b+" 1000", "exec")
	stop()
	if err := <-done; err != nil || p.Refused.Load()+p.Missing.Load() != 0 {
		t.Errorf("%d refused, %d missing: %v", p.Refused.Load(), p.Missing.Load(), err)
	}
	wantReply(t, redisClient(t, nodes[0]), "11\r\n$2\r\n19", "mget", a, b)
}
