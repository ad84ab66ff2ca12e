package valkey

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/peer"
)

const (
	savedKeys     = 400_000
	savedValue    = 200 // bytes
	loadClients   = 4
	loadInterval  = time.Millisecond // between the batches of one client
	loadBatch     = 4                // requests: half GET, half SET
	bgsaveRepeats = 3
)

// randomText supplies values that compress poorly.
var randomText = func() string {
	var b strings.Builder
	for g := rand.New(rand.NewPCG(1, 1)); b.Len() < 1<<16; {
		b.WriteString(strconv.FormatUint(g.Uint64(), 36))
	}
	return b.String()
}()

func randomValue() string { return randomText[rand.IntN(len(randomText)-savedValue):][:savedValue] }

// saver is a server under load.
type saver struct {
	server  *peer.Server
	control *client
	clients []*client

	idleP99, savingP99, longest, took []time.Duration
	peakBytes                         []int64
}

func newSaver(t *testing.T, s *peer.Server) *saver {
	x := &saver{server: s, control: dial(t, s)}
	for range loadClients {
		x.clients = append(x.clients, dial(t, s))
	}
	for key := uint32(0); key < savedKeys; {
		mset := []string{"mset"}
		for range 1000 {
			mset, key = append(mset, keyName(key), randomValue()), key+1
		}
		x.control.call(mset...)
	}
	return x
}

// underLoad returns the sorted latencies of the batches that were due while f ran.
func (x *saver) underLoad(f func()) []time.Duration {
	var ended atomic.Pointer[time.Time]
	var running sync.WaitGroup
	latencies := make([][]time.Duration, len(x.clients))
	for i, c := range x.clients {
		running.Go(func() {
			for due := time.Now(); ended.Load() == nil || due.Before(*ended.Load()); due = due.Add(loadInterval) {
				began := due
				if wait := time.Until(due); wait > 0 { // a late timer is not the server's fault
					<-time.After(wait) // the load has a fixed rate
					began = time.Now()
				}
				for range loadBatch / 2 {
					c.add("get", keyName(rand.Uint32N(savedKeys)))
					c.add("set", keyName(rand.Uint32N(savedKeys)), randomValue())
				}
				c.flush()
				for range loadBatch {
					c.next()
				}
				latencies[i] = append(latencies[i], time.Since(began))
			}
		})
	}
	f()
	now := time.Now()
	ended.Store(&now)
	running.Wait()
	return slices.Sorted(slices.Values(slices.Concat(latencies...)))
}

// save runs BGSAVE to its end, and calls the callback `sample` meanwhile.
func (x *saver) save(sample func()) {
	x.control.call("bgsave")
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for ; strings.Contains(x.control.call("info", "persistence"), "rdb_bgsave_in_progress:1"); <-tick.C {
		sample()
	}
}

// memoryBytes returns the memory use of the server and its children. Shared pages are counted once.
func (x *saver) memoryBytes() (bytes int64) {
	pid := x.server.PID
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid))
	for _, child := range strings.Fields(string(children)) {
		n, _ := strconv.Atoi(child)
		bytes += procBytes(n, "smaps_rollup", "Private_Dirty")
	}
	return bytes + procBytes(pid, "smaps_rollup", "Rss")
}

func (x *saver) measure() {
	p99 := func(sorted []time.Duration) time.Duration { return sorted[len(sorted)*99/100] }
	x.idleP99 = append(x.idleP99, p99(x.underLoad(func() { <-time.After(time.Second) }))) // the length of the measurement
	began := time.Now()
	latencies := x.underLoad(func() { x.save(func() {}) })
	x.savingP99, x.longest, x.took = append(x.savingP99, p99(latencies)), append(x.longest, slices.Max(latencies)), append(x.took, time.Since(began))
	peak := int64(0)
	x.underLoad(func() { x.save(func() { peak = max(peak, x.memoryBytes()) }) })
	x.peakBytes = append(x.peakBytes, peak)
}

func median[T ~int64](list []T) T { return slices.Sorted(slices.Values(list))[len(list)/2] }

// spread formats the median, the minimum and the maximum.
func spread[T ~int64](list []T, unit T) string {
	in := func(n T) float64 { return float64(n) / float64(unit) }
	return fmt.Sprintf("%.2f (%.2f-%.2f)", in(median(list)), in(slices.Min(list)), in(slices.Max(list)))
}

func TestBGSAVE(t *testing.T) {
	testenv.BenchOnly(t)
	servers := startPair(t, 2048)
	panda, valkey := newSaver(t, servers[0]), newSaver(t, servers[1])
	before := [2]int64{panda.memoryBytes(), valkey.memoryBytes()}
	for range bgsaveRepeats {
		panda.measure()
		valkey.measure()
	}
	for i, x := range []*saver{panda, valkey} {
		t.Logf("%s: p99 %s ms, without BGSAVE %s ms; longest %s ms; peak %s MB, before %d MB; BGSAVE takes %s s", []string{"panda", "Valkey"}[i],
			spread(x.savingP99, time.Millisecond), spread(x.idleP99, time.Millisecond), spread(x.longest, time.Millisecond),
			spread(x.peakBytes, 1<<20), before[i]>>20, spread(x.took, time.Second))
		if !strings.Contains(x.control.call("info", "persistence"), "rdb_last_bgsave_status:ok") {
			t.Error("BGSAVE has failed")
		}
	}
	if median(panda.savingP99) >= median(valkey.savingP99) || median(panda.peakBytes) >= median(valkey.peakBytes) {
		t.Error("panda's p99 latency and peak memory are not both below Valkey's")
	}
}
