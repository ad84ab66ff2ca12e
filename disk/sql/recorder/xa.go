package recorder

import (
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/internal/varbin"
)

// A prepared XA branch is logged at its commit, which may follow a restart. XA PREPARE therefore stores the transaction
// cache with the branch.

// AppendPending appends the description of the transaction cache, for RestorePending. It is never empty.
func (r *Recorder) AppendPending(dst []byte) []byte {
	p := &r.pending
	var unlogged planner.Source
	if p.unlogged != nil {
		unlogged.Schema, unlogged.Name = p.unlogged.Schema, p.unlogged.Name
	}
	dst = varbin.AppendFlags(dst, p.changedInnoDB, p.changedNonTransactional, p.definedTemporary, p.hasMode)
	dst = varbin.AppendBytes(varbin.AppendUints(dst, uint64(p.keep), p.mode), p.zone)
	return varbin.AppendBytes(varbin.AppendBytes(dst, unlogged.Schema), unlogged.Name)
}

// WriteEvents copies the transaction cache.
func (r *Recorder) WriteEvents(w io.Writer) error {
	_, err := r.transaction.cache.WriteTo(w)
	return err
}

// RestorePending begins a recovered branch, and returns the writer for its events. An empty description means that the
// server had no binary log when it prepared the branch.
func (r *Recorder) RestorePending(description []byte) (events io.Writer, err error) {
	p, d, unlogged := &r.pending, varbin.NewReader(description), &planner.Source{}
	if p.lacksEvents = len(description) == 0; p.lacksEvents {
		return io.Discard, nil
	}
	d.Flags(&p.changedInnoDB, &p.changedNonTransactional, &p.definedTemporary, &p.hasMode)
	p.keep, p.mode = int64(d.Uint()), d.Uint()
	d.Text(&p.zone)
	d.Text(&unlogged.Schema)
	if d.Text(&unlogged.Name); unlogged.Name != "" {
		p.unlogged = unlogged
	}
	r.transaction.cache.SizeMax = 0 // the limit may have been lowered
	return &r.transaction.cache, d.Err()
}

var errPreparedWithoutLog = errors.New("an XA transaction was prepared before the binary log was enabled")
