package executor

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// seenRows removes the duplicates of a recursive UNION. Unlike a distinctSet it answers at once when memory is full,
// because the next round depends on the answer.
type seenRows struct {
	first   *distinctSet       // the rows that fit in memory
	hashers []collation.Hasher // nil for a column that is compared by its bytes
	later   *spill.Set         // the other rows, by their bytes and by the hashes of their texts
	texts   spill.Chains       // the other rows in full, if they have texts
	last    []spill.Chunk      // the end of each chain in texts; a row's hashes select its chain
	key     []byte
}

// seenChains is the number of chains in seenRows.texts. Their ends take 64 KiB.
const seenChains = 4096

// The kinds of members in seenRows.later.
const (
	byBytes = iota
	byHashes
)

func newSeenRows(ctx *eval.Context, columns []planner.Column) *seenRows {
	s := &seenRows{hashers: make([]collation.Hasher, len(columns)), texts: spill.Chains{Space: spillSpace(ctx)}}
	types := make([]*values.Type, len(columns))
	for i, c := range columns {
		if types[i] = c.Type; c.Type.Class() == values.ClassString && !c.Type.IsTemporal() && c.Type.Column != disk.TypeJSON {
			if s.hashers[i] = collation.HasherOf(c.Type.Collation); s.hashers[i] == nil {
				s.hashers[i] = func([]byte) uint64 { return 0 }
			}
		}
	}
	s.first = newDistinctSet(ctx, types)
	return s
}

// add reports whether a row is new. It takes the row both as values and as stored.
func (s *seenRows) add(ctx *eval.Context, row []values.Value, stored [][]byte) (added bool, err error) {
	if s.first.bytes <= s.texts.Space.Memory {
		return s.first.insert(row), nil
	}
	if memory.Deref(s.first.rows).Has(row) {
		return false, nil
	}
	if s.later == nil {
		s.later, s.last = spill.NewSet(spillSpace(ctx)), make([]spill.Chunk, seenChains)
	}
	s.key = s.key[:0]
	for _, value := range stored {
		s.key = appendField(s.key, value)
	}
	if added, err = s.later.Add(byBytes, s.key); !added || err != nil {
		return false, err
	}
	return s.addByCollation(row, stored)
}

// addByCollation is add for a row whose bytes are new. It searches one chain, and only if another row has the same hashes.
func (s *seenRows) addByCollation(row []values.Value, stored [][]byte) (added bool, err error) {
	hasText := false
	s.key = s.key[:0]
	for i, hash := range s.hashers {
		if hash == nil || stored[i] == nil {
			s.key = appendField(s.key, stored[i])
		} else {
			s.key, hasText = binary.AppendUvarint(s.key, hash(row[i].Bytes())), true
		}
	}
	if !hasText {
		return true, nil
	}
	last := &s.last[crc32.ChecksumIEEE(s.key)%seenChains]
	if added, err = s.later.Add(byHashes, s.key); !added && err == nil {
		added = true
		err = s.texts.Read(*last, len(row), func(other []values.Value) error {
			added = added && s.first.key.compare(row, other) != 0
			return nil
		})
	}
	if added && err == nil {
		*last, err = s.texts.Append(*last, 1, func(int) []values.Value { return row })
	}
	return added, err
}

func (s *seenRows) close() {
	s.later.Close()
	s.texts.Close()
}
