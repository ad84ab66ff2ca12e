package snapshot

import (
	"errors"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"path"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Options configures a Writer.
type Options struct {
	// Begin is the last group whose effects are all in the snapshot. Replay starts with the next group.
	Begin record.Group
	// CreatedMS is the snapshot's time in milliseconds since 1970.
	CreatedMS int64
	// Logged is a group with effects that is durable in the log before the snapshot is published, or 0 if none is known.
	// A log that ends before it is older than the snapshot.
	Logged record.Group
	// Keep is how many older snapshots Publish keeps. 0 means one, and a negative value means none.
	Keep int
}

const (
	keepDefault = 1
	// stageBytes is the size of one write. Neither larger writes nor preallocation increase a disk's throughput.
	// stageBytes also limits the size of a frame that collects several appends.
	stageBytes = 1 << 20
	// stages allows one stage to be filled, one to be queued and one to be written.
	stages = 3
	// syncBytes is how much is written between syncs when the file uses the page cache, so that Finish does not have to
	// flush everything. Writing this much takes 80 ms at 100 MB/s.
	syncBytes = 8 << 20
)

// state determines which methods may be called.
type state uint8

const (
	stateWriting   state = iota
	stateFinished        // complete and durable, under the temporary name
	statePublished       // under its final name
	stateOver            // failed or abandoned
)

// A Writer writes one snapshot. It is not safe for concurrent use. A background goroutine writes to the disk until
// Finish or Abandon stops it.
type Writer struct {
	disk   dio.FS
	folder string
	header Header
	keep   int
	file   dio.File
	state  state

	stage  *stage    // the stage being filled, or nil
	frame  frame     // the open frame in that stage
	at     int       // offset of its header in the stage; -1 if no frame is open
	offset int64     // file offset of the stage
	total  Trailer   // totals of the frames so far
	one    [1][]byte // for Append

	free   chan *stage // free and full have room for all stages, so a send never blocks
	full   chan *stage
	ended  chan struct{} // closed when the background goroutine has exited
	failed atomic.Pointer[error]

	// These fields belong to the background goroutine until it exits.
	unsynced int64 // bytes
	closed   bool  // the file is closed
	removed  bool  // the temporary name no longer exists
}

// A stage is a write buffer for a part of the file.
type stage struct {
	bytes  []byte
	used   int
	offset int64
}

// Create starts a snapshot in folder under a temporary name, and removes the temporary files of earlier attempts. Only
// one Writer at a time may use a folder.
func Create(disk dio.FS, folder string, options Options) (*Writer, error) {
	if err := RemoveLeftovers(disk, folder); err != nil {
		return nil, err
	}
	// A snapshot with a damaged header is no obstacle: the new snapshot replaces it.
	if _, newest, _, err := Newest(disk, folder); err == nil && newest.Begin > options.Begin {
		return nil, ErrGroup
	}
	serial, err := NextSerial(disk, folder)
	if err != nil {
		return nil, err
	}
	w := &Writer{
		disk: disk, folder: folder,
		header: Header{Serial: serial, Identity: rand.Uint64(), Begin: options.Begin, CreatedMS: options.CreatedMS, Logged: options.Logged},
		keep:   options.Keep,
		at:     -1,
		offset: dio.BlockSize,
		free:   make(chan *stage, stages),
		full:   make(chan *stage, stages),
		ended:  make(chan struct{}),
	}
	if options.Keep == 0 {
		w.keep = keepDefault
	}
	w.total.Header = w.header
	for range stages {
		w.free <- &stage{bytes: dio.Aligned(stageBytes)}
	}
	if err := w.begin(); err != nil {
		return nil, err
	}
	go w.run()
	return w, nil
}

// NextSerial returns the number that Create gives to the folder's next snapshot.
func NextSerial(disk dio.FS, folder string) (uint64, error) {
	serials, err := published(disk, folder)
	if err != nil || len(serials) == 0 {
		return 1, err
	}
	return serials[len(serials)-1] + 1, nil
}

// begin creates the file and writes its header.
func (w *Writer) begin() (err error) {
	if w.file, err = w.disk.Open(w.name(), dio.New|dio.Direct); err != nil {
		return err
	}
	w.take()
	w.header.put(w.stage.bytes)
	w.total.sum = crc32.Update(0, castagnoli, w.stage.bytes[8:12])
	if _, err = w.file.WriteAt(w.stage.bytes[:dio.BlockSize], 0); err != nil {
		err = errors.Join(err, w.remove())
	}
	return err
}

// name returns the file's temporary name.
func (w *Writer) name() string { return path.Join(w.folder, tempName(w.header.Serial)) }

// run writes the full stages until the channel is closed.
func (w *Writer) run() {
	defer close(w.ended)
	for s := range w.full {
		if w.failure() == nil {
			if err := w.write(s); err != nil {
				// Remove the file immediately, because the log may need the space.
				w.fail(errors.Join(err, w.remove()))
			}
		}
		s.used = 0
		w.free <- s
	}
}

func (w *Writer) write(s *stage) error {
	if _, err := w.file.WriteAt(s.bytes[:s.used], s.offset); err != nil {
		return err
	}
	w.unsynced += int64(s.used)
	if w.unsynced < syncBytes || w.file.Direct() {
		return nil
	}
	w.unsynced = 0
	return w.file.Sync()
}

// remove closes and deletes the file.
func (w *Writer) remove() (err error) {
	if !w.closed {
		w.closed = true
		err = w.file.Close()
	}
	if w.removed { // another Writer may be using the name by now
		return err
	}
	removal := w.disk.Remove(w.name())
	if removal == nil || errors.Is(removal, fs.ErrNotExist) {
		w.removed = true
		return err
	}
	return errors.Join(err, removal)
}

func (w *Writer) fail(err error) { w.failed.CompareAndSwap(nil, &err) }

func (w *Writer) failure() error {
	if err := w.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// refuse returns an error if w has failed or is not in the given state.
func (w *Writer) refuse(want state) error {
	switch err := w.failure(); {
	case err != nil:
		return errors.Join(ErrFailed, err)
	case w.state == want:
		return nil
	case w.state == stateWriting:
		return ErrNotFinished
	}
	return ErrOver
}

// Append copies `count` complete records (see record.Append) into the snapshot. They must total at most 8 MiB, or be a
// single record. For each MiB, Append waits for at most one write of 1 MiB, and without direct I/O also for a sync of 8
// MiB.
// After any error other than ErrRecords the file has been removed, and only Abandon may be called.
func (w *Writer) Append(records []byte, count int) error {
	w.one[0] = records
	err := w.AppendPieces(w.one[:], count)
	w.one[0] = nil
	return err
}

// AppendPieces is like Append, for records whose bytes are split across pieces.
func (w *Writer) AppendPieces(pieces [][]byte, count int) error {
	if err := w.refuse(stateWriting); err != nil {
		return err
	}
	size := 0
	for _, piece := range pieces {
		size += len(piece)
	}
	if size > frameMax && count > 1 || size > record.Max || size == 0 || count < 1 {
		return ErrRecords
	}
	if w.at >= 0 && size > stageBytes-w.stage.used {
		w.endFrame()
	}
	if w.at < 0 {
		w.beginFrame(size)
	}
	w.frame.records += uint32(count)
	w.frame.size += uint32(size)
	for _, piece := range pieces {
		w.frame.sum = crc32.Update(w.frame.sum, castagnoli, piece)
	}
	if frameHead+size > stageBytes {
		w.putLarge(pieces)
	} else {
		for _, piece := range pieces {
			w.stage.used += copy(w.stage.bytes[w.stage.used:], piece)
		}
	}
	if err := w.failure(); err != nil {
		return errors.Join(ErrFailed, err)
	}
	return nil
}

// beginFrame opens a frame for size bytes. It uses the current stage if they fit in it, or if they are too large for
// any stage.
func (w *Writer) beginFrame(size int) {
	room := stageBytes - w.stage.used
	if room < frameHead || frameHead+size > room && frameHead+size <= stageBytes {
		w.handOver()
	}
	w.at = w.stage.used
	w.frame = frame{identity: w.header.Identity, number: w.total.Frames, first: w.total.Records}
	w.stage.used += frameHead
}

// endFrame closes the open frame.
func (w *Writer) endFrame() {
	if w.at < 0 {
		return
	}
	w.putHead()
	w.pad()
}

// putHead encodes the open frame's header and adds the frame to the totals.
func (w *Writer) putHead() {
	head := w.stage.bytes[w.at:][:frameHead]
	w.frame.put(head)
	w.total.sum = addFrame(w.total.sum, head)
	w.total.Frames++
	w.total.Records += uint64(w.frame.records)
	w.total.Bytes += uint64(w.frame.size)
	w.at = -1
}

// pad appends zeros up to the next block boundary.
func (w *Writer) pad() {
	end := (w.stage.used + dio.BlockSize - 1) &^ (dio.BlockSize - 1)
	clear(w.stage.bytes[w.stage.used:end])
	w.stage.used = end
}

// putLarge writes a frame that is larger than a stage. Its checksums must have been computed.
func (w *Writer) putLarge(pieces [][]byte) {
	w.putHead()
	for _, piece := range pieces {
		for len(piece) > 0 {
			if w.stage.used == stageBytes {
				w.handOver()
			}
			n := copy(w.stage.bytes[w.stage.used:], piece)
			w.stage.used += n
			piece = piece[n:]
		}
	}
	w.pad()
}

// handOver queues the stage for writing and takes a free one.
func (w *Writer) handOver() {
	if w.stage.used > 0 {
		w.stage.offset = w.offset
		w.offset += int64(w.stage.used)
		w.full <- w.stage
		w.take()
	}
}

// take waits for a free stage. The wait lasts for at most one write.
func (w *Writer) take() { w.stage = <-w.free }

// Finish appends the trailer and makes the file durable, still under its temporary name. The snapshot must contain no
// effect of a group after `end`. seqs holds the last sequence number of each of the 16,384 slots, and no record may
// have a higher one.
func (w *Writer) Finish(end record.Group, seqs []uint64) error {
	if err := w.refuse(stateWriting); err != nil {
		return err
	}
	if len(seqs) != Slots {
		return ErrSlots
	}
	if end < w.header.Begin {
		return ErrGroup
	}
	w.endFrame()
	if stageBytes-w.stage.used < trailerBytes {
		w.handOver()
	}
	w.total.End, w.total.Seqs = end, seqs
	w.total.put(w.stage.bytes[w.stage.used:])
	w.total.Seqs = nil // the slice belongs to the caller
	w.stage.used += trailerBytes
	w.handOver()
	w.end()
	w.state = stateFinished
	if w.failure() == nil {
		err := w.file.Sync()
		if err == nil {
			w.closed = true
			err = w.file.Close()
		}
		if err != nil {
			w.fail(errors.Join(err, w.remove()))
		}
	}
	return w.refuse(stateFinished)
}

// end stops the background goroutine and waits for it.
func (w *Writer) end() {
	close(w.full)
	<-w.ended
	w.stage = nil
	for range stages - 1 {
		<-w.free // lets the garbage collector free the stage
	}
}

// Publish durably renames the snapshot to its final name, and then removes older snapshots. If it returns
// ErrNotRemoved, the snapshot has still been published. After any other error the snapshot has been removed, although a
// crash may bring it back intact, and the caller must keep the log.
func (w *Writer) Publish() error {
	if err := w.refuse(stateFinished); err != nil {
		return err
	}
	final := path.Join(w.folder, fileName(w.header.Serial))
	if err := w.disk.Rename(w.name(), final); err != nil {
		w.fail(errors.Join(err, w.remove()))
		return w.refuse(stateFinished)
	}
	w.removed = true
	if err := w.disk.SyncFolder(w.folder); err != nil {
		w.fail(errors.Join(err, w.disk.Remove(final)))
		return w.refuse(stateFinished)
	}
	w.state = statePublished
	if err := removeOlder(w.disk, w.folder, w.header.Serial, max(w.keep, 0)); err != nil {
		return errors.Join(ErrNotRemoved, err)
	}
	return nil
}

// Abandon removes the snapshot unless it is published. It may be called at any time after Create, and may be retried
// after an error.
func (w *Writer) Abandon() error {
	switch w.state {
	case statePublished:
		return nil
	case stateWriting:
		w.fail(ErrOver)
		w.end()
	}
	w.state = stateOver
	return w.remove()
}
