package perf

import (
	"context"
	"errors"

	"github.com/pandabeardb/panda/perf/load"
	"github.com/pandabeardb/panda/perf/peer"
)

// Before a row is measured, fullKeys keys with the prefix fullPrefix are stored, enough to fill memoryMB in either
// server. An item takes 148 bytes in panda and 192 in memcached.
const (
	fullPrefix = "new:"
	fullKeys   = 9_000_000
)

// FullRows returns loads for a full cache, where every new key causes an eviction. In these loads, nine in ten keys are
// new.
func FullRows() []Row {
	c := small(1)
	c.KeyPrefix, c.KeyCount = fullPrefix, load.KeysMax
	return []Row{
		{Name: "set-new-full/depth=16", Load: depth(c, 16), Requests: 400_000, BarPeer: 0.6},
	}
}

// againstFull compares full caches.
func (o *Options) againstFull(ctx context.Context, report *Report, other peer.Spec, bar func(*Row) float64) error {
	rows := matching(FullRows(), o.Rows)
	if len(rows) == 0 {
		return nil
	}
	c, err := newContest(o, o.subject(peerThreads), other, rows, bar)
	if err != nil {
		return err
	}
	c.peer.lossy = true
	c.spaces = []space{{fullPrefix, fullKeys, smallValue}}
	return errors.Join(c.compare(ctx, report), c.stop())
}
