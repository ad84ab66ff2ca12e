package executor

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A hashLookup executes a planner.HashLookup.
type hashLookup struct {
	*pipeline
	op      *planner.HashLookup
	scan    func() bool // runs op.Build
	emit    func() bool // tests op.Conditions and passes the row on
	onEntry func(entry []byte) bool

	table    *spill.HashTable // nil until it is built
	building bool
	scanned  float64 // rows read before the table was built
	columns  []int   // the columns stored in the hash table
	entry    []byte
	row      disk.Row
	keys     []*keyCollector // for the scans that filter by these keys
}

func (p *pipeline) compileHashLookup(op *planner.HashLookup, next func() bool) func() bool {
	t := op.Build.Table
	h := &hashLookup{pipeline: p, op: op, emit: p.filtered(op.Conditions, next), row: disk.Row{Values: make([][]byte, len(t.Used))}}
	for i, used := range t.Used {
		if used {
			h.columns = append(h.columns, i)
		}
	}
	h.scan, h.onEntry = p.compile(op.Build, h.onBuildRow), h.unpack
	p.holders = append(p.holders, h)
	return h.probe
}

// probe returns the rows that match the current outer rows.
func (h *hashLookup) probe() bool {
	ctx := h.ctx
	if h.table == nil && h.scanned < h.op.Patience {
		before := ctx.Reads.RowsExamined()
		more := h.scan()
		h.scanned += float64(ctx.Reads.RowsExamined()-before) + 1
		return more
	}
	if h.table == nil && !h.build() {
		return false
	}
	hash, null := h.hash(false)
	if null || ctx.Err != nil {
		return ctx.Err == nil
	}
	more, err := h.table.Find(hash, h.onEntry)
	if err != nil {
		ctx.Fail(err)
	}
	return more
}

// hash returns the hash of the keys on the build side or on the probe side. A key with a NULL equals no other,
// unless it is compared with <=>.
func (h *hashLookup) hash(build bool) (key uint64, null bool) {
	defer h.ctx.Release(h.ctx.Mark())
	for i := range h.op.Keys {
		k := &h.op.Keys[i]
		e := k.Probe
		if build {
			e = k.Build
		}
		value, null := k.Hasher.Hash(h.ctx, e)
		if null && !k.NullSafe {
			return 0, true
		}
		key = eval.CombineHash(key, value)
	}
	return key, false
}

func (h *hashLookup) build() bool {
	h.table, h.building = spill.NewHashTable(spillSpace(h.ctx)), true
	h.scan()
	h.building = false
	for _, k := range h.keys {
		k.publish()
	}
	if err := h.table.Seal(); err != nil {
		h.ctx.Fail(err)
	}
	return h.ctx.Err == nil
}

// onBuildRow stores a row of the build side, or passes it on while there is no hash table.
func (h *hashLookup) onBuildRow() bool {
	if !h.building {
		return h.emit()
	}
	hash, null := h.hash(true)
	if null {
		return h.ctx.Err == nil
	}
	for _, k := range h.keys {
		k.add(h.ctx)
	}
	row := h.ctx.Rows[h.op.Build.Table.Number]
	h.row.Form, h.entry = row.Form, appendField(h.entry[:0], row.ID)
	for _, i := range h.columns {
		h.entry = appendField(h.entry, row.Values[i])
	}
	if err := h.table.Add(hash, h.entry); err != nil {
		h.ctx.Fail(err)
	}
	return h.ctx.Err == nil
}

// unpack makes a stored row current.
func (h *hashLookup) unpack(entry []byte) bool {
	h.row.ID, entry = cutField(entry)
	for _, i := range h.columns {
		h.row.Values[i], entry = cutField(entry)
	}
	h.ctx.Rows[h.op.Build.Table.Number] = &h.row
	return h.countRow() && h.emit()
}

// Release frees the hash table.
func (h *hashLookup) Release() {
	if h.table != nil {
		h.table.Close()
	}
	h.table, h.scanned, h.building, h.entry, h.row.ID = nil, 0, false, nil, nil
	clear(h.row.Values)
	for _, k := range h.keys {
		k.keys = nil
		k.set.Store(nil)
	}
}

// appendField appends a value, prefixed with its length plus one. The length of NULL counts as -1.
func appendField(dst, value []byte) []byte {
	if value == nil {
		return append(dst, 0)
	}
	return append(binary.AppendUvarint(dst, uint64(len(value))+1), value...)
}

func cutField(src []byte) (value, rest []byte) {
	size, n := binary.Uvarint(src)
	if size == 0 {
		return nil, src[n:]
	}
	end := n + int(size) - 1
	return src[n:end:end], src[end:]
}
