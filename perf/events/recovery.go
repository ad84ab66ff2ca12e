package events

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/pandabeardb/panda/perf/load"
	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/perf/verdict"
)

const (
	// recoveryBar is the minimum number of items recovered per second of CPU time.
	recoveryBar = 1_000_000
	// recoveryStarts is the number of times that each recovery is measured. The median is used.
	recoveryStarts = 3
	// recoveryLimit is how long a start may take.
	recoveryLimit = 2 * time.Minute
)

// Recover measures the elapsed time and the CPU time that a server needs to recover all its items, from a snapshot or
// from the log.
func Recover(ctx context.Context, o Options) (*verdict.Report, error) {
	r := &verdict.Report{}
	for _, source := range []string{"snapshot", "log"} {
		if err := o.recover(ctx, r, source); err != nil {
			return nil, fmt.Errorf("recovery from a %s: %w", source, err)
		}
	}
	return r, nil
}

func (o *Options) recover(ctx context.Context, r *verdict.Report, source string) (err error) {
	folder, err := os.MkdirTemp(o.Folder, "events")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(folder)) }()
	spec := peer.Spec{
		Kind: peer.Panda, Binary: o.Panda, Threads: threads, MemoryMB: 2048, StartLimit: recoveryLimit,
		Persist: &peer.Persist{Mode: "log", Fsync: "everysec", Folder: folder, SnapshotAfter: onlyWhenAsked},
	}
	s := &stage{quick: o.Quick}
	n := s.pick(keptItems, keptQuick)
	var walls, cpus []time.Duration
	for start := range 1 + recoveryStarts {
		from := time.Now()
		if s.server, err = peer.Start(spec); err != nil {
			return err
		}
		if start == 0 {
			err = s.store(ctx, "kept:", 100, n)
			if err == nil && source == "snapshot" {
				err = s.server.Snapshot(ctx)
			}
		} else {
			walls = append(walls, time.Since(from))
			cpu, cpuErr := s.server.CPU()
			cpus = append(cpus, cpu)
			err = errors.Join(cpuErr, s.hasAll(ctx, n))
		}
		if err = errors.Join(err, s.server.Stop()); err != nil {
			return err
		}
	}
	slices.Sort(walls)
	slices.Sort(cpus)
	wall, cpu := walls[len(walls)/2], cpus[len(cpus)/2]
	rate := float64(n) / cpu.Seconds()
	r.Hold(rate >= recoveryBar, "%s: %d items available %v after the start, using %v of CPU: %.2f M/s per core (bar %.2f)",
		source, n, wall.Round(time.Millisecond), cpu.Round(time.Millisecond), rate/1e6, float64(recoveryBar)/1e6)
	return nil
}

// hasAll checks that all stored items can be read.
func (s *stage) hasAll(ctx context.Context, n int) error {
	result, err := load.Run(ctx, load.Config{
		Network: s.server.Network, Address: s.server.Address, Connections: 8, Depth: 64,
		KeyPrefix: "kept:", KeyCount: n, Sequential: true, ValueSize: 100,
	})
	if err == nil && result.Hits != int64(n) {
		err = fmt.Errorf("%d of %d items are there", result.Hits, n)
	}
	return err
}
