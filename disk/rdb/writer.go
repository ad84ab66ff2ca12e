package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// A Writer writes a dump file. Add the fields and functions first, then the keys, and then call Close.
type Writer struct {
	Encoder
	Keys  int64 // number of keys added
	Bytes int64 // number of bytes written

	out io.Writer
	buf []byte
	db  int
	crc uint64
	err error

	flashReads int
}

// writerBytes is how much is written at a time.
const writerBytes = 256 << 10

// NewWriter starts a dump file.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{out: out, db: -1, buf: make([]byte, 0, 2*writerBytes)}
	w.buf = fmt.Appendf(w.buf, "%s%04d", magic, version)
	return w
}

// UseValkeyFormat selects a file format that only Valkey 9 and this package can read. Call it first.
func (w *Writer) UseValkeyFormat() {
	w.Valkey = true
	w.buf = fmt.Appendf(w.buf[:0], "%s%03d", magicValkey, valkey)
}

// Field adds an auxiliary field that describes the file. Redis interprets redis-ver, redis-bits, ctime, used-mem and
// aof-base, and ignores other fields.
func (w *Writer) Field(name, value string) {
	w.buf = w.appendString(append(w.buf, codeField), []byte(name))
	w.buf = w.appendString(w.buf, []byte(value))
}

// StandardFields adds the fields that Redis itself writes.
func (w *Writer) StandardFields(createdS, usedBytes int64) {
	w.Field("redis-ver", "7.0.15")
	w.Field("redis-bits", "64")
	w.Field("ctime", strconv.FormatInt(createdS, 10))
	w.Field("used-mem", strconv.FormatInt(usedBytes, 10))
	w.Field("aof-base", "0")
}

// Function adds a library's code.
func (w *Writer) Function(code []byte) {
	w.buf = w.appendString(append(w.buf, codeFunction), code)
}

// Add buffers a key. It writes nothing, because the caller holds the key's lock. It does wait for a value that is on
// flash, since that value may be freed once the lock is released.
func (w *Writer) Add(v *object.View) {
	if !v.HasString() {
		w.addFromFlash(v)
		return
	}
	w.beginKey(v.DB, v.ExpiresAtMS, w.kindOf(v), v.Name)
	w.buf = w.appendValue(w.buf, v)
}

// addFromFlash buffers a string that is on flash. A value that flash has dropped counts as evicted.
func (w *Writer) addFromFlash(v *object.View) {
	w.flashReads++
	switch value, err := v.ReadString(nil); {
	case err == nil:
		w.beginKey(v.DB, v.ExpiresAtMS, kindString, v.Name)
		w.buf = w.appendString(w.buf, value)
	case !errors.Is(err, slab.ErrLost):
		w.err = fmt.Errorf("rdb: key %.100q: %w", v.Name, err)
	}
}

// beginKey buffers all parts of a key except its value.
func (w *Writer) beginKey(db uint16, expiresAtMS int64, k kind, name []byte) {
	if int(db) != w.db {
		w.db = int(db)
		w.buf = appendLength(append(w.buf, codeDatabase), uint64(db))
	}
	if expiresAtMS != 0 {
		w.buf = binary.LittleEndian.AppendUint64(append(w.buf, codeExpiryMS), uint64(expiresAtMS))
	}
	w.buf = w.appendString(append(w.buf, byte(k)), name)
	w.Keys++
}

// Full reports whether the buffer should be flushed.
func (w *Writer) Full() bool { return len(w.buf) >= writerBytes }

// Flush writes the buffered data.
func (w *Writer) Flush() error {
	if w.err == nil {
		w.crc = sum(w.crc, w.buf)
		_, w.err = w.out.Write(w.buf)
		w.Bytes += int64(len(w.buf))
	}
	if w.buf = w.buf[:0]; cap(w.buf) > 16*writerBytes {
		w.buf = make([]byte, 0, 2*writerBytes)
	}
	return w.err
}

// Close ends the file with its checksum.
func (w *Writer) Close() error {
	w.buf = append(w.buf, codeEnd)
	w.buf = binary.LittleEndian.AppendUint64(w.buf, sum(w.crc, w.buf))
	return w.Flush()
}
