package valkey

import (
	"flag"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/perf/trace"
)

var (
	memoryMB = flag.Int("memory", 64, "maxmemory in MB, before the resident sizes are made equal")
	policies = flag.String("policies", "allkeys-lru allkeys-lfu allkeys-random volatile-lru volatile-lfu volatile-random volatile-ttl", "the eviction policies to compare")
)

const (
	batchKeys = 100
	// A run has this many rounds, each lasting at least one second. Each round requests a quarter as many keys as the
	// memory holds.
	warmRounds, countedRounds = 15, 6
	roundsPerMemory           = 4
	// If panda was the larger server, or Valkey was larger by more than gapMaxMB, the smaller server gets more memory and
	// the counted rounds are repeated, up to countsMax times. That gap is one huge page plus marginBytes.
	countsMax, gapMaxMB = 6, 2.5
	// Panda's limit is adjusted when settledRounds warm-up rounds remain. Valkey's limit tracks panda's size during the
	// first chasedRounds rounds, and again after that adjustment.
	chasedRounds, settledRounds = 4, 4
)

type workload struct {
	name      string
	trace     trace.Trace
	sizes     trace.LogUniform
	footprint int  // total size of all values, as a multiple of the memory
	mixedTTLs bool // a tenth of the keys never expire, and a tenth expire within seconds
}

var workloads = []workload{
	{"zipf-0.8", trace.ZipfTrace(0.8), trace.LogUniform{Min: 500, Max: 1500}, 4, false},
	{"zipf-1.1", trace.ZipfTrace(1.1), trace.LogUniform{Min: 400, Max: 1200}, 16, false},
	{"zipf-scan", trace.ScanTrace(1.0), trace.LogUniform{Min: 400, Max: 900}, 4, false},
	{"latest", trace.LatestTrace(0.7), trace.LogUniform{Min: 500, Max: 1500}, 2, false},
	{"mixed", trace.ZipfTrace(0.9), trace.LogUniform{Min: 30, Max: 20_000}, 4, true},
}

// side is one server in a comparison.
type side struct {
	*client
	server         *peer.Server
	limit          int64
	hits, requests int
	meanResidentMB float64 // mean over the counted rounds
}

func (s *side) residentBytes() int64 { return procBytes(s.server.PID, "status", "RssAnon") }
func (s *side) ratio() float64       { return 100 * float64(s.hits) / float64(s.requests) }

func (s *side) cpuSeconds(t *testing.T) float64 {
	used, err := s.server.CPU()
	if err != nil {
		t.Error(err)
	}
	return used.Seconds()
}

func keyName(key uint32) string { return "object:" + strconv.Itoa(int(key)) }

var filler = strings.Repeat("v", 20_000)

func (w *workload) store(s *side, key uint32) {
	value, dice := filler[:w.sizes.Of(key)], int(trace.Hash(^key)>>32)
	switch {
	case w.mixedTTLs && dice%10 == 0 && key < firstFillKey:
		s.add("set", keyName(key), value)
	case w.mixedTTLs && dice%10 == 1:
		s.add("set", keyName(key), value, "ex", strconv.Itoa(2+dice/10%8))
	case w.mixedTTLs:
		s.add("set", keyName(key), value, "ex", strconv.Itoa(600+dice/10%3000))
	default:
		s.add("set", keyName(key), value, "ex", "3600")
	}
}

// The helper `request` reads keys from both servers, and stores the missed keys in each.
func (w *workload) request(sides *[2]side, next func() uint32) {
	keys, mget := make([]uint32, batchKeys), []string{"mget"}
	for i := range keys {
		keys[i] = next()
		mget = append(mget, keyName(keys[i]))
	}
	var misses [2]int
	for i := range sides {
		sides[i].add(mget...)
		sides[i].flush()
	}
	for i := range sides {
		s := &sides[i]
		s.next()
		for _, key := range keys {
			if s.next() == nil {
				misses[i]++
				w.store(s, key)
			}
		}
		s.hits, s.requests = s.hits+len(keys)-misses[i], s.requests+len(keys)
		s.flush()
	}
	for i := range sides {
		for range misses[i] {
			sides[i].next()
		}
	}
}

// Keys numbered firstFillKey and up are requested once, to fill the memory before the trace begins.
const firstFillKey = 1 << 30

func (w *workload) run(sides *[2]side) {
	held := int(float64(*memoryMB<<20) / w.sizes.Mean())
	fillKey := uint32(firstFillKey)
	for range 3 {
		for range held / 2 / batchKeys {
			w.request(sides, func() uint32 { fillKey++; return fillKey })
		}
		if int(fillKey-firstFillKey) > held/2 {
			equalize(sides)
		}
	}
	source, tick := w.trace.Source(uint32(held*w.footprint), 1), time.NewTicker(time.Second/10)
	defer tick.Stop()
	for round := range warmRounds + countsMax*countedRounds {
		if round >= warmRounds && (round-warmRounds)%countedRounds == 0 {
			if gapMB := sides[1].meanResidentMB - sides[0].meanResidentMB; gapMB > gapMaxMB {
				catchUp(sides)
			} else if round > warmRounds && gapMB >= 0 {
				return
			}
			for i := range sides {
				sides[i].hits, sides[i].requests, sides[i].meanResidentMB = 0, 0, 0
			}
		}
		if round < chasedRounds || round > warmRounds-settledRounds {
			equalize(sides)
		} else if round == warmRounds-settledRounds {
			catchUp(sides)
		}
		for range 10 {
			for range held/roundsPerMemory/10/batchKeys + 1 {
				w.request(sides, source.Next)
			}
			<-tick.C
		}
		for i := 0; i < len(sides) && round >= warmRounds; i++ {
			sides[i].meanResidentMB += float64(sides[i].residentBytes()) / (1 << 20) / countedRounds
		}
	}
}

// marginBytes is the amount by which Valkey is made larger than panda, so that panda's garbage does not make panda the
// larger server.
const marginBytes = 512 << 10

// equalize raises Valkey's maxmemory by half of the gap in resident size. Valkey is the smaller server at the same
// maxmemory. Panda's resident size grows in steps of a huge page, and Valkey's does not shrink promptly.
func equalize(sides *[2]side) {
	if valkey, lack := &sides[1], sides[0].residentBytes()+marginBytes-sides[1].residentBytes(); lack > 0 {
		valkey.limit += lack / 2
		valkey.call("config", "set", "maxmemory", strconv.FormatInt(valkey.limit, 10))
	}
}

// catchUp raises panda's maxmemory by whole huge pages, if panda has fallen behind after releasing its startup garbage.
func catchUp(sides *[2]side) {
	const hugePage = 2 << 20
	if panda, lack := &sides[0], sides[1].residentBytes()-marginBytes-sides[0].residentBytes(); lack > hugePage*3/4 {
		panda.limit += (lack + hugePage/4) / hugePage * hugePage
		panda.call("config", "set", "maxmemory", strconv.FormatInt(panda.limit, 10))
	}
}

func TestHitRatios(t *testing.T) {
	testenv.BenchOnly(t) // Valkey's LRU clock counts seconds, so the ratios depend on the request rate
	for _, w := range workloads {
		t.Run(w.name, func(t *testing.T) {
			names := strings.Fields(*policies)
			cells := make([][2]side, len(names))
			for i, policy := range names {
				for j, s := range startPair(t, *memoryMB, "--maxmemory-policy", policy) {
					cells[i][j] = side{client: dial(t, s), server: s, limit: int64(*memoryMB) << 20}
				}
			}
			var running sync.WaitGroup
			for i := range cells {
				running.Go(func() { w.run(&cells[i]) })
			}
			running.Wait()
			for i, policy := range names {
				report(t, policy, &cells[i][0], &cells[i][1])
			}
		})
	}
}

func report(t *testing.T, policy string, panda, valkey *side) {
	t.Logf("%-15s hits %.2f / %.2f %%; resident %.1f / %.1f MB; maxmemory %d / %d MB; keys %s / %s; CPU %.2f / %.2f s", policy, panda.ratio(), valkey.ratio(),
		panda.meanResidentMB, valkey.meanResidentMB, panda.limit>>20, valkey.limit>>20,
		panda.call("dbsize")[1:], valkey.call("dbsize")[1:], panda.cpuSeconds(t), valkey.cpuSeconds(t))
	if panda.ratio() < valkey.ratio() {
		t.Errorf("%s: panda's hit ratio is below Valkey's", policy)
	}
	if panda.meanResidentMB > valkey.meanResidentMB {
		t.Errorf("%s: panda used more memory than Valkey", policy)
	}
}
