package redis

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// fillBatch parses the next requests of a pipeline and prefetches their keys, unless the batch still has requests. Most
// of the time of a pipelined request is spent waiting for memory.
func (s *session) fillBatch(in []byte) {
	w := s.worker
	if b := &w.ahead; s.request.Partial() || s.request.Unauthenticated {
		b.Drop()
	} else if b.Next() < 0 && b.Fill(in) > 0 {
		w.prefetchKeys()
	}
}

// next returns the next request of the input and the number of bytes consumed. args is empty if the request is
// incomplete or empty.
func (s *session) next(in []byte) (args [][]byte, n int, err error) {
	w := s.worker
	if i := w.ahead.Next(); i >= 0 {
		w.row = w.rows[i]
		return w.ahead.Request(i), w.ahead.Skip(), nil
	}
	n, whole, err := s.request.Parse(in)
	if whole {
		args = s.request.Args
	}
	return args, n, err
}

// prefetchKeys looks up the commands of the batch and prefetches the first keys of each.
func (w *worker) prefetchKeys() {
	w.space.Forget()
	var row *command.Spec
	var name []byte
	for i := range resp.BatchMax {
		args := w.ahead.Request(i)
		if len(args) == 0 {
			break
		}
		if row == nil || !row.Short || !isSameName(args[0], name) {
			row, name = w.server.table.Find(args), args[0]
		}
		if w.rows[i] = row; row != nil && row.First > 0 && row.First < len(args) {
			w.prefetched[i] = w.space.Expect(args[row.First])
			if !row.Short {
				w.expectOtherKeys(row, args)
			}
		}
	}
	w.space.Foresee()
}

// expectedKeysMax is how many keys of one request are prefetched with the batch. Any others are prefetched when they
// are locked.
const expectedKeysMax = 6

// expectOtherKeys registers the keys that follow a request's first key.
func (w *worker) expectOtherKeys(row *command.Spec, args [][]byte) {
	last, step := row.Last, max(row.Step, 1)
	if last < 0 {
		last += len(args)
	}
	last = min(last, len(args)-1, row.First+(expectedKeysMax-1)*step)
	for i := row.First + step; i <= last; i += step {
		w.space.Expect(args[i])
	}
}

// isSameName compares two command names. It avoids a function call for short names.
func isSameName(a, b []byte) bool {
	switch le, n := binary.LittleEndian, len(a); {
	case n != len(b):
		return false
	case n == 3:
		return le.Uint16(a) == le.Uint16(b) && a[2] == b[2]
	case n == 4:
		return le.Uint32(a) == le.Uint32(b)
	}
	return string(a) == string(b)
}
