package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/bytedance/sonic"

	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/perf/speed"
)

// comparePeers compares panda with memcached, Valkey and Redis on common requests. It skips servers that are not
// installed.
func comparePeers(ctx context.Context, s *settings) (held bool, err error) {
	o := speed.Options{
		Panda: s.panda, Rows: s.rows, ProfileDir: s.profile,
		Rounds: s.or(s.rounds, 3, 15), Sample: cmp.Or(s.duration, time.Duration(s.or(0, 100, 300))*time.Millisecond),
	}
	for _, spec := range []peer.Spec{{Kind: peer.Memcached, Binary: s.memcached}, {Kind: peer.Redis, Binary: s.valkey}, {Kind: peer.Redis, Binary: s.redis}} {
		if _, err := spec.Version(); errors.Is(err, peer.ErrMissing) {
			fmt.Fprintln(s.log, "SKIPPED:", err)
		} else {
			o.Peers = append(o.Peers, spec)
		}
	}
	report, err := speed.Run(ctx, o)
	if err != nil {
		return false, err
	}
	if len(report.Rows) == 0 {
		return false, errors.New("no row was measured: no peer is installed, or -rows matches none")
	}
	var table bytes.Buffer
	if err := report.WriteTable(&table); err != nil {
		return false, err
	}
	if _, err := s.out.Write(table.Bytes()); err != nil || s.results == "" {
		return true, err
	}
	samples, err := sonic.Marshal(report)
	for name, data := range map[string][]byte{"peers.txt": table.Bytes(), "peers.json": append(samples, '\n'), "peers.svg": report.Chart()} {
		if err == nil {
			err = os.WriteFile(filepath.Join(s.results, name), data, 0o644)
		}
	}
	return true, err
}
