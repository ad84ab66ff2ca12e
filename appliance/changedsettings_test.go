package appliance

import (
	"bufio"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// storeLarge stores items of 10 KB.
func storeLarge(t *testing.T, n *Node, count int) {
	t.Helper()
	c, value := dial(t, n.Addrs()[0]), strings.Repeat("x", 10_000)
	for i := range count {
		exchange(t, c, fmt.Sprintf("set key%d 0 0 %d\r\n%s\r\n", i, len(value), value), "STORED\r\n")
	}
}

func TestFailedStartWithSmallLimitLosesNothing(t *testing.T) {
	const count = 3000
	for _, mode := range []string{"log", "snapshot"} {
		folder := t.TempDir()
		n := startKept(t, folder, silent, "persist.mode", mode)
		storeLarge(t, n, count)
		stop(t, n)

		small := []string{"persist.mode", mode, "memory.limit", "4MB"}
		n, err := keep(t, folder, silent, small...)
		if err != nil {
			t.Fatal(err)
		}
		if n.keyspace.Recovery().Evicted == 0 {
			t.Fatal("recovery has evicted nothing")
		}
		n.keyspace.SetState("changed", nil) // a reason for a final snapshot
		if err := n.abandon(); err != nil {
			t.Fatal(err)
		}
		n = startKept(t, folder, silent, "persist.mode", mode)
		if got := n.store.Stats().Items; got != count {
			t.Errorf("%s: %d of %d items are left", mode, got, count)
		}
		stop(t, n)
	}
}

// A client cannot delete an item that recovery has evicted, so the item must not return when there is room again.
func TestItemsEvictedByRecoveryDoNotReturn(t *testing.T) {
	testenv.Slow(t)
	const count = 6000
	flash := []string{"memory.limit", "16MB", "flash.page_size", "2MB", "flash.files", filepath.Join(t.TempDir(), "flash") + ":16MB"}
	for _, small := range [][]string{{"memory.limit", "4MB"}, flash} {
		folder := t.TempDir()
		n := startKept(t, folder, silent, "memory.limit", "128MB")
		storeLarge(t, n, count)
		stop(t, n)

		var log logBuffer
		n = startKept(t, folder, slog.New(slog.NewTextHandler(&log, nil)), small...)
		if !log.has("too small for the recovered data") {
			t.Errorf("%s: no warning", small)
		}
		c := dial(t, n.Addrs()[0])
		replies := bufio.NewReader(c)
		for i := range count {
			fmt.Fprintf(c, "delete key%d\r\n", i)
			if _, err := replies.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
		}
		stop(t, n)

		n = startKept(t, folder, silent, "memory.limit", "128MB")
		if got := n.store.Stats().Items; got != 0 {
			t.Errorf("%s: %d deleted items have returned", small, got)
		}
		stop(t, n)
	}
}

func stopWarm(t *testing.T, n *Node) {
	t.Helper()
	n.saveAtEnd()
	stop(t, n)
}

func TestNewFolderAdoptsMemoryFile(t *testing.T) {
	for _, mode := range []string{"log", "snapshot"} {
		folder, file := t.TempDir(), filepath.Join(t.TempDir(), "memory")
		storeAlone := func(key string) {
			n := startKept(t, folder, silent, "persist.mode", "off", "memory.file", file)
			exchange(t, dial(t, n.Addrs()[0]), "set "+key+" 0 0 1\r\n1\r\n", "STORED\r\n")
			stopWarm(t, n)
		}
		expectFirst := func(set ...string) {
			n := startKept(t, folder, silent, append(set, "persist.mode", mode)...)
			exchange(t, dial(t, n.Addrs()[0]), "get first second\r\n", "VALUE first 0 1\r\n1\r\nEND\r\n")
			stop(t, n)
		}
		storeAlone("first")
		expectFirst("memory.file", file)
		expectFirst()
		storeAlone("second")
		expectFirst("memory.file", file) // a folder that has been used is not replaced
	}
}

func TestFunctionsSurviveRunWithoutRedis(t *testing.T) {
	const library = "#!lua name=l\nredis.register_function('f', function() return 7 end)"
	for _, isWarmFirst := range []bool{true, false} {
		folder := t.TempDir()
		without := []string{"memory.file", filepath.Join(t.TempDir(), "memory")}
		with := append([]string{"redis.listen", ports.Address(t)}, without...)
		stops := map[bool]func(*testing.T, *Node){true: stopWarm, false: stop}

		n := startKept(t, folder, silent, with...)
		exchange(t, dial(t, redisAddr(n)), fmt.Sprintf("*3\r\n$8\r\nFUNCTION\r\n$4\r\nLOAD\r\n$%d\r\n%s\r\n", len(library), library), "$1\r\nl\r\n")
		stops[isWarmFirst](t, n)

		n = startKept(t, folder, silent, without...)
		if err := n.keyspace.Snapshot(); err != nil {
			t.Fatal(err)
		}
		stops[!isWarmFirst](t, n)

		n = startKept(t, folder, silent, with...)
		exchange(t, dial(t, redisAddr(n)), "FCALL f 0\r\n", ":7\r\n")
		stop(t, n)
	}
}

func TestOnlyMemberStartsWithoutClusterListen(t *testing.T) {
	folder := t.TempDir()
	n := startKept(t, folder, silent, "cluster.listen", ports.Address(t), "cluster.dir", filepath.Join(folder, clusterFolder))
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	c := n.config
	c.Cluster.Listen = ""
	defer stop(t, n)
	testenv.Await(t, "a stored state that allows the start", func() bool {
		dir, err := checkUnusedMembership(&c)
		return dir == "" && err == nil
	})
}
