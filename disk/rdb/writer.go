package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
)

// A Writer writes a dump file: fields and functions, keys, then Close.
type Writer struct {
	Encoder
	Keys  int64 // that were added
	Bytes int64 // that were written

	out io.Writer
	buf []byte
	db  int
	crc uint64
	err error
}

// writerBytes is how much is written at a time.
const writerBytes = 256 << 10

// NewWriter begins a file.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{out: out, db: -1, buf: make([]byte, 0, 2*writerBytes)}
	w.buf = fmt.Appendf(w.buf, "%s%04d", magic, version)
	return w
}

// UseValkeyFormat makes the file one that only Valkey 9 and this package read. Call it first.
func (w *Writer) UseValkeyFormat() {
	w.Valkey = true
	w.buf = fmt.Appendf(w.buf[:0], "%s%03d", magicValkey, valkey)
}

// Field says something of the file itself. Redis knows redis-ver, redis-bits, ctime, used-mem and aof-base,
// and reads over others.
func (w *Writer) Field(name, value string) {
	w.buf = w.appendString(append(w.buf, codeField), []byte(name))
	w.buf = w.appendString(w.buf, []byte(value))
}

// StandardFields are those that Redis writes itself.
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

// Add adds a key. It writes nothing to the file: the key is locked.
func (w *Writer) Add(v *object.View) {
	if !v.HasString() {
		w.err = fmt.Errorf("%w: of key %.100q", ErrFlash, v.Name)
		return
	}
	w.beginKey(v.DB, v.ExpiresAtMS, w.kindOf(v), v.Name)
	w.buf = w.appendValue(w.buf, v)
}

// beginKey adds all of a key but its value.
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

// Full reports whether there is enough for Flush.
func (w *Writer) Full() bool { return len(w.buf) >= writerBytes }

// Flush writes what was added.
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
