package expressions

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
	"github.com/pandabeardb/panda/disk/words"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A StoredIndex is a FULLTEXT index of a disk.WordIndexer.
type StoredIndex struct {
	Table   disk.OpenTable
	Index   int
	Columns []*eval.Column // those of the MATCH, in the order of the index
}

// WordSearch returns the search that finds all rows which can match. m must have a StoredIndex. The result is nil after an
// error.
func (m *Match) WordSearch(ctx *eval.Context) *disk.WordSearch { return m.state(ctx).search }

// prepareStoredSearch is prepareSearch for a StoredIndex.
func (m *Match) prepareStoredSearch(ctx *eval.Context, text []byte) *matchState {
	x, t := m.Stored, m.Stored.Table.Table()
	count := func(sought []disk.Word) (int64, []int64, error) {
		return x.Table.(disk.WordIndexer).CountWords(&disk.WordSearch{Index: x.Index, Words: sought}, ctx.Session.Killed)
	}
	q, err := fulltext.ParseInnoDBQuery(words.NewSplitter(t, &t.Indexes[x.Index]), text, m.Boolean)
	switch {
	case errors.Is(err, fulltext.ErrTooDeep):
		const tooManyNestedExpressions = 209 // a handler's error
		err = &errno.Error{Code: tooManyNestedExpressions, State: "HY000", Text: "Too many nested sub-expressions in a full-text search"}
	case err != nil:
		err = &errno.Error{Code: errno.ParseError, State: errno.State(errno.ParseError), Text: err.Error()}
	default:
		err = q.Weigh(count)
	}
	if err == nil && m.Expands {
		if err = x.expand(ctx, q); err == nil {
			err = q.WeighExpansion(count)
		}
	}
	if err != nil {
		ctx.Fail(err)
		return &matchState{fulltextQuery: q}
	}
	return &matchState{fulltextQuery: q, search: &disk.WordSearch{Index: x.Index, Words: q.Required()}}
}

// expand passes all matching rows to the query's method Expand.
func (x *StoredIndex) expand(ctx *eval.Context, q *fulltext.InnoDBQuery) (err error) {
	var c disk.Cursor
	if s := (&disk.Scan{Index: -1, Search: &disk.WordSearch{Index: x.Index, Words: q.Required()}}); ctx.Reader != nil {
		c, err = ctx.Reader.Scan(x.Table, s, disk.LockNone)
	} else {
		c, err = x.Table.Scan(s)
	}
	if err != nil {
		return err
	}
	defer c.Close()
	var meter memlimit.Meter
	for texts := make([][]byte, len(x.Columns)); !ctx.IsKilled(); {
		row, err := c.Next()
		if err != nil || row == nil {
			return err
		}
		for i, p := range x.Table.Table().Indexes[x.Index].Parts {
			texts[i] = row.Values[p.Column]
		}
		if q.Relevance(texts) != 0 && !meter.Add(q.Expand(texts)) {
			return errno.TooComplex("the words of the query expansion do not fit in memory")
		}
	}
	return disk.ErrKilled
}
