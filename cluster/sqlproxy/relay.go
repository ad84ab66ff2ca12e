package sqlproxy

import (
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A relay forwards the results of a command to the client. It holds back the column definitions until something follows
// them, so that a query can be retried until it produces a row. It holds back the end of a result until the session's
// image is up to date.
type relay struct {
	session *session
	out     results.Output
	sent    bool // the client has received part of the current statement's results

	heldColumns            []results.Column
	heldEnd                results.Status
	holdsColumns, holdsEnd bool
}

// release sends the output that was held back.
func (r *relay) release() error {
	switch {
	case r.holdsColumns:
		r.holdsColumns, r.sent = false, true
		return r.out.Columns(r.heldColumns)
	case r.holdsEnd:
		r.holdsEnd, r.sent = false, true
		return r.out.End(&r.heldEnd)
	}
	return nil
}

// discard drops the output that was held back, because the statement is being retried.
func (r *relay) discard() { r.holdsColumns, r.holdsEnd = false, false }

// next prepares for more results.
func (r *relay) next() error {
	if r.out == nil {
		return varbin.ErrMalformed
	}
	return r.release()
}

func (r *relay) columns(columns []results.Column, s mysql.Settings) error {
	err := r.next()
	r.session.settings, r.heldColumns, r.holdsColumns = s, columns, err == nil
	return err
}

func (r *relay) row(row []values.Value) error {
	if err := r.next(); err != nil {
		return err
	}
	return r.out.Row(row)
}

func (r *relay) end(s *results.Status) error {
	err := r.next()
	r.heldEnd, r.holdsEnd = *s, err == nil
	r.heldEnd.Flags |= r.session.lostTransactionFlag()
	return err
}

func (r *relay) file(name string, each func(piece []byte) error) error {
	if err := r.next(); err != nil {
		return err
	}
	r.sent = true
	return r.out.File(name, each)
}

// announceWrite has nothing to do: a local link always learns the outcome.
func (r *relay) announceWrite() error { return nil }

func (r *relay) statementEnded(p *progress) error {
	q := &r.session.request
	if p.length > len(q.text) {
		return varbin.ErrMalformed
	}
	if err := r.release(); err != nil {
		return err
	}
	q.text, r.sent = q.text[p.length:], false
	return r.session.advance(p)
}
