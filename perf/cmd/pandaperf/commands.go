package main

import (
	"cmp"
	"context"
	"time"

	"github.com/pandabeardb/panda/perf/commands"
	"github.com/pandabeardb/panda/perf/peer"
)

// compareCommands compares panda with Valkey on every Redis command family and on memory per key.
func compareCommands(ctx context.Context, s *settings) (held bool, err error) {
	const memoryMB = 2048
	o := commands.Options{
		Panda:  peer.Spec{Kind: peer.Panda, RESP: true, Binary: s.panda, Threads: s.threads, MemoryMB: memoryMB},
		Peer:   peer.Spec{Kind: peer.Redis, Binary: s.valkey, MemoryMB: memoryMB},
		Rows:   s.rows,
		Rounds: s.or(s.rounds, 3, 9),
		Sample: cmp.Or(s.duration, time.Duration(s.or(0, 15, 50))*time.Millisecond),
		Out:    s.out,
	}
	if s.base != "" {
		o.Peer = o.Panda
		o.Peer.Binary = s.base
	}
	return commands.Run(ctx, o)
}
