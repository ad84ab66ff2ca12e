package binlog

import (
	"errors"
	"io"
	"os"
)

// ErrCacheFull means that a Cache would exceed its SizeMax.
var ErrCacheFull = errors.New("the binary log cache is full")

// A Cache collects the events of a running transaction or statement. The newest events are in memory, and
// older ones in a temporary file. The zero value keeps nothing in memory and has no limit.
type Cache struct {
	MemoryMax int    // bytes
	SizeMax   int64  // bytes; 0: no limit
	TempDir   string // directory of the temporary file

	file    *os.File
	spilled int64 // bytes in the file
	tail    []byte
}

// Len returns the size of the events.
func (c *Cache) Len() int64 { return c.spilled + int64(len(c.tail)) }

// UsedDisk reports whether the cache has outgrown its memory since the last Reset.
func (c *Cache) UsedDisk() bool { return c.file != nil }

// Append adds bytes. After an error the cache is unchanged.
func (c *Cache) Append(p []byte) error {
	if c.SizeMax > 0 && c.Len()+int64(len(p)) > c.SizeMax {
		return ErrCacheFull
	}
	if len(c.tail)+len(p) > c.MemoryMax {
		if err := c.spill(c.tail); err != nil {
			return err
		}
		if c.tail = c.tail[:0]; len(p) > c.MemoryMax {
			return c.spill(p)
		}
	}
	c.tail = append(c.tail, p...)
	return nil
}

func (c *Cache) spill(p []byte) (err error) {
	if c.file == nil {
		if c.file, err = os.CreateTemp(c.TempDir, "ML"); err != nil {
			return err
		}
		os.Remove(c.file.Name()) // the file stays usable while it is open
	}
	if _, err = c.file.WriteAt(p, c.spilled); err == nil {
		c.spilled += int64(len(p))
	}
	return err
}

// Patch overwrites bytes, all of which must have been added by a single call of Append.
func (c *Cache) Patch(offset int64, p []byte) error {
	if offset >= c.spilled {
		copy(c.tail[offset-c.spilled:], p)
		return nil
	}
	_, err := c.file.WriteAt(p, offset)
	return err
}

// Truncate drops everything from an offset on.
func (c *Cache) Truncate(offset int64) {
	if offset < c.Len() {
		c.spilled = min(c.spilled, offset)
		c.tail = c.tail[:offset-c.spilled]
	}
}

// Insert adds an event between two others.
func (c *Cache) Insert(offset int64, event []byte) error {
	moved := Cache{MemoryMax: c.MemoryMax, SizeMax: c.SizeMax, TempDir: c.TempDir}
	_, err := c.copyRange(&moved, 0, offset)
	if err == nil {
		err = moved.Append(event)
	}
	if err == nil {
		_, err = c.copyRange(&moved, offset, c.Len())
	}
	if err == nil {
		*c, moved = moved, *c
	}
	moved.Reset()
	return err
}

// Write implements io.Writer by calling Append.
func (c *Cache) Write(p []byte) (int, error) {
	if err := c.Append(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// WriteTo copies the events.
func (c *Cache) WriteTo(w io.Writer) (int64, error) { return c.copyRange(w, 0, c.Len()) }

func (c *Cache) copyRange(w io.Writer, from, to int64) (n int64, err error) {
	if from < c.spilled {
		size := min(to, c.spilled) - from
		if n, err = io.CopyN(w, io.NewSectionReader(c.file, from, size), size); err != nil {
			return n, err
		}
	}
	if to <= c.spilled {
		return n, nil
	}
	more, err := w.Write(c.tail[max(from-c.spilled, 0) : to-c.spilled])
	return n + int64(more), err
}

// MoveTo hands the events over to an empty cache, and takes that cache's memory in exchange.
func (c *Cache) MoveTo(empty *Cache) {
	spare := empty.tail
	*empty = *c
	c.file, c.spilled, c.tail = nil, 0, spare
}

// idleCacheMax is the most memory that an empty cache keeps.
const idleCacheMax = 32 << 10

// Reset empties the cache and releases its file.
func (c *Cache) Reset() {
	if c.file != nil {
		c.file.Close()
	}
	c.file, c.spilled, c.tail = nil, 0, c.tail[:0]
	if cap(c.tail) > idleCacheMax {
		c.tail = nil
	}
}
