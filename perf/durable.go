package perf

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/pandabeardb/panda/perf/peer"
)

// The type `kept` describes a server and its persistence setting.
type kept struct {
	kind        peer.Kind
	mode, fsync string
}

func (k kept) String() string {
	if k.mode == "off" {
		return string(k.kind) + "-off"
	}
	return string(k.kind) + "-" + k.fsync
}

var (
	pandaOff      = kept{peer.Panda, "off", ""}
	pandaEverysec = kept{peer.Panda, "log", "everysec"}
	pandaAlways   = kept{peer.Panda, "log", "always"}
	redisEverysec = kept{peer.Redis, "log", "everysec"}
	redisAlways   = kept{peer.Redis, "log", "always"}
)

// A durableRow is a pair of servers and the thresholds for their ratios. CPU per request and tail latency have a
// maximum, and the rate has a minimum. 0 means no threshold.
type durableRow struct {
	name       string
	ours, peer kept
	depth      int
	cpu, p999  float64
	rate       float64
	tail       bool // tail latency is measured
}

// durableRows returns the rows of the durability comparison. Redis receives RESP SET commands, and panda receives set
// commands in memcached's text protocol. Both get the same keys, values, connections and depth.
func durableRows() []durableRow {
	return []durableRow{
		{name: "everysec/set/depth=16", ours: pandaEverysec, peer: pandaOff, depth: 16, cpu: 1.15, p999: 1.5, tail: true},
		{name: "always/set/depth=16", ours: pandaAlways, peer: pandaOff, depth: 16},
		{name: "everysec/set/depth=16/redis", ours: pandaEverysec, peer: redisEverysec, depth: 16, cpu: 0.6, rate: 1.5},
		{name: "always/set/depth=16/redis", ours: pandaAlways, peer: redisAlways, depth: 16, cpu: 0.6, rate: 1.5},
		{name: "everysec/set/depth=1/redis", ours: pandaEverysec, peer: redisEverysec, depth: 1, cpu: 0.6, rate: 1.5},
		{name: "always/set/depth=1/redis", ours: pandaAlways, peer: redisAlways, depth: 1, cpu: 0.6, rate: 1.5},
	}
}

// durableTime is the duration of one run at scale 1. Each server has two runs per round. Every run includes an everysec
// sync, and most include a rewrite or a snapshot.
const durableTime = 1500 * time.Millisecond

// againstDurable measures the cost of durability, against no persistence and against Redis.
func (o *Options) againstDurable(ctx context.Context, report *Report) error {
	for _, r := range durableRows() {
		if !o.wants(r.name) {
			continue
		}
		switch err := o.durable(ctx, report, &r); {
		case errors.Is(err, peer.ErrMissing):
			report.skip(r.name, err)
			o.logf("%s: SKIPPED: %v", r.name, err)
		case err != nil:
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}
	return nil
}

// The method `wants` reports whether the named row is selected.
func (o *Options) wants(name string) bool { return o.Rows == nil || o.Rows.MatchString(name) }

// wantsDurable reports whether any durability row is selected.
func (o *Options) wantsDurable() bool {
	for _, r := range durableRows() {
		if o.wants(r.name) {
			return true
		}
	}
	return false
}

// keptSpec returns the Spec of a server with its own data directory below dir. The parameter `after` is panda's
// persist.snapshot_after, or 0 for the default.
func (o *Options) keptSpec(k kept, dir string, after int64) (peer.Spec, error) {
	folder, err := os.MkdirTemp(dir, k.String())
	s := peer.Spec{
		Kind: k.kind, Threads: peerThreads, MemoryMB: memoryMB,
		Persist: &peer.Persist{Mode: k.mode, Fsync: k.fsync, Folder: folder, SnapshotAfter: after},
	}
	if k.kind == peer.Panda {
		s.Binary = o.Panda
	}
	return s, err
}

// newKept starts two servers that keep their data below dir.
func (o *Options) newKept(dir string, ours, other kept, after int64) (*contest, error) {
	a, err := o.keptSpec(ours, dir, after)
	b, err2 := o.keptSpec(other, dir, after)
	if err := errors.Join(err, err2); err != nil {
		return nil, err
	}
	c, err := newContest(o, a, b, nil, nil)
	if err == nil {
		c.ours.name, c.peer.name = ours.String(), other.String()
	}
	return c, err
}

// durable measures a row.
func (o *Options) durable(ctx context.Context, report *Report, r *durableRow) error {
	dir, err := os.MkdirTemp(o.Folder, "pandaperf")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c, err := o.newKept(dir, r.ours, r.peer, 0)
	if err != nil {
		return err
	}
	figures, err := c.durable(ctx, r)
	if err == nil {
		err = c.versions(report)
	}
	report.Figures = append(report.Figures, figures...)
	for i := range figures {
		o.logFigure(&figures[i])
	}
	return errors.Join(err, c.stop())
}

func (o *Options) logFigure(f *Figure) {
	q := f.Ratio()
	o.logf("%s: %s / %s, %s: %.3f (%.2f-%.2f) %s", f.Row, f.Ours, f.Peer, f.What, q.Median, q.Min, q.Max, f.verdict())
}

// durable measures a row on both servers, alternating between them as contest.row does.
func (c *contest) durable(ctx context.Context, r *durableRow) ([]Figure, error) {
	l := depth(small(1), r.depth)
	for _, s := range c.sides() {
		if err := s.fill(ctx, space{l.KeyPrefix, l.KeyCount, l.ValueSize}); err != nil {
			return nil, err
		}
	}
	if c.o.ProfileDir != "" {
		if err := c.profile(ctx, &Row{Name: r.name, Load: l}); err != nil {
			return nil, err
		}
	}
	cell := time.Duration(float64(durableTime) * c.o.Scale)
	samples, err := c.rounds(func(s *side, seed uint64) (Sample, error) {
		l := l
		l.Duration, l.Seed = cell, seed
		return s.measure(ctx, l)
	})
	if err != nil {
		return nil, err
	}
	figures := []Figure{
		c.figure(r.name, ofCPU, samples, Sample.cpuNS, r.cpu, false),
		c.figure(r.name, ofRate, samples, Sample.perSecond, r.rate, true),
	}
	if !r.tail {
		return figures, nil
	}
	l.Rate, l.Burst, l.Depth = median(figures[1].PeerAt)/2, r.depth, 1
	samples, err = c.rounds(func(s *side, seed uint64) (Sample, error) {
		l := l
		l.Duration, l.Seed = cell, seed
		return s.measure(ctx, l)
	})
	return append(figures, c.figure(r.name, ofP999, samples, Sample.p999NS, r.p999, false)), err
}

// The method `rounds` measures both sides alternately, after one warm-up turn each.
func (c *contest) rounds(measure func(s *side, seed uint64) (Sample, error)) (samples [2][]Sample, err error) {
	for _, s := range c.sides() {
		if _, err := measure(s, 1<<32); err != nil {
			return samples, err
		}
	}
	for round := range c.o.Rounds {
		var halves [2]Sample
		for turn, who := range order(round) {
			half, err := measure(c.sides()[who], uint64(2*round+turn/2))
			if err != nil {
				return samples, err
			}
			halves[who].addTail(half)
			halves[who].add(half)
		}
		for who := range halves {
			samples[who] = append(samples[who], halves[who])
		}
	}
	return samples, nil
}

func (c *contest) figure(row, what string, samples [2][]Sample, of func(Sample) float64, bar float64, atLeast bool) Figure {
	return Figure{
		Row: row, What: what, Ours: c.ours.name, Peer: c.peer.name,
		OursAt: figures(samples[0], of), PeerAt: figures(samples[1], of), Bar: bar, AtLeast: atLeast,
	}
}

// addTail averages the latencies of a round's first half, which the receiver holds, with those of the second half.
func (s *Sample) addTail(half Sample) {
	if s.Requests == 0 {
		s.P50, s.P99, s.P999 = half.P50, half.P99, half.P999
		return
	}
	s.P50, s.P99, s.P999 = (s.P50+half.P50)/2, (s.P99+half.P99)/2, (s.P999+half.P999)/2
}

// perSecond is the rate of a sample.
func (s Sample) perSecond() float64 { return float64(s.Requests) / s.Elapsed.Seconds() }

func (s Sample) p99NS() float64 { return float64(s.P99) }
