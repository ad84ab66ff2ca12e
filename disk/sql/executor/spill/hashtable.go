package spill

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"math/bits"
	"os"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// A HashTable stores byte strings by a hash, for hash joins and the result sets of IN subqueries. It is filled,
// sealed, and then searched. Entries with the same hash are returned in insertion order.
//
// When the table's memory is full, the entries are sorted by hash into a file, and only the first hash of each block
// stays in memory. A search then reads one block, so the rows that probe the table keep their order.
type HashTable struct {
	space   Space
	data    []byte
	entries []hashEntry
	buckets []int32 // the first entry of each chain, or -1

	sorted *Buffer // receives the entries once the memory is full
	file   *os.File
	blocks []hashBlock
	block  []byte // the block that was read last
}

type hashEntry struct {
	hash uint64
	end  uint32 // end offset in data; an entry begins where the preceding one ends
	next int32
}

// A hashBlock is a section of the file. Each of its entries is a hash, a length and the bytes.
type hashBlock struct {
	first  uint64 // its lowest hash
	offset int64
	size   int
}

const (
	hashEntryBytes = 24 // an entry and its share of the buckets
	hashBlockBytes = 2 << 10
	hashMemoryMax  = 1 << 30 // offsets have 32 bits
)

// NewHashTable returns an empty table.
func NewHashTable(space Space) *HashTable { return &HashTable{space: space} }

// Sealed reports whether the table can be searched. It returns false after Close.
func (t *HashTable) Sealed() bool { return t.buckets != nil || t.file != nil }

// Add stores a copy of an entry.
func (t *HashTable) Add(hash uint64, entry []byte) error {
	if t.sorted == nil && len(t.data)+len(entry)+len(t.entries)*hashEntryBytes > min(t.space.Memory, hashMemoryMax) {
		t.sorted = NewBuffer(t.space, func(a, b []values.Value) int { return cmp.Compare(a[0].Uint64(), b[0].Uint64()) })
		for i := range t.entries {
			if err := t.Add(t.entries[i].hash, t.entry(int32(i))); err != nil {
				return err
			}
		}
		t.data, t.entries = nil, nil
	}
	if t.sorted != nil {
		return t.sorted.Add([]values.Value{values.OfUint(hash), values.OfString(entry)})
	}
	t.data = append(t.data, entry...)
	t.entries = append(t.entries, hashEntry{hash: hash, end: uint32(len(t.data))})
	return nil
}

func (t *HashTable) entry(i int32) []byte {
	from := uint32(0)
	if i > 0 {
		from = t.entries[i-1].end
	}
	return t.data[from:t.entries[i].end]
}

// Seal makes the table searchable. No entries may be added afterwards.
func (t *HashTable) Seal() error {
	if t.sorted != nil {
		return t.writeBlocks()
	}
	t.buckets = make([]int32, 1<<bits.Len(uint(len(t.entries))))
	for i := range t.buckets {
		t.buckets[i] = -1
	}
	for i := len(t.entries) - 1; i >= 0; i-- {
		head := &t.buckets[t.entries[i].hash&uint64(len(t.buckets)-1)]
		t.entries[i].next, *head = *head, int32(i)
	}
	return nil
}

// writeBlocks moves the sorted entries to the table's file.
func (t *HashTable) writeBlocks() (err error) {
	sorted := t.sorted
	defer sorted.Close()
	t.sorted = nil
	if t.file, err = t.space.createFile(); err != nil {
		return err
	}
	reader, err := sorted.NewReader()
	if err != nil {
		return err
	}
	out, offset := bufio.NewWriterSize(t.file, fileBufferBytes), int64(0)
	var head []byte
	for {
		row, err := reader.Next()
		if err != nil {
			return err
		}
		if row == nil {
			break
		}
		hash, entry := row[0].Uint64(), row[1].Bytes()
		if len(t.blocks) == 0 || t.blocks[len(t.blocks)-1].size >= hashBlockBytes {
			t.blocks = append(t.blocks, hashBlock{first: hash, offset: offset})
		}
		head = binary.AppendUvarint(binary.LittleEndian.AppendUint64(head[:0], hash), uint64(len(entry)))
		out.Write(head) // Flush reports errors
		out.Write(entry)
		t.blocks[len(t.blocks)-1].size += len(head) + len(entry)
		offset += int64(len(head) + len(entry))
	}
	if err := out.Flush(); err != nil {
		return toMySQLError(t.file.Name(), err)
	}
	return nil
}

// Find calls the callback for every entry with the given hash, and reports whether the callback always returned true.
// An entry is valid until the next one is passed.
func (t *HashTable) Find(hash uint64, each func(entry []byte) bool) (more bool, err error) {
	if t.file != nil {
		return t.findInFile(hash, each)
	}
	for i := t.buckets[hash&uint64(len(t.buckets)-1)]; i >= 0; i = t.entries[i].next {
		if t.entries[i].hash == hash && !each(t.entry(i)) {
			return false, nil
		}
	}
	return true, nil
}

func (t *HashTable) findInFile(hash uint64, each func(entry []byte) bool) (more bool, err error) {
	at, _ := slices.BinarySearchFunc(t.blocks, hash, func(b hashBlock, hash uint64) int { return cmp.Compare(b.first, hash) })
	for _, b := range t.blocks[max(at-1, 0):] {
		if b.first > hash {
			break
		}
		t.block = slices.Grow(t.block[:0], b.size)[:b.size]
		if _, err := t.file.ReadAt(t.block, b.offset); err != nil {
			return false, toMySQLError(t.file.Name(), err)
		}
		for rest := t.block; len(rest) > 0; {
			found := binary.LittleEndian.Uint64(rest)
			size, n := binary.Uvarint(rest[8:])
			entry := rest[8+n:][:size]
			if rest = rest[8+n+len(entry):]; found == hash && !each(entry) {
				return false, nil
			}
		}
	}
	return true, nil
}

// Close releases the entries and the file.
func (t *HashTable) Close() (err error) {
	if t.sorted != nil {
		err = t.sorted.Close()
	}
	if t.file != nil {
		err = errors.Join(err, t.file.Close())
	}
	*t = HashTable{}
	return err
}
