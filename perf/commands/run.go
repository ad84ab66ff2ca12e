package commands

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"time"

	"github.com/pandabeardb/panda/perf/peer"
)

const (
	connections = 50
	depth       = 16
	// waves is the number of different pipelines per connection. A wave is one pipeline for each connection. There are
	// enough waves to cover most of 100,000 keys.
	waves = 128
	// A workload uses fewer connections if one pipeline takes longer than slowWave, so that a sample stays short.
	slowWave = 200 * time.Microsecond

	memoryLimit = 0.85
)

// Options says what to compare.
type Options struct {
	Panda, Peer peer.Spec
	Rows        *regexp.Regexp // nil: all
	Rounds      int
	Sample      time.Duration // time for which one server is measured in one round
	Out         io.Writer
}

func (o *Options) wants(row string) bool { return o.Rows == nil || o.Rows.MatchString(row) }

// Run prints a line for each workload, and reports whether all ratios are within their limits.
func Run(ctx context.Context, o Options) (held bool, err error) {
	r := &run{Options: o, held: true}
	fmt.Fprintf(o.Out, "%6s %6s %9s %9s  %s\n", "ratio", "limit", "panda", "peer", "ns per request, or bytes per key")
	for i := range families {
		if err := r.compareFamily(ctx, &families[i]); err != nil {
			return false, err
		}
	}
	for _, keys := range []int{1_000_000, 4_000_000} {
		for _, size := range []int{16, 100} {
			if err := r.compareMemory(keys, size); err != nil {
				return false, err
			}
		}
	}
	return r.held, nil
}

type run struct {
	Options
	held bool
}

// A result holds the figures of panda and of the peer.
type result [2]float64

func (x result) ratio() float64 { return x[0] / x[1] }

func (r *run) report(row string, x result, limit float64) {
	verdict := ""
	if x.ratio() > limit {
		verdict, r.held = "  ABOVE", false
	}
	fmt.Fprintf(r.Out, "%6.2f %6.2f %9.1f %9.1f  %.70s%s\n", x.ratio(), limit, x[0], x[1], row, verdict)
}

func (r *run) compareFamily(ctx context.Context, f *family) error {
	workloads := slices.DeleteFunc(slices.Clone(f.workloads), func(w string) bool { return !r.wants(f.name + "/" + w) })
	if len(workloads) == 0 {
		return nil
	}
	var clients [2]*client
	for i, spec := range []peer.Spec{r.Panda, r.Peer} {
		c, err := start(spec, connections)
		if err != nil {
			return err
		}
		defer c.close()
		clients[i] = c
		for _, request := range f.fill {
			if err := c.fill(request, f.keys, f.members); err != nil {
				return err
			}
		}
	}
	for _, workload := range workloads {
		row := f.name + "/" + workload
		x, err := r.compareWorkload(clients, f, workload)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return fmt.Errorf("%s: %w", row, err)
		}
		r.report(row, x, cmp.Or(limits[row], 1))
	}
	return nil
}

// compareWorkload returns the round with the median ratio.
func (r *run) compareWorkload(clients [2]*client, f *family, workload string) (result, error) {
	l := &load{family: f, template: newTemplate(workload), width: connections}
	for _, c := range clients {
		if err := l.calibrate(c); err != nil {
			return result{}, err
		}
	}
	results := make([]result, r.Rounds)
	for round := range results {
		for turn := range clients {
			side := (round + turn) % 2
			ns, err := l.sample(clients[side], &l.next[side], r.Sample)
			if err != nil {
				return result{}, err
			}
			results[round][side] = ns
		}
	}
	slices.SortFunc(results, func(a, b result) int { return cmp.Compare(a.ratio(), b.ratio()) })
	return results[len(results)/2], nil
}

// A load holds the pipelines of one workload. Both servers receive them in the same order.
type load struct {
	*family
	*template
	width int // connections in use
	waves [][]pipeline
	next  [2]int // index of each server's next wave
}

func (l *load) newPipeline() (p pipeline) {
	for p.count < depth {
		l.expand(&p, l.random.IntN(l.keys), l.random.IntN(l.members))
	}
	return p
}

// calibrate warms a server up, and reduces the number of connections if the commands are slow.
func (l *load) calibrate(c *client) error {
	fastest := time.Hour
	for range 3 {
		p, from := l.newPipeline(), time.Now()
		if err := c.exchange(p); err != nil {
			return err
		}
		fastest = min(fastest, time.Since(from))
	}
	l.width = max(1, min(l.width, int(connections*slowWave/fastest)))
	return nil
}

// sample returns a server's CPU time per request, in nanoseconds.
func (l *load) sample(c *client, next *int, d time.Duration) (float64, error) {
	for len(l.waves) < waves {
		wave := make([]pipeline, l.width)
		for i := range wave {
			wave[i] = l.newPipeline()
		}
		l.waves = append(l.waves, wave)
	}
	before, err := c.CPU()
	if err != nil {
		return 0, err
	}
	requests, sent := 0, []pipeline(nil)
	for from := time.Now(); time.Since(from) < d; *next++ {
		wave := l.waves[*next%waves]
		if err := c.advance(sent, wave); err != nil {
			return 0, err
		}
		requests, sent = requests+len(wave)*wave[0].count, wave
	}
	if err := c.advance(sent, nil); err != nil {
		return 0, err
	}
	after, err := c.CPU()
	return float64(after-before) / float64(requests), err
}

func (r *run) compareMemory(keys, size int) error {
	row := fmt.Sprintf("memory/%d keys of 16 bytes, values of %d", keys, size)
	if !r.wants(row) {
		return nil
	}
	var x result
	for i, spec := range []peer.Spec{r.Panda, r.Peer} {
		growth, err := measureGrowth(spec, keys, size)
		if err != nil {
			return fmt.Errorf("%s: %w", row, err)
		}
		x[i] = float64(growth) / float64(keys)
	}
	r.report(row, x, memoryLimit)
	return nil
}

// settleTime gives a server time to finish starting up or growing its index.
const settleTime = 500 * time.Millisecond

func measureGrowth(spec peer.Spec, keys, size int) (int64, error) {
	c, err := start(spec, 1)
	if err != nil {
		return 0, err
	}
	defer c.close()
	time.Sleep(settleTime)
	before, err := c.Memory()
	if err != nil {
		return 0, err
	}
	if err := c.fill("SET key:%k "+value100[:size], keys, 1); err != nil {
		return 0, err
	}
	time.Sleep(settleTime)
	after, err := c.Memory()
	return after.RSS - before.RSS, err
}
