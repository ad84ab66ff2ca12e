package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/pandabeardb/panda/perf"
	"github.com/pandabeardb/panda/perf/density"
	"github.com/pandabeardb/panda/perf/events"
	"github.com/pandabeardb/panda/perf/hits"
	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/perf/verdict"
)

// options converts the flags to the options of package perf.
func (s *settings) options() *perf.Options {
	o := &perf.Options{
		Subject: peer.Kind(s.subject), Panda: s.panda, Memcached: s.memcached, Base: s.base, Folder: s.dir, Rows: s.rows,
		Rounds: s.or(s.rounds, 3, 7), Scale: s.scale, LatencyTime: 3 * time.Second, ProfileDir: s.profile, Label: s.label, Log: s.log,
	}
	if s.quick {
		o.Scale, o.LatencyTime = s.scale/10, 500*time.Millisecond
	}
	return o
}

// compare measures speed against memcached and the minimal server (perf/floor), or against another build.
func compare(ctx context.Context, s *settings) (bool, error) {
	o := s.options()
	switch s.against {
	case "both", "memcached", "floor":
	default:
		return false, fmt.Errorf("%w: -against %q", perf.ErrOptions, s.against)
	}
	o.AgainstMemcached = s.against != "floor" && s.base == ""
	o.AgainstFloor = s.against != "memcached" && s.base == ""
	o.Floor, o.FloorArgs = s.floor, strings.Fields(s.floorArgs)
	o.Latency = s.latency && s.against != "floor"
	return s.figures(ctx, o)
}

func durable(ctx context.Context, s *settings) (bool, error) {
	o := s.options()
	o.Durable = true
	return s.figures(ctx, o)
}

func tier(ctx context.Context, s *settings) (bool, error) {
	o := s.options()
	o.Tier = true
	return s.figures(ctx, o)
}

func redis(ctx context.Context, s *settings) (bool, error) {
	o := s.options()
	o.Redis, o.RedisLoops = true, s.threads
	return s.figures(ctx, o)
}

// guide writes the profile that the Makefile uses for profile-guided optimization.
func guide(ctx context.Context, s *settings) (bool, error) {
	if s.profile == "" {
		return false, fmt.Errorf("%w: -profile names no file", perf.ErrOptions)
	}
	o := s.options()
	o.ProfileDir = ""
	return true, perf.Guide(ctx, *o, s.profile)
}

// `figures` runs package perf and prints the results, both as a table and in benchstat's format.
func (s *settings) figures(ctx context.Context, o *perf.Options) (bool, error) {
	if o.ProfileDir != "" {
		if err := os.MkdirAll(o.ProfileDir, 0o755); err != nil {
			return false, err
		}
	}
	report, err := perf.Run(ctx, *o)
	if err != nil {
		return false, err
	}
	if err := perf.WriteTable(s.out, report); err != nil {
		return false, err
	}
	fmt.Fprintln(s.out)
	return report.Failed() == 0, perf.WriteBench(s.out, report)
}

// hitRequests is the number of counted requests in a row of hit ratios.
const hitRequests = 1_500_000

// hitRatios compares hit ratios on traces, and then while value sizes change. -rows selects rows; the second test is
// named "minutes".
func hitRatios(ctx context.Context, s *settings) (bool, error) {
	o := hits.Options{
		Subject: peer.Kind(s.subject), Panda: s.panda, Memcached: s.memcached, Base: s.base, Threads: s.threads,
		Rows: s.rows, Requests: int(hitRequests * s.scale), Seed: max(s.seed, 1), Label: s.label, Log: s.log,
	}
	if s.quick {
		o.Requests /= 5
	}
	if s.rows == nil || s.rows.MatchString("minutes") {
		o.Minutes = hits.DefaultCalcification()
		if s.quick {
			o.Minutes.Minute = 10 * time.Second
		}
	}
	report, err := hits.Run(ctx, o)
	if err != nil {
		return false, err
	}
	return report.Failed() == 0, hits.WriteTable(s.out, report)
}

// verdict prints a report.
func (s *settings) verdict(report *verdict.Report, err error) (bool, error) {
	if err != nil {
		return false, err
	}
	fmt.Fprint(s.out, report)
	return report.Held(), nil
}

func densityOf(measure func(context.Context, density.Options) (*verdict.Report, error)) func(context.Context, *settings) (bool, error) {
	return func(ctx context.Context, s *settings) (bool, error) {
		return s.verdict(measure(ctx, density.Options{Panda: s.panda, Memcached: s.memcached, Quick: s.quick, Log: s.log}))
	}
}

// eventsOf returns a check that calls the given function of package events. The parameter `scenes` is the default
// selection of scenarios.
func eventsOf(measure func(context.Context, events.Options) (*verdict.Report, error), scenes string) func(context.Context, *settings) (bool, error) {
	return func(ctx context.Context, s *settings) (bool, error) {
		o := events.Options{Panda: s.panda, Memcached: s.memcached, Quick: s.quick, Alone: s.alone, Scenes: s.rows, Folder: s.dir, Log: s.log}
		if o.Scenes == nil {
			o.Scenes = regexp.MustCompile(scenes)
		}
		return s.verdict(measure(ctx, o))
	}
}
