package effectlog

import (
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Options configures a Writer.
type Options struct {
	// SegmentBytes is the size of a segment. 0 selects 256 MiB, which a fast disk writes in half a second. A large
	// group may need a larger segment.
	SegmentBytes int64
	// Overwrite fills segments with zeros before use. That shortens Sync by a third but doubles the bytes written, so
	// it suits callers that wait for Sync. The first segment is small because NewWriter must fill it, and each following
	// segment is twice as large as the previous one.
	Overwrite bool

	inline     bool  // for tests: no background goroutine
	frameBytes int64 // for tests: replaces frameMax
	ownBytes   int   // for tests: replaces ownBytes
}

const (
	segmentBytesDefault = 256 << 20
	segmentBytesMin     = 64 << 10
	// leastShare limits how far a segment shrinks on a nearly full disk: to 16 MiB by default, so that the log does not
	// turn into thousands of files.
	leastShare = 16
	// firstFilled is the size of the first zero-filled segment. NewWriter waits 15 to 100 ms for it, and it holds about
	// a second of groups on a fast disk.
	firstFilled = 16 << 20
	// stageBytes is the size of one write. Larger writes do not increase a disk's throughput.
	stageBytes = 1 << 20
	// ownBytes is the minimum size of a chunk that gets a frame of its own. Padding then wastes at most a sixteenth.
	ownBytes = 64 << 10
	// fillBytes is the size of one write of zeros, which takes a disk about 1 ms.
	fillBytes = 1 << 20
)

// own reports whether a chunk is written in place as a frame of its own. The chunk must be long enough that its padding
// wastes little space.
func (w *Writer) own(c *record.Chunk) bool {
	return c.Block != nil && len(c.Pieces) == 1 && len(c.Pieces[0]) >= w.options.ownBytes
}

// A Writer appends to the log. It is not safe for concurrent use.
type Writer struct {
	disk    dio.FS
	folder  string
	options Options
	keeper  *keeper
	spare   *spare // the next segment, once its preparation has begun

	file    dio.File
	segment segment
	size    int64 // size of the segment's file
	end
	tight   bool      // see Squeeze
	earlier []segment // the full segments, oldest first

	vector  [][]byte // blocks of Chunks that are waiting to be written
	stage   []byte   // buffer for one frame and the segment's end frame
	staged  int
	pending frame // the staged frame, which holds whole groups; its size is 0 if there is none
	before  Group // the last group passed to Write before the staged ones

	begun uint64 // serial number of the last segment with durable frames

	timeNS int64 // see SetTime

	written Group // the last group passed to Write
	last    Group // the last nonempty group in the file
	durable Group
	mark    Group // the last durable group that has effects
	noted   Group // the latest value of w.mark that has been recorded in a frame
	loose   bool  // a note is unsynced, which matters only when the segment ends
	failed  error
}

// end holds the end of the log and the other fields that a write changes.
type end struct {
	offset   int64 // offset of the next frame
	ended    bool  // the segment's end frame has been written, just before offset
	syncNeed bool  // something was written since the last Sync
	bytes    int64 // total bytes written
	unsynced int64 // bytes written since the last Sync
}

// NewWriter starts a new segment at the end of the log. The tail must come from Read, and Repair must have been applied
// to it. Close ends the segment and stops the Writer's goroutine.
func NewWriter(disk dio.FS, folder string, tail *Tail, options Options) (*Writer, error) {
	if options.SegmentBytes == 0 {
		options.SegmentBytes = segmentBytesDefault
	}
	if options.frameBytes == 0 {
		options.frameBytes = frameMax
	}
	if options.ownBytes == 0 {
		options.ownBytes = ownBytes
	}
	if tail.serial > 0 && !tail.ended || len(tail.blank) > 0 {
		return nil, ErrNotRepaired
	}
	options.SegmentBytes = max(options.SegmentBytes, segmentBytesMin) &^ (dio.BlockSize - 1)
	w := &Writer{
		disk: disk, folder: folder, options: options,
		earlier: tail.segments,
		segment: segment{serial: tail.serial}, begun: tail.serial,
		written: tail.Group, durable: tail.Group, last: tail.Group, mark: tail.Group,
	}
	w.stage = dio.Aligned(w.stageLen() + dio.BlockSize)
	w.keeper = newKeeper(disk, folder, options.inline)
	w.Squeeze(true) // a small segment is better than failing to start
	if err := w.begin(tail.Group + 1); err != nil {
		w.keeper.close()
		return nil, err
	}
	w.Squeeze(false)
	return w, nil
}

// stageLen returns the maximum size of a staged frame: stageBytes, or a quarter of a small segment.
func (w *Writer) stageLen() int {
	return int(min(stageBytes, w.options.SegmentBytes/4&^(dio.BlockSize-1)))
}

// Squeeze controls whether a segment may shrink to 64 KiB, or to the size of one group, when the disk is nearly full.
// It is for callers that will free space afterwards.
func (w *Writer) Squeeze(on bool) { w.tight = on }

// Spare reserves space in advance for the buffered groups and one more group made of the given chunks. It uses the
// current segment, or a new one of minimal size. Call it before using up the free disk space. It returns ErrFull if
// there is not enough space.
func (w *Writer) Spare(chunks []record.Chunk) error {
	if w.failed != nil {
		return errors.Join(ErrFailed, w.failed)
	}
	need := w.need(chunks)
	if w.pending.size > 0 {
		need += padded(int64(w.pending.size))
		if len(chunks) > 0 { // otherwise the segment could end between the buffered groups and the new one
			need += int64(w.stageLen())
		}
	}
	if !w.ended && (w.offset == dio.BlockSize || w.size-w.offset >= need) {
		for size := w.size; size < w.offset+need; { // a longer segment needs a larger reserve
			before := w.reserveIn(size)
			size = w.offset + need
			need += w.reserveIn(size) - before
		}
		return w.fail(w.grow(need))
	}
	w.keeper.wait()
	size := max(need+dio.BlockSize, segmentBytesMin)
	if s := w.spare; s != nil && s.ready.Load() && s.made >= size {
		return nil
	} else if s != nil {
		if err := s.discard(); err != nil {
			return w.fail(err)
		}
	}
	w.spare = newSpare(w.keeper, w.segment.serial+1, w.last+1, size, size)
	w.spare.create()
	w.spare.finish()
	return checkFull(w.spare.err)
}

// reserve returns how much space a segment must have free to stay in use: the size of the stage, or a quarter of a
// small segment, plus the end frame.
func (w *Writer) reserve() int64 { return w.reserveIn(w.size) }

// reserveIn returns the reserve for a segment of the given size.
func (w *Writer) reserveIn(size int64) int64 {
	return min(int64(w.stageLen()), size/4&^(dio.BlockSize-1)) + dio.BlockSize
}

// begin switches to the next segment, which starts with the given group.
func (w *Writer) begin(first Group) error {
	if w.syncNeed || w.loose { // only the last segment may be torn
		if err := w.sync(); err != nil {
			return err
		}
	}
	next, err := w.takeSpare(first)
	if err != nil {
		return checkFull(err)
	}
	if w.file != nil {
		if err := w.file.Close(); err != nil {
			return err
		}
		w.segment.bytes = w.size
		w.earlier = append(w.earlier, w.segment)
	}
	next.segment.first = first
	w.file, w.segment, w.size, w.offset, w.ended = next.file, next.segment, next.made, dio.BlockSize, false
	return nil
}

// takeSpare returns the next segment. If preallocation failed, it tries once more.
func (w *Writer) takeSpare(first Group) (*spare, error) {
	s := w.spare
	w.spare = nil
	if s != nil && !s.ready.Load() {
		w.keeper.do(s.finish)
		w.keeper.wait()
	}
	if s == nil || s.err != nil {
		s = w.newSpare(first)
		s.create()
		if w.options.Overwrite && w.file == nil {
			s.fill(s.size)
		}
		s.finish()
	}
	return s, s.err
}

func (w *Writer) newSpare(first Group) *spare {
	size := w.options.SegmentBytes
	if w.options.Overwrite {
		size = min(size, max(2*w.size, firstFilled))
	}
	least := max(w.options.SegmentBytes/leastShare, segmentBytesMin)
	if w.tight {
		least = segmentBytesMin
	}
	return newSpare(w.keeper, w.segment.serial+1, first, size, least)
}

// prepare starts creating the next segment when half of the current one is used. It paces the zero fill so that the
// fill finishes when the current segment is full.
func (w *Writer) prepare() {
	over := w.offset - w.size/2
	if over < 0 {
		return
	}
	s := w.spare
	if s == nil {
		s = w.newSpare(w.last + 1)
		w.spare = s
		w.keeper.do(s.create)
		if !w.options.Overwrite {
			s.asked = s.size
			w.keeper.do(s.finish)
		}
	}
	if end := min(2*(over+w.reserve())*s.size/w.size, s.size) &^ (dio.BlockSize - 1); s.asked < s.size && (end-s.asked >= fillBytes || end == s.size) {
		s.asked = end
		w.keeper.do(func() { s.fill(end) })
		if end == s.size {
			w.keeper.do(s.finish)
		}
	}
}

// SetTime sets the time, in nanoseconds since 1970, that is stored with the following groups.
func (w *Writer) SetTime(ns int64) { w.timeNS = ns }

// Write appends the effects of a group. The group may be empty, and its number must exceed all earlier ones. The
// effects may stay in memory until Flush or Sync, and are durable once Durable reports the group.
//
// If Write, Flush or Sync returns ErrFull, nothing has changed and the call may be retried. After
// any error other than ErrFull, ErrGroup and ErrChunk, the log accepts no more writes. The caller must then close the
// Writer, call Read and Repair, and create a new Writer.
func (w *Writer) Write(group Group, chunks []record.Chunk) error {
	if w.failed != nil {
		return errors.Join(ErrFailed, w.failed)
	}
	if group <= w.written {
		return ErrGroup
	}
	all := int64(0)
	for i := range chunks {
		size := chunks[i].Size()
		if size > frameMax && chunks[i].Records > 1 || size > record.Max {
			return ErrChunk
		}
		all += size
	}
	if all > 0 {
		if err := w.add(group, chunks, all); err != nil {
			return w.fail(err)
		}
	}
	w.written = group
	if w.pending.size == 0 && !w.syncNeed {
		w.durable = group // the group is empty
	}
	return nil
}

// add appends a group to the staged frame if it fits, and otherwise writes it in frames of its own.
func (w *Writer) add(group Group, chunks []record.Chunk, size int64) error {
	large := frameHead+size > int64(w.stageLen()) || slices.ContainsFunc(chunks, func(c record.Chunk) bool { return w.own(&c) })
	if large || frameHead+int64(w.pending.size)+size > int64(w.stageLen()) {
		if err := w.flush(); err != nil {
			return err
		}
	}
	if large {
		return w.writeLarge(group, chunks)
	}
	f := &w.pending
	if f.size == 0 {
		f.first, w.before, w.staged = w.last+1, w.written, frameHead
	}
	for i := range chunks {
		for _, piece := range chunks[i].Pieces {
			w.staged += copy(w.stage[w.staged:], piece)
		}
		f.records += uint32(chunks[i].Records)
	}
	f.size, f.group, f.timeNS = uint32(w.staged-frameHead), group, w.timeNS
	return nil
}

// Flush writes the buffered groups. They then survive a crash of the process, but not necessarily a crash of the
// machine.
func (w *Writer) Flush() error {
	if w.failed != nil {
		return errors.Join(ErrFailed, w.failed)
	}
	return w.fail(w.flush())
}

// fail records an error, after which the log accepts no more writes. A full disk does not count as a failure.
func (w *Writer) fail(err error) error {
	if err == nil || errors.Is(err, ErrFull) {
		return err
	}
	w.failed = err
	return errors.Join(ErrFailed, err)
}

// flush writes the staged frame.
func (w *Writer) flush() error {
	if w.pending.size == 0 {
		return nil
	}
	if err := w.room(padded(int64(w.pending.size)) + dio.BlockSize); err != nil {
		return err
	}
	f, before := w.pending, w.end
	f.flags = frameLast
	if err := w.writeStage(&f); err != nil {
		return w.back(before, err)
	}
	w.pending = frame{}
	w.last = f.group
	return nil
}

// writeStage writes the stage as the frame f. If the segment has no space for another frame, writeStage also appends
// the end frame, so that both frames become durable together.
func (w *Writer) writeStage(f *frame) error {
	f.segment, f.durable = w.segment.identity, w.mark
	f.put(w.stage)
	end := padded(int64(f.size))
	clear(w.stage[frameHead+f.size : end])
	if w.size-w.offset-end < w.reserve() {
		w.putEnd(w.stage[end:], f.group)
		end += dio.BlockSize
		w.ended = true
	}
	if err := w.write(w.stage[:end]); err != nil {
		return err
	}
	w.noted = w.mark
	w.prepare()
	return nil
}

// putEnd encodes the segment's end frame into `block`.
func (w *Writer) putEnd(block []byte, group Group) {
	clear(block[:dio.BlockSize])
	f := frame{segment: w.segment.identity, first: group, group: group, durable: w.mark, flags: frameEnd}
	f.put(block)
}

// write writes blocks at the log's end.
func (w *Writer) write(blocks []byte) error {
	if len(blocks) == 0 {
		return nil
	}
	if _, err := w.file.WriteAt(blocks, w.offset); err != nil {
		return checkFull(err)
	}
	w.wrote(int64(len(blocks)))
	return nil
}

// wrote accounts for n written bytes.
func (w *Writer) wrote(n int64) {
	w.offset += n
	w.bytes += n
	w.unsynced += n
	w.syncNeed = true
}

// writeLarge writes a group in frames of its own. It is for groups that exceed the stage, or that have chunks that are
// written in place. The frames all go into one segment, so that an incomplete group can occur only at the end of the
// log.
func (w *Writer) writeLarge(group Group, chunks []record.Chunk) error {
	if err := w.room(w.need(chunks)); err != nil {
		return err
	}
	before := w.end
	if err := w.writeFrames(group, chunks); err != nil {
		return w.back(before, err)
	}
	w.last, w.noted = group, w.mark
	w.prepare()
	return nil
}

func (w *Writer) writeFrames(group Group, chunks []record.Chunk) error {
	for first := w.last + 1; len(chunks) > 0; {
		n, size, records := w.pack(chunks)
		f := frame{size: uint32(size), first: first, group: group, records: uint32(records), timeNS: w.timeNS}
		if n == len(chunks) {
			f.flags = frameLast
		}
		if w.own(&chunks[0]) {
			w.addOwn(f, chunks[0].Block)
		} else if err := w.writeFrame(f, chunks[:n]); err != nil {
			return err
		}
		chunks = chunks[n:]
	}
	return w.writeOwn()
}

// room ensures that the current segment has `need` bytes free, starting a new segment if necessary.
func (w *Writer) room(need int64) error {
	if w.size-w.offset < need && w.offset > dio.BlockSize && !w.ended {
		if err := w.endSegment(); err != nil {
			return err
		}
	}
	if w.ended {
		if err := w.begin(w.last + 1); err != nil {
			return err
		}
	}
	return w.grow(need)
}

// grow extends the segment until `need` bytes are free in it.
func (w *Writer) grow(need int64) error {
	size := w.offset + need
	if w.size >= size {
		return nil
	}
	if err := w.file.Allocate(0, size); err != nil {
		if back := w.file.Truncate(w.size); back != nil { // releases a partial allocation
			return errors.Join(err, back)
		}
		return checkFull(err)
	}
	w.size = size
	return nil
}

// need returns the space that these chunks take in frames of their own, plus the reserve.
func (w *Writer) need(chunks []record.Chunk) int64 {
	need := w.reserve()
	for len(chunks) > 0 {
		n, size, _ := w.pack(chunks)
		need += padded(size)
		chunks = chunks[n:]
	}
	return need
}

// pack returns how many of the chunks go into the next frame.
func (w *Writer) pack(chunks []record.Chunk) (n int, size int64, records int) {
	for i := range chunks {
		more, own := chunks[i].Size(), w.own(&chunks[i])
		if n > 0 && (own || size+more > w.options.frameBytes) {
			break
		}
		if own {
			return 1, more, chunks[i].Records
		}
		n, size, records = n+1, size+more, records+chunks[i].Records
	}
	return n, size, records
}

// addOwn turns a Chunk's block into a frame in place, and queues it for writeOwn.
func (w *Writer) addOwn(f frame, block []byte) {
	f.segment, f.durable = w.segment.identity, w.mark
	f.put(block)
	end := padded(int64(f.size))
	clear(block[frameHead+f.size : end])
	w.vector = append(w.vector, block[:end])
}

// writeOwn writes the blocks that addOwn queued.
func (w *Writer) writeOwn() error {
	if len(w.vector) == 0 {
		return nil
	}
	n, err := w.file.WriteVec(w.vector, w.offset)
	clear(w.vector)
	w.vector = w.vector[:0]
	if err == nil {
		w.wrote(int64(n))
	}
	return checkFull(err)
}

// back restores the previous end of the log if a write failed for lack of space, which happens on file systems that
// cannot preallocate. The partial data looks like a torn write and is overwritten later.
func (w *Writer) back(before end, err error) error {
	if errors.Is(err, ErrFull) {
		w.end = before
	}
	return err
}

// writeFrame writes the queued blocks, and then writes a frame through the stage.
func (w *Writer) writeFrame(f frame, chunks []record.Chunk) error {
	if err := w.writeOwn(); err != nil {
		return err
	}
	f.segment, f.durable = w.segment.identity, w.mark
	f.put(w.stage)
	w.staged = frameHead
	for i := range chunks {
		for _, piece := range chunks[i].Pieces {
			if err := w.put(piece); err != nil {
				return err
			}
		}
	}
	end := (w.staged + dio.BlockSize - 1) &^ (dio.BlockSize - 1)
	clear(w.stage[w.staged:end])
	return w.write(w.stage[:end])
}

// put stages bytes, and writes the stage when it is full.
func (w *Writer) put(b []byte) error {
	full := w.stage[:w.stageLen()]
	for len(b) > 0 {
		n := copy(full[w.staged:], b)
		b = b[n:]
		w.staged += n
		if w.staged == len(full) {
			if err := w.write(full); err != nil {
				return err
			}
			w.staged = 0
		}
	}
	return nil
}

// endSegment writes the end frame of a segment that is not yet full, or rewrites an existing end frame. It syncs the
// segment first, so an end frame written here proves that nothing before it is torn.
func (w *Writer) endSegment() error {
	err := w.sync()
	if err == nil {
		before := w.end
		if w.ended { // overwrites one block, so a crash leaves the old or the new frame
			w.offset -= dio.BlockSize
		}
		block := w.stage[w.stageLen():] // the start of the stage may hold a pending frame
		w.putEnd(block, w.mark)
		if err = w.back(before, w.write(block)); err == nil {
			w.ended = true
		}
	}
	if err == nil { // a short file without an end frame counts as damaged
		err = w.sync()
	}
	if err == nil {
		err = w.file.Truncate(w.offset)
		w.size = w.offset
	}
	if err == nil {
		err = w.sync()
	}
	return err
}

// Sync makes all groups passed to Write durable.
func (w *Writer) Sync() error {
	if w.failed != nil {
		return errors.Join(ErrFailed, w.failed)
	}
	err := w.flush()
	if err == nil && w.syncNeed {
		err = w.sync()
	}
	return w.fail(err)
}

// sync makes the data in the file durable.
func (w *Writer) sync() error {
	if err := w.file.Sync(); err != nil {
		return err
	}
	w.syncNeed, w.unsynced, w.loose = false, 0, false
	if w.offset > dio.BlockSize {
		w.begun = w.segment.serial
	}
	w.durable, w.mark = w.written, w.last
	if w.pending.size > 0 {
		w.durable = w.before
	}
	return nil
}

// Note writes the number of the last durable group to the log, unless that number is already recorded. A reader can
// then distinguish damage to that group from a torn write. Call Note when there is nothing else to write.
func (w *Writer) Note() error {
	if w.failed != nil || w.syncNeed || w.pending.size > 0 || w.noted >= w.mark {
		return nil
	}
	before, err := w.end, error(nil)
	if w.ended { // update the end frame in place
		w.putEnd(w.stage, w.mark)
		w.offset -= dio.BlockSize
		err = w.write(w.stage[:dio.BlockSize])
	} else {
		err = w.writeStage(&frame{first: w.mark, group: w.mark, flags: frameNote})
	}
	if err = w.back(before, err); errors.Is(err, ErrFull) {
		return nil // the next frame will record it
	} else if err != nil {
		return w.fail(err)
	}
	w.noted = w.mark
	w.syncNeed, w.unsynced, w.loose = false, 0, true
	return nil
}

// Durable returns the last group that survives a crash.
func (w *Writer) Durable() Group { return w.durable }

// Stats holds the statistics of a log.
type Stats struct {
	Written  int64 // bytes written by this Writer
	Pending  int64 // bytes that are unsynced or still in memory
	Segments int
	Bytes    int64  // total size of the segments
	Oldest   Group  // the log holds no earlier group
	Begun    uint64 // serial number of the last segment with durable frames
}

// Stats returns the current statistics.
func (w *Writer) Stats() Stats {
	s := Stats{Written: w.bytes, Pending: w.unsynced + int64(w.pending.size), Segments: 1 + len(w.earlier),
		Bytes: w.size, Oldest: w.segment.first, Begun: w.begun}
	for i := range w.earlier {
		s.Bytes += w.earlier[i].bytes
	}
	if len(w.earlier) > 0 {
		s.Oldest = w.earlier[0].first
	}
	return s
}

// Forget removes the segments that hold nothing after `group`, because a snapshot has replaced them. It does not wait
// for the removal. A returned error comes from an earlier removal, which is retried.
func (w *Writer) Forget(group Group) error {
	var names []string
	for len(w.earlier) > 0 {
		next := &w.segment
		if len(w.earlier) > 1 {
			next = &w.earlier[1]
		}
		if next.first-1 > group {
			break
		}
		names = append(names, w.earlier[0].name())
		w.earlier = w.earlier[1:]
	}
	err := w.keeper.forgetError()
	if len(names) > 0 || err != nil {
		w.keeper.do(func() { w.keeper.forget(names) })
	}
	return err
}

// Close makes all groups durable and writes the end frame, so that later damage cannot be mistaken for a torn write. It
// waits for the removals that Forget started.
func (w *Writer) Close() error {
	err := w.failed
	if err == nil {
		err = w.flush()
	}
	w.keeper.close()
	if w.spare != nil {
		if discardErr := w.spare.discard(); err == nil {
			err = discardErr
		}
		w.spare = nil
	}
	if err == nil {
		if err = w.endSegment(); errors.Is(err, ErrFull) {
			err = nil // everything is durable, and the next start writes the end frame
		}
	}
	if w.file != nil {
		err = errors.Join(err, w.file.Close())
		w.file = nil
	}
	if w.failed != nil {
		return errors.Join(ErrFailed, err)
	}
	w.failed = errClosed
	return err
}

var errClosed = errors.New("effectlog: the log is closed")
