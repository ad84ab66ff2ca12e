package disk

// BatchRows is the maximum number of rows in a Batch. A row number fits in a byte, and so needs no bounds check.
const BatchRows = 256

// BatchPadding is the minimum number of bytes in Batch.Data after any value, so that a reader can load whole words.
const BatchPadding = 8

// A Batch locates the values of consecutive rows in one buffer, which is usually a page. It is valid until its
// cursor's next call.
type Batch struct {
	Data    []byte
	Rows    int
	Columns []BatchColumn // one per table column; only the requested ones are set
}

// A BatchColumn locates one column: the value of row i begins at Starts[i] + Offset.
type BatchColumn struct {
	Starts  *[BatchRows]int32
	Lengths *[BatchRows]int32 // -1 is NULL; nil: every value has Width bytes
	Offset  int32
	Width   int32
}

// Value returns the column's value in one row of a Batch. The parameter `data` is Batch.Data. A nil result means NULL.
func (c *BatchColumn) Value(data []byte, row uint8) []byte {
	start, length := c.Starts[row]+c.Offset, c.Width
	if c.Lengths != nil {
		if length = c.Lengths[row]; length < 0 {
			return nil
		}
	}
	return data[start : start+length : start+length]
}

// A BatchCursor is a Cursor that can return rows without copying or parsing them one by one.
type BatchCursor interface {
	// NextBatch returns the next rows and advances past them. If it returns nil, the caller must call Next, which returns
	// the next row or reports the end. The two methods can be mixed freely.
	NextBatch() (*Batch, error)
}

// A Splitter is a Cursor whose remaining rows can be divided, so that several goroutines read them.
type Splitter interface {
	// Split makes the cursor end after approximately the given number of pages, and returns a second cursor for the
	// remaining rows. Both cursors see the same snapshot. Split returns nil, and changes nothing, if too few pages remain.
	Split(pages int) (Cursor, error)
}
