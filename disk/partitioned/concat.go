package partitioned

import "github.com/pandabeardb/panda/disk"

// A concatCursor reads one part after another, and opens each part only when it is needed.
type concatCursor struct {
	current disk.Cursor // nil before the first part
	ended   bool        // the current part has no more rows
	pending []int       // the parts after current
	scan    *disk.Scan
	open    openFunc
	done    int64 // bytes read from the parts before the current one
}

func (c *concatCursor) Next() (*disk.Row, error) {
	for {
		if c.current != nil && !c.ended {
			if row, err := c.current.Next(); row != nil || err != nil {
				return row, err
			}
			c.ended = true
		}
		if len(c.pending) == 0 {
			return nil, nil
		}
		if err := c.openNext(); err != nil {
			return nil, err
		}
	}
}

func (c *concatCursor) openNext() error {
	c.closeCurrent()
	next, err := c.open(c.pending[0], c.scan)
	if err != nil {
		c.pending = nil
		return err
	}
	c.current, c.ended, c.pending = next, false, c.pending[1:]
	return nil
}

func (c *concatCursor) closeCurrent() {
	if c.current != nil {
		c.done += c.current.Bytes()
		c.current.Close()
		c.current = nil
	}
}

// NextBatch returns rows of the current part. The method Next moves on to the following part.
func (c *concatCursor) NextBatch() (*disk.Batch, error) {
	if batches, ok := c.current.(disk.BatchCursor); ok && !c.ended {
		return batches.NextBatch()
	}
	return nil, nil
}

// Split ends the cursor within its current part, or after it. The cursor then neither opens nor closes parts, because
// only the transaction's goroutine may do that.
func (c *concatCursor) Split(pages int) (disk.Cursor, error) {
	if (c.current == nil || c.ended) && len(c.pending) > 0 {
		if err := c.openNext(); err != nil {
			return nil, err
		}
	}
	splitter, ok := c.current.(disk.Splitter)
	if !ok || c.ended {
		return nil, nil
	}
	tail, err := splitter.Split(pages)
	if err != nil || tail == nil && len(c.pending) == 0 {
		return nil, err
	}
	rest := &concatCursor{current: tail, pending: c.pending, scan: c.scan, open: c.open}
	c.pending = nil
	return rest, nil
}

func (c *concatCursor) UnlockRow()    { unlockRow(c.current) }
func (c *concatCursor) RereadLocked() { rereadLocked(c.current) }

func (c *concatCursor) Bytes() int64 {
	if c.current == nil {
		return c.done
	}
	return c.done + c.current.Bytes()
}

func (c *concatCursor) Close() {
	c.closeCurrent()
	c.pending = nil
}
