package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/pandabeardb/panda/perf/checker"
	"github.com/pandabeardb/panda/perf/crash"
	"github.com/pandabeardb/panda/perf/peer"
)

// spec returns the Spec of the server under test.
func (s *settings) spec(memoryMB int) peer.Spec {
	p := peer.Spec{Kind: peer.Kind(s.subject), Binary: s.panda, Threads: s.threads, MemoryMB: memoryMB, Extra: strings.Fields(s.extra)}
	if p.Kind == peer.Memcached {
		p.Binary = s.memcached
	}
	if s.memoryMB > 0 {
		p.MemoryMB = s.memoryMB
	}
	return p
}

// The method `lasts` returns the duration of a check: the -duration flag if it is set, or else the quick or full
// default.
func (s *settings) lasts(quick, full time.Duration) time.Duration {
	switch {
	case s.duration > 0:
		return s.duration
	case s.quick:
		return quick
	}
	return full
}

const (
	soakMB   = 64
	soakFull = 10 * time.Minute
	// soakRestarts is the number of times that a persistent server is restarted.
	soakRestarts = 5
)

// soak runs ten minutes of mixed load with eviction, expiry, memory rebalancing, changing memory limits and large
// items.
func soak(ctx context.Context, s *settings) (bool, error) {
	if s.fsync != "" {
		return soaksThatKeep(ctx, s)
	}
	return s.check(s.spec(soakMB), soakFull, func(c checker.Config) (fmt.Stringer, error) { return soakOf(ctx, s, c) })
}

// soakOf runs the soak test with the given configuration.
func soakOf(ctx context.Context, s *settings, c checker.Config) (fmt.Stringer, error) {
	c.Evicts, c.LimitMoves, c.FlushEvery = true, true, 17*time.Second
	report, err := checker.Run(ctx, c)
	if err == nil && report.Refusal != "" {
		fmt.Fprintln(s.out, "NOT CHECKED:", report.Refusal)
	}
	return report, err
}

// exhaust fills the memory of a server that has eviction disabled, and checks its replies.
func exhaust(ctx context.Context, s *settings) (bool, error) {
	spec := s.spec(64)
	spec.Extra = append(spec.Extra, "-M")
	return s.check(spec, time.Minute, func(c checker.Config) (fmt.Stringer, error) {
		c.Phase = time.Second
		return checker.Exhaust(ctx, c)
	})
}

// check starts a server and runs a check from package checker against it.
func (s *settings) check(spec peer.Spec, full time.Duration, run func(checker.Config) (fmt.Stringer, error)) (bool, error) {
	server, err := peer.Start(spec)
	if err != nil {
		return false, err
	}
	config := checker.Config{
		Network: server.Network, Address: server.Address, Duration: s.lasts(20*time.Second, full),
		Clients: s.clients, MemoryMB: spec.MemoryMB, Seed: s.orTime(),
	}
	if spec.Kind == peer.Memcached {
		config.Slack = 1500 * time.Millisecond // memcached's clock ticks once a second
		config.Original = true
	}
	fmt.Fprintf(s.log, "%v, seed %d, %v\n", spec.Kind, s.seed, config.Duration)
	if spec.Persist != nil {
		config.Restart = func() (string, error) {
			if err := server.Stop(); err != nil {
				return "", err
			}
			again, err := peer.Start(spec)
			if err != nil {
				return "", err
			}
			server = again
			return server.Address, nil
		}
	}
	report, err := run(config)
	err = errors.Join(err, server.Stop())
	fmt.Fprint(s.out, report)
	var wrong *checker.Wrong
	if errors.As(err, &wrong) {
		fmt.Fprintln(s.out, err)
		return false, nil
	}
	if err == nil {
		fmt.Fprintln(s.out, "no wrong answer")
	}
	return err == nil, err
}

// fsyncs returns the fsync modes to check: those given by the flag, or else always and everysec.
func (s *settings) fsyncs() []string {
	if s.fsync != "" {
		return strings.Split(s.fsync, ",")
	}
	return []string{"always", "everysec"}
}

// soakAfter is the persist.snapshot_after of a soak. It is the minimum, so that snapshots run constantly.
const soakAfter = 1 << 20

// soakFlashMB is smaller than the stored data, so that pages are dropped and compacted.
const soakFlashMB = 256

// soaksThatKeep runs the soak on a persistent server with little memory, and restarts the server occasionally.
func soaksThatKeep(ctx context.Context, s *settings) (held bool, err error) {
	for _, fsync := range s.fsyncs() {
		fmt.Fprintf(s.log, "soak: fsync=%s\n", fsync)
		folder, err := os.MkdirTemp(s.dir, "pandaperf-soak")
		if err != nil {
			return false, err
		}
		spec := s.spec(soakMB)
		spec.Persist = &peer.Persist{Mode: "log", Fsync: fsync, Folder: filepath.Join(folder, "data"), SnapshotAfter: soakAfter}
		if s.flash {
			spec.Persist.FlashMB = soakFlashMB
		}
		held, err := s.check(spec, soakFull, func(c checker.Config) (fmt.Stringer, error) {
			c.Restarts, c.Flash = soakRestarts, s.flash
			return soakOf(ctx, s, c)
		})
		if !held || err != nil {
			fmt.Fprintln(s.log, "the data directory was kept:", folder)
			return held, err
		}
		if err := os.RemoveAll(folder); err != nil {
			return false, err
		}
	}
	return true, nil
}

// The check `crashes` kills a server under load and checks its recovery.
func crashes(ctx context.Context, s *settings) (bool, error) {
	o := crash.Options{Panda: s.panda, Rounds: s.or(s.rounds, 10, 0), Seed: s.orTime(), Folder: s.dir, Flash: s.flash, Log: s.log}
	for _, o.Fsync = range s.fsyncs() {
		fmt.Fprintf(s.log, "crash: fsync=%s, seed %d\n", o.Fsync, s.seed)
		report, err := crash.Run(ctx, o)
		if report != nil {
			fmt.Fprint(s.out, report)
		}
		var wrong *crash.Wrong
		switch {
		case errors.As(err, &wrong):
			fmt.Fprintln(s.out, err)
			return false, nil
		case err != nil:
			return false, err
		}
		fmt.Fprintln(s.out, "nothing wrong")
	}
	return true, nil
}
