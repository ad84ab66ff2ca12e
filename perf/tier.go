package perf

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/perf/load"
	"github.com/pandabeardb/panda/perf/peer"
)

// The data is ten times the size of memory, and the file is three times the size of the data.
const (
	tierMemoryMB = 64
	tierKeys     = 168_000
	tierValue    = 4000
	tierFileMB   = 2048
	// tierBoxMB simulates a machine with two and a half times the cache's memory. That is enough for the cache and the
	// server's overhead, but not for the page cache of a file with ten times as much data.
	tierBoxMB  = 160
	tierPrefix = "flash:"
	// tierFlags selects small pages and buffers, to suit a small file, and moves values to flash when they have been
	// idle for a second.
	tierFlags = "ext_page_size=8,ext_wbuf_size=2,ext_item_age=1,ext_path="
	// tierTime is the duration of one run at scale 1. Each server has two runs per round. The warm-up before each run has
	// the same duration. The warm-up is needed because ext_item_age empties memory while the other server is measured.
	tierTime = 1500 * time.Millisecond
)

// A tierRow is a workload of Zipf-distributed reads, on values that do not fit in memory. Missed keys are not stored
// again.
type tierRow struct {
	name   string
	passes int     // passes over all keys before the measurement
	rate   float64 // sets per second; 0: unlimited
	boxMB  int     // memory limit of each server, including its page cache; 0: none

	// Thresholds for the hit ratio, hits per second, requests per second, and the share of memory misses that are served
	// from flash. 0 means none.
	hits, hitRate, requestRate, flash float64
}

// tierRows returns the flash rows. After a bulk load, memcached has lost most values, because it needs half a minute to
// assign memory to so many keys; its requests are then mostly cheap misses. After a slower load it has all values, and
// both servers do the same work. Values that are stored faster than the disk accepts them are lost, so only the slow
// load is required to keep all values.
//
// memcached reads its file through the page cache, so a machine with spare memory never reads
// flash. The last row therefore limits the total memory, so that both servers have to read from the disk.
func tierRows() []tierRow {
	return []tierRow{
		{name: "flash/loaded/get/zipf", passes: 1, hits: 1, hitRate: 1},
		{name: "flash/settled/get/zipf", passes: 5, rate: 12_000, hits: 1, requestRate: 1, flash: 0.9},
		{name: "flash/box/get/zipf", passes: 5, rate: 12_000, boxMB: tierBoxMB, hits: 1, requestRate: 1, flash: 0.9},
	}
}

// wantsTier reports whether any flash row is selected.
func (o *Options) wantsTier() bool {
	for _, r := range tierRows() {
		if o.wants(r.name) {
			return true
		}
	}
	return false
}

// againstTier compares the two servers' flash tiers, with the same flags.
func (o *Options) againstTier(ctx context.Context, report *Report) error {
	for _, r := range tierRows() {
		if !o.wants(r.name) {
			continue
		}
		switch err := o.tier(ctx, report, &r); {
		case errors.Is(err, peer.ErrNoGroup):
			report.skip(r.name, err)
			o.logf("%s: SKIPPED: %v", r.name, err)
		case err != nil:
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}
	return nil
}

// tier starts two new servers and measures a row on them.
func (o *Options) tier(ctx context.Context, report *Report, r *tierRow) error {
	dir, err := os.MkdirTemp(o.Folder, "pandaperf")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ours := o.subject(peerThreads)
	ours.MemoryMB = tierMemoryMB
	other := peer.Spec{Kind: peer.Memcached, Binary: o.Memcached, Threads: peerThreads, MemoryMB: tierMemoryMB}
	for i, s := range []*peer.Spec{&ours, &other} {
		s.BoxMB = r.boxMB
		s.Extra = []string{"-o", fmt.Sprintf("%s%s:%dm", tierFlags, filepath.Join(dir, strconv.Itoa(i)), tierFileMB)}
	}
	c, err := newContest(o, ours, other, nil, nil)
	if err != nil {
		return err
	}
	c.peer.lossy = true
	figures, err := c.tier(ctx, r)
	if err == nil {
		err = c.versions(report)
	}
	report.Flash = append(report.Flash, figures...)
	for i := range figures {
		o.logFigure(&figures[i])
	}
	return errors.Join(err, c.stop())
}

// tier fills both servers, and measures them alternately.
func (c *contest) tier(ctx context.Context, r *tierRow) ([]Figure, error) {
	keys := max(int(tierKeys*min(c.o.Scale, 1)), tierMemoryMB<<20/tierValue)
	if err := c.fillTiers(ctx, r, keys); err != nil {
		return nil, err
	}
	l := small(0)
	l.KeyPrefix, l.KeyCount, l.ValueSize, l.Zipf, l.Latency = tierPrefix, keys, tierValue, zipfSkew, true
	if c.o.ProfileDir != "" {
		if err := c.profile(ctx, &Row{Name: r.name, Load: l}); err != nil {
			return nil, err
		}
	}
	l.Duration = time.Duration(float64(tierTime) * c.o.Scale)
	before, err := readStats(c.ours.Address)
	if err != nil {
		return nil, err
	}
	samples, err := c.rounds(func(s *side, seed uint64) (Sample, error) {
		l := l
		l.Seed = seed + 1<<33
		if _, err := s.measureHits(ctx, l); err != nil {
			return Sample{}, err
		}
		l.Seed = seed
		return s.measureHits(ctx, l)
	})
	if err != nil {
		return nil, err
	}
	after, err := readStats(c.ours.Address)
	share := 1000 * fromFlash(before, after)
	return []Figure{
		c.figure(r.name, ofHits, samples, Sample.hitsPerMille, r.hits, true),
		c.figure(r.name, ofRate, samples, Sample.perSecond, r.requestRate, true),
		c.figure(r.name, ofHitRate, samples, Sample.hitsPerSecond, r.hitRate, true),
		c.figure(r.name, ofCPU, samples, Sample.cpuNS, 0, false),
		c.figure(r.name, ofP99, samples, Sample.p99NS, 0, false),
		{
			Row: r.name, What: ofFlash, Ours: c.ours.name, Peer: "misses-in-memory",
			OursAt: []float64{share}, PeerAt: []float64{1000}, Bar: r.flash, AtLeast: true,
		},
	}, err
}

// fillTiers stores all keys on both sides at the same time.
func (c *contest) fillTiers(ctx context.Context, r *tierRow, keys int) error {
	l := space{tierPrefix, keys, tierValue}.fill()
	if r.rate > 0 {
		l.Rate, l.Duration = r.rate, time.Duration(float64(keys)/r.rate*float64(time.Second))
	}
	var errs [2]error
	var wait sync.WaitGroup
	for i, s := range c.sides() {
		wait.Go(func() {
			for range r.passes {
				l := l
				l.Network, l.Address = s.Network, s.Address
				got, err := load.Run(ctx, l)
				if err == nil && got.Errors > 0 && !s.lossy { // memcached refuses a few percent of the sets while it moves pages
					err = fmt.Errorf("%w: %s refused %d of %d sets", ErrMeasurement, s.name, got.Errors, got.Requests)
				}
				errs[i] = errors.Join(errs[i], err)
			}
		})
	}
	wait.Wait()
	return errors.Join(errs[:]...)
}

// measureHits is like measure, but allows misses.
func (s *side) measureHits(ctx context.Context, l load.Config) (Sample, error) {
	l.Network, l.Address = s.Network, s.Address
	before, err := s.CPU()
	if err != nil {
		return Sample{}, err
	}
	r, err := load.Run(ctx, l)
	if err != nil {
		return Sample{}, fmt.Errorf("%s: %w", s.name, err)
	}
	after, err := s.CPU()
	if err == nil && (r.Errors > 0 || r.Hits == 0) {
		err = fmt.Errorf("%w: %s: %d requests, %d hits, %d errors", ErrMeasurement, s.name, r.Requests, r.Hits, r.Errors)
	}
	return Sample{
		Requests: r.Requests, Hits: r.Hits, CPU: after - before, Elapsed: r.Elapsed,
		P50: r.Quantile(0.5), P99: r.Quantile(0.99), P999: r.Quantile(0.999),
	}, err
}

func (s Sample) hitsPerMille() float64  { return 1000 * float64(s.Hits) / float64(s.Requests) }
func (s Sample) hitsPerSecond() float64 { return float64(s.Hits) / s.Elapsed.Seconds() }

// fromFlash returns the share of memory misses that were answered from flash.
func fromFlash(before, after map[string]float64) float64 {
	change := func(name string) float64 { return after[name] - before[name] }
	flash := change("get_extstore") - change("miss_from_extstore")
	return flash / (change("cmd_get") - change("get_hits") + flash)
}

// readStats reads a server's numeric statistics.
func readStats(address string) (map[string]float64, error) {
	c, err := net.DialTimeout("tcp", address, load.StallLimit)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(load.StallLimit)); err != nil {
		return nil, err
	}
	if _, err := c.Write([]byte("stats\r\n")); err != nil {
		return nil, err
	}
	all := map[string]float64{}
	lines := bufio.NewScanner(c)
	for lines.Scan() && lines.Text() != "END" {
		if f := strings.Fields(lines.Text()); len(f) == 3 {
			if n, err := strconv.ParseFloat(f[2], 64); err == nil {
				all[f[1]] = n
			}
		}
	}
	return all, lines.Err()
}
