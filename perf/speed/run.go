package speed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/perf"
	"github.com/pandabeardb/panda/perf/load"
	"github.com/pandabeardb/panda/perf/peer"
)

const (
	keys     = 100_000
	memoryMB = 1024

	subject   = "panda"
	unbatched = "panda, epoll"
	gathering = "panda, gathering"

	profileSeconds = 2
)

// Options says what to compare.
type Options struct {
	Panda      string
	Peers      []peer.Spec    // servers of kind Memcached or Redis
	Rows       *regexp.Regexp // nil: all
	Rounds     int
	Sample     time.Duration // time for which one server is measured in one round
	ProfileDir string        // for a CPU profile of panda in each full-load row; "": none
}

// workload is the load of a row.
type workload struct {
	name     string
	setShare float64
	depth    int
	halfLoad bool
}

var workloads = []workload{
	{"get", 0, 1, false},
	{"set", 1, 1, false},
	{"get, pipelines of 16", 0, 16, false},
	{"set, pipelines of 16", 1, 16, false},
	{"get, half load", 0, 1, true},
}

// endpoint is a server's port for one protocol.
type endpoint struct {
	*peer.Server
	name, address string
	resp, isPeer  bool
}

// Run starts the servers and measures the rows.
func Run(ctx context.Context, o Options) (_ *Report, err error) {
	report := &Report{Machine: describeMachine(), SystemCallNS: systemCallNS()}
	var servers []*peer.Server
	defer func() {
		for _, s := range servers {
			err = errors.Join(err, s.Stop())
		}
	}()
	endpoints, err := start(&o, &servers)
	if err != nil {
		return nil, err
	}
	restore, err := separate(servers)
	if err != nil {
		return nil, err
	}
	defer restore()
	for _, protocol := range []string{"memcache", "Redis"} {
		speakers := slices.DeleteFunc(slices.Clone(endpoints), func(e *endpoint) bool { return e.resp != (protocol == "Redis") })
		if !slices.ContainsFunc(speakers, func(e *endpoint) bool { return e.isPeer }) {
			continue
		}
		for _, e := range speakers {
			if _, err := e.measure(ctx, load.Config{SetShare: 1, Sequential: true, Depth: 16}); err != nil {
				return nil, err
			}
		}
		for _, w := range workloads {
			if name := protocol + " " + w.name; o.Rows == nil || o.Rows.MatchString(name) {
				row, err := measureRow(ctx, &o, name, w, speakers)
				if err != nil {
					return nil, fmt.Errorf("%s: %w", name, err)
				}
				report.Rows = append(report.Rows, row)
			}
		}
	}
	return report, nil
}

var versionNumber = regexp.MustCompile(`\d+\.\d+\.\d+`)

// start starts the servers and appends each one to *servers. It returns their endpoints, with panda's first.
func start(o *Options, servers *[]*peer.Server) (endpoints []*endpoint, err error) {
	for _, variant := range [][2]string{{subject, "io.mode=auto"}, {unbatched, "io.mode=epoll"}, {gathering, "io.gather_us=200"}} {
		port, err := ports.Find()
		if err != nil {
			return nil, err
		}
		redisAddress := fmt.Sprint("127.0.0.1:", port)
		s, err := peer.Start(peer.Spec{
			Kind: peer.Panda, Binary: o.Panda, Threads: 1, MemoryMB: memoryMB, Persist: &peer.Persist{Mode: "off", Folder: "unused"},
			Extra: []string{"--redis-listen", redisAddress, "--set", variant[1]},
		})
		if err != nil {
			return nil, err
		}
		*servers = append(*servers, s)
		endpoints = append(endpoints, &endpoint{s, variant[0], s.Address, false, false}, &endpoint{s, variant[0], redisAddress, true, false})
	}
	for _, spec := range o.Peers {
		spec.Threads, spec.MemoryMB = 1, memoryMB
		version, err := spec.Version()
		if err != nil {
			return nil, err
		}
		s, err := peer.Start(spec)
		if err != nil {
			return nil, err
		}
		*servers = append(*servers, s)
		product, _, _ := strings.Cut(version, " ")
		endpoints = append(endpoints, &endpoint{s, product + " " + versionNumber.FindString(version), s.Address, spec.Kind == peer.Redis, true})
	}
	return endpoints, nil
}

func measureRow(ctx context.Context, o *Options, name string, w workload, speakers []*endpoint) (Row, error) {
	row := Row{Name: name}
	l := load.Config{SetShare: w.setShare, Depth: w.depth, Duration: o.Sample}
	if w.halfLoad {
		firstPeer := speakers[slices.IndexFunc(speakers, func(e *endpoint) bool { return e.isPeer })]
		var rates []float64
		for range 3 {
			busy, err := firstPeer.measure(ctx, l)
			if err != nil {
				return row, err
			}
			rates = append(rates, busy.PerSecond)
		}
		l.Rate = median(rates) / 2
		row.Rate = l.Rate
	} else {
		speakers = slices.DeleteFunc(slices.Clone(speakers), func(e *endpoint) bool { return e.name == gathering })
	}
	for _, e := range speakers {
		row.Series = append(row.Series, Series{Server: e.name, IsPeer: e.isPeer})
	}
	for round := range o.Rounds {
		for turn := range speakers {
			i := (round/2 + turn) % len(speakers)
			if round%2 == 1 {
				i = len(speakers) - 1 - i
			}
			l.Seed = uint64(round)
			runtime.GC() // a collection during the sample would take the generator's processor, and count as latency
			sample, err := speakers[i].measure(ctx, l)
			if err != nil {
				return row, err
			}
			row.Series[i].Samples = append(row.Series[i].Samples, sample)
		}
	}
	if o.ProfileDir == "" || w.halfLoad {
		return row, nil
	}
	return row, speakers[0].profile(ctx, l, filepath.Join(o.ProfileDir, strings.NewReplacer(", ", "-", " ", "-").Replace(strings.ToLower(name))+".pprof"))
}

func (e *endpoint) measure(ctx context.Context, l load.Config) (Sample, error) {
	l.Network, l.Address, l.RESP, l.KeyCount, l.Saturate = "tcp", e.address, e.resp, keys, true
	if e.resp {
		l.KeyPrefix = "str:" // panda's protocols share one keyspace
	}
	before, err := e.CPU()
	if err != nil {
		return Sample{}, err
	}
	r, err := load.Run(ctx, l)
	if err != nil {
		return Sample{}, fmt.Errorf("%s: %w", e.name, err)
	}
	if r.Misses > 0 || r.Errors > 0 || r.Requests == 0 {
		return Sample{}, fmt.Errorf("%s: %d requests, %d misses, %d errors", e.name, r.Requests, r.Misses, r.Errors)
	}
	after, err := e.CPU()
	return Sample{
		CPUNS: float64(int64(after-before) / r.Requests), PerSecond: float64(int64(r.PerSecond())),
		P50NS: float64(r.Quantile(0.5)), P99NS: float64(r.Quantile(0.99)),
	}, err
}

// profile saves a CPU profile. It uses a separate run, so that profiling does not affect the measurements.
func (e *endpoint) profile(ctx context.Context, l load.Config, path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	fetched := make(chan error, 1)
	go func() { fetched <- perf.FetchProfile(ctx, e.Pprof, profileSeconds, path) }()
	l.Duration = profileSeconds * time.Second
	_, err := e.measure(ctx, l)
	return errors.Join(err, <-fetched)
}
