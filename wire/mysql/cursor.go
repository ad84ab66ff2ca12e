package mysql

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A cursor keeps a result's encoded rows until the client fetches them. Rows that exceed the memory limit are spilled
// to an unnamed temporary file.
type cursor struct {
	memory []byte // rows, each preceded by its length
	at     int
	dir    string // of the file
	file   *os.File
	writer *bufio.Writer
	reader *bufio.Reader // reads the file, whose rows come first
	row    []byte
}

// cursorMemoryMax equals MySQL 5.5's default limit for an in-memory temporary table.
const cursorMemoryMax = 16 << 20

func (k *cursor) add(r *result, row []values.Value) error {
	k.row = r.appendBinary(k.row[:0], row)
	k.memory = binary.LittleEndian.AppendUint32(k.memory, uint32(len(k.row)))
	k.memory = append(k.memory, k.row...)
	if len(k.memory) < cursorMemoryMax {
		return nil
	}
	return k.spill()
}

// spill writes the rows in memory to the file.
func (k *cursor) spill() error {
	if k.file == nil {
		f, err := os.CreateTemp(k.dir, "panda-cursor-")
		if err != nil {
			return full(err)
		}
		os.Remove(f.Name())
		k.file = f
		k.writer = bufio.NewWriter(f)
	}
	if _, err := k.writer.Write(k.memory); err != nil {
		return full(err)
	}
	k.memory = k.memory[:0]
	return nil
}

func full(err error) error { return errno.New(errno.ErrorOnWrite, "a cursor's rows", err) }

// next returns the next row, or nil at the end. The row is valid until the next call.
func (k *cursor) next() ([]byte, error) {
	if k.file != nil && k.reader == nil {
		if err := k.writer.Flush(); err != nil {
			return nil, full(err)
		}
		if _, err := k.file.Seek(0, io.SeekStart); err != nil {
			return nil, full(err)
		}
		k.reader = bufio.NewReader(k.file)
	}
	if k.reader != nil {
		row, err := k.read()
		if err != io.EOF {
			return row, err
		}
	}
	if k.at == len(k.memory) {
		return nil, nil
	}
	start := k.at + 4
	k.at = start + int(binary.LittleEndian.Uint32(k.memory[k.at:]))
	return k.memory[start:k.at], nil
}

func (k *cursor) read() ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(k.reader, head[:]); err != nil {
		return nil, err
	}
	k.row = append(k.row[:0], make([]byte, binary.LittleEndian.Uint32(head[:]))...)
	if _, err := io.ReadFull(k.reader, k.row); err != nil {
		return nil, errno.New(errno.ErrorOnRead, "a cursor's rows", err)
	}
	return k.row, nil
}

func (k *cursor) close() {
	if k.file != nil {
		k.file.Close()
	}
}
