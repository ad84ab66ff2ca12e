package mysqlimport

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// A copyJob copies one snapshot of the source.
type copyJob struct {
	*importer
	schema   *schema
	accounts []*account
	shares   []*share
	position Position
	gtids    string
}

// run creates all objects and copies their rows. There is one writer for each share, and `abort` closes them all.
func (j *copyJob) run(ctx context.Context, writers []*conn, abort func()) error {
	c := &creator{conn: writers[0], schema: j.schema, strict: j.source.isNewer(), failed: func(object string, err error) error {
		return fmt.Errorf("%s: %w", object, err)
	}}
	if err := c.createTables(); err != nil {
		return err
	}
	j.progress.begin(Copying, estimateRows(j.schema.tables))
	sums := make([][]checksum, len(j.shares))
	pace := newPacer(ctx, j.config.RowsPerSecond)
	err := inParallel(len(j.shares), abort, func(i int) (err error) {
		sums[i], err = j.copyShare(j.shares[i], writers[i], pace)
		return err
	})
	if err != nil {
		return err
	}
	j.progress.begin(Comparing, j.progress.Rows.Load())
	if err := inParallel(len(j.shares), abort, func(i int) error { return j.readBack(j.shares[i], writers[i], sums[i]) }); err != nil {
		return err
	}
	if err := createAccounts(c.conn, j.accounts); err != nil {
		return err
	}
	if err := c.createPrograms(!j.config.Once); err != nil { // these are created after the rows are loaded, so that loading fires no triggers
		return err
	}
	return c.conn.exec("FLUSH NO_WRITE_TO_BINLOG TABLES") // syncs the tables without transactions, before the copy counts as complete
}

func estimateRows(tables []*table) (rows int64) {
	for _, t := range tables {
		if t.hasRows() {
			rows += t.rows
		}
	}
	return rows
}

func (j *copyJob) copyShare(s *share, writer *conn, pace *pacer) (sums []checksum, err error) {
	if err := writer.exec(loadSettings); err != nil {
		return nil, err
	}
	for _, t := range s.tables {
		sum, err := copyRows(s.conn, writer, t, func(bytes int) {
			j.progress.Rows.Add(1)
			j.progress.Bytes.Add(int64(bytes))
			pace.wait()
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t, err)
		}
		sums = append(sums, sum)
	}
	return sums, s.end()
}

// readBack compares the target's rows with those that the source sent. It finds any value that the target has adjusted.
func (j *copyJob) readBack(s *share, writer *conn, sums []checksum) error {
	for i, t := range s.tables {
		sum, err := checksumTable(writer, t, func() { j.progress.Rows.Add(1) })
		if err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
		if sum != sums[i] {
			return fmt.Errorf("%s: the copy on the target differs from the source (%s); the table may hold invalid characters or ENUM members that utf8 cannot represent, "+
				"a generated column may have other values in panda, "+
				"or a client may have written to the target", t, describeDifference(sums[i], sum))
		}
	}
	return nil
}

func describeDifference(source, target checksum) string {
	if source.rows == target.rows {
		return fmt.Sprintf("%d rows on both sides, with different values", source.rows)
	}
	return fmt.Sprintf("%d rows on the source, %d on the target", source.rows, target.rows)
}

// A pacer limits the rate of rows over all connections. A nil pacer never waits.
type pacer struct {
	cancelled <-chan struct{}
	interval  time.Duration
	mu        sync.Mutex
	next      time.Time
}

// pacerSlack is how far the rows may run ahead of their rate, so that sleeps are few.
const pacerSlack = 10 * time.Millisecond

func newPacer(ctx context.Context, perSecond int) *pacer {
	if perSecond == 0 {
		return nil
	}
	return &pacer{cancelled: ctx.Done(), interval: time.Second / time.Duration(perSecond)}
}

func (p *pacer) wait() {
	if p == nil {
		return
	}
	now := time.Now()
	p.mu.Lock()
	if earliest := now.Add(-pacerSlack); p.next.Before(earliest) {
		p.next = earliest
	}
	p.next = p.next.Add(p.interval)
	ahead := p.next.Sub(now)
	p.mu.Unlock()
	if ahead > pacerSlack {
		select {
		case <-time.After(ahead):
		case <-p.cancelled:
		}
	}
}
