package redo

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A Log is the set of redo log files. It is safe for concurrent use.
type Log struct {
	Writes, Bytes, Syncs atomic.Uint64 // since the start

	end, checkpointed atomic.Uint64 // copies of lsn and checkpoint.LSN, for readers without mu

	checkpointing sync.Mutex // held during a checkpoint; taken before syncing
	syncing       sync.Mutex // held during a sync, since only one of two concurrent syncs may see an error; taken before flushing
	flushing      sync.Mutex // held while groups are written; taken before mu
	mu            sync.Mutex
	files         []dio.File
	fileBytes     int64
	origin        page.Checkpoint // the checkpoint at the start, which maps LSNs to places in the files
	checkpoint    page.Checkpoint
	lsn           uint64
	synced        uint64              // the log is durable up to this LSN
	timer         *time.Timer         // see SyncSoon; nil: not set
	block         [page.LogBlock]byte // the last, partly filled block
	buffered      bool                // groups await Flush
	blocks        []byte              // their full blocks, which precede `block`
	spare         []byte              // the buffer of the last Flush; guarded by flushing
	failed        error               // once set, nothing more is written
}

const filesMin = 2

// Open opens the log at its checkpoint. Call Replay next, to read the records after it.
func Open(folder dio.FS) (*Log, error) {
	l := &Log{}
	for i := 0; ; i++ {
		f, err := folder.Open(fileName(i), 0)
		if errors.Is(err, fs.ErrNotExist) && i >= filesMin {
			break
		} else if errors.Is(err, fs.ErrNotExist) && i > 0 {
			err = fmt.Errorf("%w: %s is missing", ErrDamaged, fileName(i))
		}
		if err != nil {
			return nil, errors.Join(err, l.Close())
		}
		l.files = append(l.files, f)
	}
	err := l.read()
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (l *Log) read() (err error) {
	if l.fileBytes, err = l.files[0].Size(); err != nil {
		return err
	}
	for i, f := range l.files[1:] {
		if size, err := f.Size(); err != nil || size != l.fileBytes || size <= page.LogHead {
			return cmp.Or(err, fmt.Errorf("%w: %s has %d bytes, and %s has %d", ErrDamaged, FirstFile, l.fileBytes, fileName(i+1), size))
		}
	}
	head := make([]byte, page.LogHead)
	if _, err = l.files[0].ReadAt(head, 0); err != nil {
		return err
	}
	found := false
	for _, at := range page.CheckpointOffsets {
		if c, ok := page.ParseCheckpoint(head[at:]); ok && (!found || c.Number > l.checkpoint.Number) {
			l.checkpoint, found = c, true
		}
	}
	if !found {
		return fmt.Errorf("%w: it has no checkpoint", ErrDamaged)
	}
	err = fmt.Errorf("%w: its checkpoint is beyond %s", ErrDamaged, fileName(len(l.files)-1))
	for ; l.checkpoint.Offset < int64(len(l.files))*l.fileBytes; l.checkpoint.Offset += page.CheckpointWrap {
		if err = l.moveToCheckpoint(); !errors.Is(err, ErrDamaged) {
			break
		}
	}
	return err
}

// moveToCheckpoint makes the checkpoint the end of the log, and reads its block.
func (l *Log) moveToCheckpoint() error {
	if at := int64(l.checkpoint.LSN % page.LogBlock); at < page.LogBlockStart || at > page.LogBlockEnd ||
		at != l.checkpoint.Offset%page.LogBlock || l.checkpoint.Offset%l.fileBytes < page.LogHead {
		return fmt.Errorf("%w: its checkpoint does not point to a record", ErrDamaged)
	}
	l.origin, l.lsn, l.synced = l.checkpoint, l.checkpoint.LSN, l.checkpoint.LSN
	l.end.Store(l.lsn)
	l.checkpointed.Store(l.lsn)
	file, at := l.locate(l.lsn)
	if _, err := file.ReadAt(l.block[:], at); err != nil {
		return err
	}
	h, ok := page.ParseLogBlock(l.block[:])
	if !ok || h.Number != page.LogNumber(l.lsn) || h.Length < int(l.lsn%page.LogBlock) {
		return fmt.Errorf("%w: the checkpoint's block is missing", ErrDamaged)
	}
	return nil
}

// LSN returns the end of the log.
func (l *Log) LSN() uint64 { return l.end.Load() }

// Failed returns the error that stopped all writes, or nil.
func (l *Log) Failed() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failed
}

// capacity returns the size of the log files without their headers.
func (l *Log) capacity() int64 { return int64(len(l.files)) * (l.fileBytes - page.LogHead) }

// locate returns the file and offset of an LSN's block.
func (l *Log) locate(lsn uint64) (dio.File, int64) {
	data := l.fileBytes - page.LogHead
	c := l.origin
	start := c.Offset/l.fileBytes*data + c.Offset%l.fileBytes - page.LogHead
	at := (start + int64(lsn) - int64(c.LSN)) % l.capacity()
	if at < 0 {
		at += l.capacity()
	}
	return l.files[at/data], (at%data + page.LogHead) / page.LogBlock * page.LogBlock
}

// offset returns an LSN's position in the concatenated log files, as checkpoints store it.
func (l *Log) offset(lsn uint64) int64 {
	file, at := l.locate(lsn)
	for i := range l.files {
		if l.files[i] == file {
			return int64(i)*l.fileBytes + at + int64(lsn%page.LogBlock)
		}
	}
	panic("BUG: redo: the position is outside the log files")
}

// Usable returns how much redo may follow the checkpoint. Like MySQL, the log keeps a margin.
func (l *Log) Usable() int64 { return l.capacity() * 3 / 4 }

// Used returns how much redo follows the checkpoint.
func (l *Log) Used() int64 {
	from := l.checkpointed.Load()
	return int64(l.LSN() - from)
}

// Unsynced returns how much redo is not durable yet.
func (l *Log) Unsynced() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return int64(l.lsn - l.synced)
}

// HasRoom reports whether a group of the given Len can be appended without a checkpoint.
func (l *Log) HasRoom(bytes int) bool { return l.fits(l.Used(), bytes) }

func (l *Log) fits(used int64, bytes int) bool {
	return used+int64(bytes+1)*page.LogBlock/page.LogBlockData+2*page.LogBlock <= l.Usable()
}

// needsSync reports whether a sync must precede a group, because Replay discards at most GroupMax of unsynced log.
func needsSync(unsynced int64, bytes int) bool {
	return unsynced > 0 && unsynced+int64(bytes+1) > GroupMax
}

// SyncForRoom syncs the log if Append would otherwise refuse a group of the given Len.
func (l *Log) SyncForRoom(bytes int) error {
	if !needsSync(l.Unsynced(), bytes) {
		return nil
	}
	return l.Sync()
}

// Append adds a group to the log buffer, and returns its end LSN, which the changed pages must carry. It stores the group's
// start LSN before Log.LSN includes the group. It never uses the disk, but returns ErrLogFull or ErrUnsynced instead. After a
// write error the log accepts nothing more.
func (l *Log) Append(g *Group, start *atomic.Uint64) (end uint64, err error) {
	data, err := g.finish()
	if err != nil {
		return 0, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.failed != nil:
		return 0, l.failed
	case !l.fits(int64(l.lsn-l.checkpoint.LSN), g.Len()):
		return 0, ErrLogFull
	case needsSync(int64(l.lsn-l.synced), g.Len()):
		return 0, ErrUnsynced
	}
	start.Store(l.lsn)
	l.buffer(data)
	l.end.Store(l.lsn)
	return l.lsn, nil
}

// syncDelayMax is the longest that SyncSoon leaves a group unsynced.
const syncDelayMax = time.Second

// SyncSoon makes all groups durable within a second.
func (l *Log) SyncSoon() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer == nil && l.synced < l.lsn {
		l.timer = time.AfterFunc(syncDelayMax, func() { l.Sync() })
	}
}

// Sync makes all groups durable. Pages are written only after the sync.
func (l *Log) Sync() error { return l.SyncTo(math.MaxUint64) }

// SyncTo makes the groups up to an LSN durable. Appending continues meanwhile.
func (l *Log) SyncTo(lsn uint64) error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.mu.Lock()
	from, to, err := l.synced, l.lsn, l.failed
	if lsn <= from {
		l.mu.Unlock()
		return nil
	}
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	if err != nil || from == to {
		l.mu.Unlock()
		return err
	}
	first, _ := l.locate(from)
	last, _ := l.locate(to)
	l.mu.Unlock()
	if err = l.Flush(); err != nil {
		return err
	}
	if l.Syncs.Add(1); first == last && int64(to-from) < l.fileBytes-page.LogHead {
		err = last.Sync()
	} else {
		err = l.syncFiles()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed = cmp.Or(l.failed, err); err == nil {
		l.synced = to
	}
	return err
}

func (l *Log) syncFiles() (err error) {
	for _, f := range l.files {
		err = errors.Join(err, f.Sync())
	}
	return err
}

// buffer packs data into blocks, starting with the partly filled one.
func (l *Log) buffer(data []byte) {
	for len(data) > 0 {
		at := int(l.lsn % page.LogBlock)
		n := copy(l.block[at:page.LogBlockEnd], data)
		data = data[n:]
		l.lsn += uint64(n)
		if at+n < page.LogBlockEnd {
			break
		}
		page.SetLogLength(l.block[:], page.LogBlock) // full
		l.blocks = append(l.blocks, l.block[:]...)
		l.lsn += page.LogBlock - page.LogBlockEnd + page.LogBlockStart
		clear(l.block[:])
	}
	page.SetLogLength(l.block[:], int(l.lsn%page.LogBlock))
	page.SetFirstGroup(l.block[:], int(l.lsn%page.LogBlock))
	l.buffered = true
}

// Flush writes the log buffer to the files, without a sync. Appending continues meanwhile.
func (l *Log) Flush() error {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	l.mu.Lock()
	if !l.buffered {
		l.mu.Unlock()
		return nil
	}
	if l.failed != nil {
		defer l.mu.Unlock()
		return l.failed
	}
	start, checkpoint := l.lsn/page.LogBlock*page.LogBlock-uint64(len(l.blocks)), l.checkpoint.Number+1
	blocks := append(l.blocks, l.block[:]...)
	l.blocks, l.buffered = l.spare[:0], false
	l.mu.Unlock()
	for at := 0; at < len(blocks); at += page.LogBlock {
		page.FinishLogBlock(blocks[at:at+page.LogBlock], start+uint64(at), checkpoint, at == 0)
	}
	l.spare = blocks
	l.Writes.Add(1)
	l.Bytes.Add(uint64(len(blocks)))
	err := l.writeBlocks(start, blocks)
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.buffered, l.failed = true, cmp.Or(l.failed, err) // the others who wait for these groups get the error too
	}
	return err
}

// writeBlocks writes blocks, starting at the block of an LSN.
func (l *Log) writeBlocks(start uint64, blocks []byte) error {
	for len(blocks) > 0 {
		file, at := l.locate(start)
		n := int(min(int64(len(blocks)), l.fileBytes-at))
		if _, err := file.WriteAt(blocks[:n], at); err != nil {
			return err
		}
		blocks, start = blocks[n:], start+uint64(n)
	}
	return nil
}

// Checkpoint records in both checkpoint slots that all logged changes are in the data files.
func (l *Log) Checkpoint() error {
	lsn := l.LSN()
	err := l.CheckpointAt(lsn)
	if err == nil {
		err = l.CheckpointAt(lsn)
	}
	return err
}

// CheckpointAt records that all changes before an LSN are in the data files, so that recovery starts at that LSN. The
// LSN must be the end of a group. Appending continues meanwhile.
func (l *Log) CheckpointAt(lsn uint64) error {
	if err := l.SyncTo(lsn); err != nil {
		return err
	}
	l.checkpointing.Lock()
	defer l.checkpointing.Unlock()
	l.mu.Lock()
	next, err := page.Checkpoint{Number: l.checkpoint.Number + 1, LSN: lsn, Offset: l.offset(lsn)}, l.failed
	l.mu.Unlock()
	at, block := int64(page.CheckpointOffsets[next.Number%2]), make([]byte, page.LogBlock)
	if err == nil {
		_, err = l.files[0].ReadAt(block, at) // preserve the rest of the block
	}
	if err != nil {
		return err
	}
	page.PutCheckpoint(block, next)
	_, err = l.files[0].WriteAt(block, at)
	l.syncing.Lock()
	defer l.syncing.Unlock()
	if err = cmp.Or(err, l.Failed()); err == nil {
		err = l.files[0].Sync()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failed = cmp.Or(l.failed, err); err == nil {
		l.checkpoint = next
		l.checkpointed.Store(lsn)
	}
	return err
}

// Close closes the files.
func (l *Log) Close() (err error) {
	if l.Failed() == nil {
		err = l.Sync()
	}
	for _, f := range l.files {
		err = errors.Join(err, f.Close())
	}
	return err
}
