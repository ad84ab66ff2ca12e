package spill

import (
	"encoding/binary"
	"os"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// Chains is a temporary file that holds many lists of rows, for example one per group of a DISTINCT aggregate. A list
// is a chain of chunks, each pointing to the previous one, so only the position of the last Chunk is kept in memory.
type Chains struct {
	Space Space
	// InMemory is a counter for callers: the bytes that they have buffered but not yet appended.
	InMemory int

	file   *os.File
	size   int64
	buffer []byte
}

// A Chunk is a section of the file. The zero Chunk is an empty list.
type Chunk struct{ offset, size int64 }

const chunkHeadBytes = 16 // a chunk starts with the position of the preceding Chunk

// Append adds n rows to the list that ends with the chunk `last`, and returns the list's new last chunk.
func (c *Chains) Append(last Chunk, n int, row func(i int) []values.Value) (_ Chunk, err error) {
	if c.file == nil {
		if c.file, err = c.Space.createFile(); err != nil {
			return last, err
		}
	}
	for i := 0; i < n; {
		b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(c.buffer[:0], uint64(last.offset)), uint64(last.size))
		for ; i < n && len(b) < fileBufferBytes; i++ {
			next := row(i)
			for j := range next {
				b = next[j].AppendEncoded(b)
			}
		}
		if _, err = c.file.WriteAt(b, c.size); err != nil {
			return last, toMySQLError(c.file.Name(), err)
		}
		c.buffer, last = b, Chunk{c.size, int64(len(b))}
		c.size += last.size
	}
	return last, nil
}

// Read calls the callback for every row of a list, in no particular order. Each row has `width` values, and is valid
// only during the callback.
func (c *Chains) Read(last Chunk, width int, each func(row []values.Value) error) error {
	row := make([]values.Value, width)
	for last.size > 0 {
		b := c.buffer[:last.size] // the buffer is as large as the longest chunk
		if _, err := c.file.ReadAt(b, last.offset); err != nil {
			return toMySQLError(c.file.Name(), err)
		}
		last = Chunk{int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:]))}
		for b = b[chunkHeadBytes:]; len(b) > 0; {
			for i := range row {
				row[i], b = values.Decode(b)
			}
			if err := each(row); err != nil {
				return err
			}
		}
	}
	return nil
}

// Close releases the file.
func (c *Chains) Close() error {
	if c.file == nil {
		return nil
	}
	return c.file.Close()
}
