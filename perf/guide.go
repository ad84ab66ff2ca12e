package perf

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/perf/peer"
)

// guideRows selects the CPU-bound memcached rows for the compiler's profile.
var guideRows = regexp.MustCompile(`^(set|get|ms|mg|binary-.*q)/depth=16|^multiget/keys=16|^mixed`)

// guideRow is the duration of each row's profile, so that all rows have equal weight.
const guideRow = 3 * time.Second

// Guide profiles panda under the memcached, Redis and SQL workloads, and writes the CPU profile to a file for go build -pgo.
func Guide(ctx context.Context, o Options, file string) error {
	dir, err := os.MkdirTemp("", "pandaguide")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	o.ProfileDir, o.ProfileTime = dir, guideRow
	port, err := ports.Find()
	if err != nil {
		return err
	}
	redisAddress, socket := fmt.Sprint("127.0.0.1:", port), filepath.Join(dir, "mysql.sock")
	server, err := peer.Start(peer.Spec{
		Kind: peer.Panda, Binary: o.Panda, Threads: peerThreads, MemoryMB: redisMemoryMB,
		Persist: &peer.Persist{Mode: "off"},
		Extra:   []string{"--redis-listen", redisAddress, "--mysql-datadir", filepath.Join(dir, "mysql"), "--mysql-listen", "127.0.0.1:0", "--mysql-socket", socket},
	})
	if err != nil {
		return err
	}
	defer server.Stop()
	c := &contest{ours: side{Server: server, name: string(peer.Panda)}, threads: peerThreads, o: &o}
	rows := over(matching(Rows(), guideRows), OverTCP)
	for _, s := range spaces(rows) {
		if err := c.ours.fill(ctx, s); err != nil {
			return err
		}
	}
	for i := range rows {
		if err := c.profile(ctx, &rows[i]); err != nil {
			return err
		}
	}
	server.Address = redisAddress
	for _, r := range redisRows() {
		if err := c.profileRedis(ctx, &r); err != nil {
			return err
		}
	}
	if err := c.profileSQL(ctx, socket); err != nil {
		return err
	}
	return mergeProfiles(ctx, dir, file)
}

// profileRedis saves a CPU profile of our server under the load of one of the Redis rows.
func (c *contest) profileRedis(ctx context.Context, r *redisRow) error {
	if len(r.fill) > 0 {
		fill := *r
		fill.command, fill.depth = r.fill, 64
		if _, err := c.ours.benchmark(ctx, &fill, r.keys); err != nil {
			return err
		}
	}
	loaded, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		c.ours.benchmark(loaded, r, 1<<30) // runs until it is stopped
	}()
	name := "redis-" + strings.NewReplacer("/", "-", "=", "").Replace(r.name) + ".pprof"
	err := FetchProfile(ctx, c.ours.Pprof, c.o.profileSeconds(), filepath.Join(c.o.ProfileDir, name))
	stop()
	<-ended
	return err
}

// mergeProfiles merges all profiles in a folder into one file.
func mergeProfiles(ctx context.Context, dir, file string) error {
	profiles, err := filepath.Glob(filepath.Join(dir, "*.pprof"))
	if err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, "go", append([]string{"tool", "pprof", "-proto", "-output", file}, profiles...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %w: %s", ErrProfile, err, out)
	}
	return nil
}
