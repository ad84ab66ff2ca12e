package myisam

import (
	"errors"
	"hash/crc32"
	"io"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	dataBlockBytes  = dio.BlockSize // the smallest read of a window
	indexBlockBytes = keyBlockUnit  // so that writing a key page needs no read
	blocksMax       = 16 << 20      // per file; their checksums take 64 MiB, and later blocks have none
	// unknownSum marks a block without a checksum. The block gets a checksum when it is next read or written.
	unknownSum = 0
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// blockSums has the CRC-32C of each block of a file's first `size` bytes. The last block may be short.
type blockSums struct {
	size int64
	sums []uint32
}

// A checkedFile verifies each block that ReadAt touches, and keeps the checksums up to date in WriteAt.
type checkedFile struct {
	dio.File
	name       string
	blockBytes int64
	start      int64                      // blocks before this offset are not checked
	damaged    func(error)                // receives a checksum error, and the block is read anyway; nil: the read fails
	overwrite  func(from, to int64) error // if not nil, it is called before each write

	mu sync.RWMutex // readers set unknown checksums atomically
	blockSums
	head    []byte        // a copy of the file's header, which has one checksum
	learned atomic.Bool   // a read has set a checksum
	known   atomic.Int64  // the number of blocks that have a checksum
	digest  atomic.Uint32 // the sum of digestTerm over those blocks
	pending []uint32      // memory for WriteAt
	block   []byte
}

func blockCount(size, blockBytes int64) int64 { return min((size+blockBytes-1)/blockBytes, blocksMax) }

// resize changes the checked size. Added blocks have no checksums.
func (f *checkedFile) resize(size int64) {
	f.size = size
	f.sums = append(f.sums, make([]uint32, blockCount(size, f.blockBytes)-int64(len(f.sums)))...)
}

// adopt takes over saved checksums.
func (f *checkedFile) adopt(saved blockSums) {
	f.blockSums = saved
	known, digest := int64(0), uint32(0)
	for b, sum := range f.sums {
		if digest += digestTerm(int64(b), sum); sum != unknownSum {
			known++
		}
	}
	f.known.Store(known)
	f.digest.Store(digest)
}

// setSum changes a block's checksum.
func (f *checkedFile) setSum(b int64, sum uint32) {
	old := atomic.SwapUint32(&f.sums[b], sum)
	f.digest.Add(digestTerm(b, sum) - digestTerm(b, old))
	switch {
	case old == unknownSum && sum != unknownSum:
		f.known.Add(1)
	case old != unknownSum && sum == unknownSum:
		f.known.Add(-1)
	}
}

// currentDigest returns the file's digest. ok is false if a block has no checksum.
func (f *checkedFile) currentDigest() (digest uint32, ok bool) {
	f.mu.Lock() // readers set checksums, too
	defer f.mu.Unlock()
	return f.digest.Load(), f.known.Load() == int64(len(f.sums))
}

// blocks returns the checked blocks that a range of bytes touches.
func (f *checkedFile) blocks(from, to int64) (first, end int64) {
	return max(from/f.blockBytes, blockCount(f.start, f.blockBytes)), blockCount(to, f.blockBytes)
}

// ReadAt stops before the first block that does not match its checksum.
func (f *checkedFile) ReadAt(p []byte, offset int64) (int, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	n, err := f.File.ReadAt(p, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	for b, end := f.blocks(offset, min(offset+int64(len(p)), f.size)); b < end; b++ {
		from, to := b*f.blockBytes-offset, min((b+1)*f.blockBytes, f.size)-offset
		var failed error
		if from >= 0 && to <= int64(n) {
			failed = f.verify(b, p[from:to])
		} else if atomic.LoadUint32(&f.sums[b]) != unknownSum {
			_, failed = f.readBlock(b, dio.Aligned(dataBlockBytes))
		}
		if failed != nil {
			return min(int(max(from, 0)), n), failed
		}
	}
	return n, err
}

// readBlock reads and verifies a block. It returns nil if a block without a checksum is incomplete.
func (f *checkedFile) readBlock(b int64, room []byte) ([]byte, error) {
	n, err := f.File.ReadAt(room[:f.blockBytes], b*f.blockBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	want := int(min(f.blockBytes, f.size-b*f.blockBytes))
	if n < want && atomic.LoadUint32(&f.sums[b]) == unknownSum {
		return nil, nil
	}
	data := room[:min(n, want)]
	return data, f.verify(b, data)
}

// verify compares a block with its checksum. If the checksum is unknown, verify computes and stores it.
func (f *checkedFile) verify(b int64, data []byte) error {
	have, want := crc32.Checksum(data, castagnoli), atomic.LoadUint32(&f.sums[b])
	if have == want {
		return nil
	}
	if want != unknownSum {
		err := &PlaceError{f.name, b * f.blockBytes, ErrMismatch}
		if f.damaged == nil {
			return err
		}
		f.damaged(err)
	}
	f.setSum(b, have)
	f.learned.Store(true)
	return nil
}

// readAll verifies every block.
func (f *checkedFile) readAll() error {
	f.mu.RLock()
	size := min(f.size, blocksMax*f.blockBytes)
	f.mu.RUnlock()
	room := dio.Aligned(int(blockCount(min(size+1, windowScan), dio.BlockSize) * dio.BlockSize))
	for at := int64(0); at < size; at += int64(len(room)) {
		if _, err := f.ReadAt(room, at); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
	}
	return nil
}

// WriteAt refuses to overwrite part of a block if the block does not match its checksum.
func (f *checkedFile) WriteAt(p []byte, offset int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	to := offset + int64(len(p))
	first, end := f.blocks(offset, to)
	f.pending = f.pending[:0]
	for b := first; b < end; b++ {
		sum, err := f.sumAfter(b, p, offset)
		if err != nil {
			return 0, err
		}
		f.pending = append(f.pending, sum)
	}
	if f.overwrite != nil {
		if err := f.overwrite(offset, to); err != nil {
			return 0, err
		}
	}
	n, err := f.File.WriteAt(p, offset)
	if err != nil {
		clear(f.pending)
	} else if offset < int64(len(f.head)) {
		copy(f.head[offset:], p)
	}
	if last := f.size / f.blockBytes; offset > f.size && last < int64(len(f.sums)) { // the gap before offset extends the last block
		f.setSum(last, unknownSum)
	}
	f.resize(max(f.size, to))
	for i, sum := range f.pending {
		f.setSum(first+int64(i), sum)
	}
	return n, err
}

// Truncate shortens the file.
func (f *checkedFile) Truncate(size int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.File.Truncate(size); err != nil || size >= f.size {
		return err
	}
	last := size / f.blockBytes
	for b := last; b < int64(len(f.sums)); b++ {
		f.setSum(b, unknownSum)
	}
	if f.size, f.sums = size, f.sums[:blockCount(size, f.blockBytes)]; last >= int64(len(f.sums)) {
		return nil
	}
	_, err := f.readBlock(last, make([]byte, f.blockBytes))
	return err
}

// sumAfter returns the checksum that a block will have after a write.
func (f *checkedFile) sumAfter(b int64, p []byte, offset int64) (uint32, error) {
	start := b * f.blockBytes
	length := min(max(f.size-start, 0), f.blockBytes)
	from, to := max(offset-start, 0), min(offset+int64(len(p))-start, f.blockBytes)
	part := p[start+from-offset : start+to-offset]
	switch {
	case from == 0 && to >= length:
		return crc32.Checksum(part, castagnoli), nil
	case from > length:
		return unknownSum, nil
	case from == length && f.sums[b] != unknownSum:
		return crc32.Update(f.sums[b], castagnoli, part), nil
	}
	if f.block == nil {
		f.block = make([]byte, f.blockBytes)
	}
	if old, err := f.readBlock(b, f.block); old == nil || err != nil {
		return unknownSum, err
	}
	copy(f.block[from:], part)
	return crc32.Checksum(f.block[:max(length, to)], castagnoli), nil
}
