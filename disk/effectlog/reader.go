package effectlog

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Batch holds the records of one frame, or those that salvage recovered from it. They belong to the complete groups
// from First to Group. A group may span several batches.
type Batch struct {
	First   Group  // all earlier groups have been visited; groups without effects count too
	Group   Group  // the last group
	Records []byte // consecutive valid records, ready for Peek and record.ParseChecked
	Count   int
	File    string
	Offset  int64 // position of the frame in File
	TimeNS  int64 // the last group's time from Writer.SetTime; 0 if unknown
}

// ReadOptions configures Read.
type ReadOptions struct {
	// After is the last group to skip. A Batch that extends beyond it is visited in full. The log must begin at or
	// before the following group.
	After Group
	// Salvage, if set, is called for damage that would otherwise end Read. Read then continues with the valid records
	// after the damage, and also visits groups that are left incomplete.
	Salvage func(*DamageError)
	// Progress receives the number of bytes read so far and the total.
	Progress func(done, total int64)

	chunk int64 // for tests: replaces chunkBytes
}

// A Tail describes the end of the log.
type Tail struct {
	Group Group // the last complete group
	// Torn is the place where an interrupted write ends the last segment, or nil. The data after it is not part of the
	// log.
	Torn *DamageError

	segments []segment // oldest first
	serial   uint64    // serial number of the last segment
	end      int64     // end of the valid data in that segment
	ended    bool      // that segment has its end frame
	stored   Group     // the last complete group in the files, even if it was skipped; 0 if they have none
	blank    []string  // names of later segments that were only preallocated
}

// Read visits the log in a folder, group by group, without changing it. A Batch is valid until `visit` returns. Read
// reads ahead by 20 MiB, or by one frame if that is larger. Corruption is returned as a *DamageError. With Salvage,
// Read visits a group that damage has left incomplete, but not an incomplete group at the torn end of the log.
func Read(disk dio.FS, folder string, options ReadOptions, visit func(*Batch) error) (*Tail, error) {
	files, err := segmentFiles(disk, folder)
	if err != nil {
		return nil, err
	}
	r := newReader(disk, folder, files)
	if options.chunk > 0 {
		r.windows = newWindows(options.chunk - frameHead)
	}
	r.after, r.salvage = options.After, options.Salvage != nil
	r.tail.Group = options.After
	err = r.run(func(e *event) error {
		switch {
		case e.damage != nil:
			options.Salvage(e.damage)
		case e.batch.Count > 0:
			return visit(&e.batch)
		case options.Progress != nil && e.done > 0:
			options.Progress(e.done, r.total)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return r.tail, nil
}

// A file is a directory entry of a log segment.
type file struct {
	name   string
	serial uint64
	size   int64
}

// segmentFiles lists the segments in a folder, in order.
func segmentFiles(disk dio.FS, folder string) (files []file, err error) {
	infos, err := disk.List(folder)
	if err != nil {
		return nil, err
	}
	for _, info := range infos {
		if serial := parseName(info.Name()); serial > 0 && !info.IsDir() {
			files = append(files, file{info.Name(), serial, info.Size()})
		}
	}
	return files, nil
}

// An event is a message from the reader goroutine to the visitor's goroutine. Events arrive in order, and each has one
// field set.
type event struct {
	batch   Batch
	damage  *DamageError
	segment *Segment
	frame   *Frame
	window  *window // a window that can be reused
	done    int64   // bytes read so far
}

// eventsMax is the capacity of the event queue. The windows, not the events, bound the memory.
const eventsMax = 64

// A reader makes one pass over the segments on its own goroutine.
type reader struct {
	disk    dio.FS
	folder  string
	files   []file
	after   Group
	salvage bool
	inspect bool   // visit all frames, regardless of their groups
	only    string // read only this segment
	total   int64
	events  chan event
	quit    chan struct{} // closed when the visitor stops
	windows *windows

	tail *Tail
	last bool // the current segment is the last one in use
	done int64

	source  source
	name    string
	segment segment
	size    int64
	records int   // records read so far in this segment
	again   int64 // the last offset that was read a second time

	seen          Group // the last group that was complete (even if it was skipped) or is known to be deleted
	resync        bool  // the reader has skipped damage, so groups may be missing
	partial       Group // the group that is still incomplete, or 0
	partialOffset int64 // offset of its first frame
	group         []Batch
}

func newReader(disk dio.FS, folder string, files []file) *reader {
	r := &reader{disk: disk, folder: folder, files: files, tail: &Tail{}}
	largest := int64(0)
	for _, f := range files {
		r.total += f.size
		largest = max(largest, f.size)
	}
	r.windows = newWindows(largest)
	return r
}

var (
	// errStop ends a segment early. It does not indicate a failure.
	errStop = errors.New("stop")
	// errQuit means that the visitor has stopped.
	errQuit = errors.New("quit")
)

// run starts the reader goroutine, and calls `visit` for each event on the caller's goroutine.
func (r *reader) run(visit func(*event) error) (err error) {
	r.events, r.quit = make(chan event, eventsMax), make(chan struct{})
	var readErr error
	go func() {
		defer close(r.events)
		readErr = r.read()
	}()
	defer func() {
		close(r.quit)
		for range r.events { // drain until the reader goroutine has exited
		}
		if err == nil {
			err = readErr
		}
	}()
	for e := range r.events {
		if err := visit(&e); err != nil {
			return err
		}
		if e.window != nil {
			r.windows.free <- e.window
		}
	}
	return nil
}

// emit sends an event to the visitor.
func (r *reader) emit(e event) error {
	select {
	case r.events <- e:
		return nil
	case <-r.quit:
		return errQuit
	}
}

func (r *reader) read() error {
	begun, dirt, err := r.begun()
	if err != nil {
		return err
	}
	for _, f := range r.files[begun:] { // before the first event, because the visitor's goroutine reads `total`
		r.total -= f.size
	}
	for i, f := range r.files[:begun] {
		r.last = i == begun-1 || i == begun-2 && dirt != nil
		if i == begun-1 && i > 0 && dirt != nil && !r.tail.ended && r.only == "" { // the segment was only preallocated
			if err := r.reportDamage(dirt); err != nil {
				return err
			}
			begun--
			break
		}
		if err := r.readSegment(f); err != nil {
			return err
		}
	}
	for _, f := range r.files[begun:] {
		if err := r.emitBlank(f); err != nil {
			return err
		}
		r.tail.blank = append(r.tail.blank, path.Join(r.folder, f.name))
		if begun == 0 && r.tail.serial == 0 {
			r.tail.serial, r.tail.ended = f.serial-1, true
		}
	}
	if r.partial > 0 && r.tail.Torn == nil {
		r.tail.Torn = r.at(r.partialOffset, -1, fmt.Errorf("%w: group %d is incomplete", ErrGap, r.partial))
	}
	return r.emit(event{done: r.total})
}

// begun returns how many segments belong to the log; a preallocated one may follow them. If the last segment has
// nonzero data but no valid frame, the result `dirt` locates that data. Such a segment is either torn at its first
// write or damaged.
func (r *reader) begun() (n int, dirt *DamageError, err error) {
	for n = len(r.files); n > 0; n-- {
		blank, dirt, err := r.blank(r.files[n-1])
		if err != nil || !blank {
			return n, dirt, err
		}
	}
	return n, nil, nil
}

// blank reports whether a segment has only zeros after its header. If it has nonzero data but no valid frame, the
// result `dirt` locates that data.
func (r *reader) blank(f file) (blank bool, dirt *DamageError, err error) {
	name := path.Join(r.folder, f.name)
	opened, err := r.disk.Open(name, dio.Direct|dio.ReadOnly)
	if r.inspect && errors.Is(err, fs.ErrNotExist) {
		return true, nil, nil
	}
	if err != nil {
		return false, nil, err
	}
	defer opened.Close()
	b := dio.Aligned(int(min(chunkBytes, padded(f.size))))
	var head segment
	for offset := int64(0); offset < f.size; offset += int64(len(b)) {
		n, err := opened.ReadAt(b, offset)
		if err != nil && err != io.EOF {
			return false, nil, nil // readSegment reports the error
		}
		clear(b[n:])
		for at := int64(0); at < int64(n); at += dio.BlockSize {
			block := b[at : at+dio.BlockSize]
			if offset+at == 0 {
				if head, err = parseSegment(block); errors.Is(err, ErrVersion) {
					return false, nil, &DamageError{name, 0, -1, err}
				}
				continue
			}
			if bytes.Equal(block, zeros[:]) {
				continue
			}
			if dirt == nil {
				dirt = &DamageError{name, offset + at, -1, ErrFrame}
			}
			if _, err := parseFrame(block, head.identity); err == nil || head.serial == 0 {
				return false, nil, nil
			}
		}
	}
	return dirt == nil, dirt, nil
}

func (r *reader) readSegment(f file) error {
	if r.only != "" && r.only != f.name {
		return nil
	}
	name := path.Join(r.folder, f.name)
	opened, err := r.disk.Open(name, dio.Direct|dio.ReadOnly)
	if r.inspect && errors.Is(err, fs.ErrNotExist) { // deleted since the folder was listed
		r.tail.serial, r.resync = f.serial, true
		return nil
	}
	if err != nil {
		return err
	}
	defer opened.Close()
	r.name, r.records, r.again = name, 0, 0
	before := r.done
	if r.size, err = opened.Size(); err != nil {
		return err
	}
	r.source = source{file: opened, size: r.size, windows: r.windows, quit: r.quit, broken: r.unreadable,
		release: func(w *window) { r.emit(event{window: w, done: before + r.source.from}) }}
	defer r.source.close()
	if err := r.readHead(f.serial); err == errStop {
		return nil
	} else if err != nil {
		return err
	}
	offset := int64(dio.BlockSize)
	for offset < r.size && err == nil {
		offset, err = r.readFrame(offset)
	}
	r.done += r.size
	switch {
	case (err == nil || err == errStop) && r.last && !r.tail.ended && r.size < r.segment.least:
		cut := fmt.Errorf("%w: the file has no end marker and has shrunk from %d to %d bytes", ErrGap, r.segment.least, r.size)
		if torn := r.tail.Torn; torn != nil {
			return r.damage(torn.Offset, torn.Record, fmt.Errorf("%w; %w", torn.Err, cut))
		}
		return r.damage(r.size, -1, cut)
	case err == errStop:
		return nil
	case err == nil && !r.last && !r.resync: // with resync, the damaged end has been reported already
		return r.damage(offset, -1, fmt.Errorf("%w: the segment has no end marker", ErrGap))
	}
	return err
}

// readHead reads the segment's first block.
func (r *reader) readHead(serial uint64) error {
	index := len(r.tail.segments)
	block, err := r.source.bytes(0, dio.BlockSize)
	if err != nil {
		return err
	}
	s, err := parseSegment(block)
	if err == nil && s.serial != serial && serial != 0 {
		err = ErrSegment
	}
	switch {
	case errors.Is(err, ErrVersion):
		return r.at(0, -1, err)
	case err != nil:
		first, readErr := r.firstFrame()
		if readErr != nil {
			return readErr
		}
		// When salvaging, trust the first frame instead.
		s = segment{serial: serial, identity: first.segment, first: first.first}
	case index > 0 && serial != r.tail.serial+1 || index == 0 && s.first > r.after+1 && !r.inspect:
		err = ErrGap
	}
	if err != nil {
		if err := r.damage(0, -1, err); err != nil {
			return err
		}
		r.resync = true
	}
	r.segment = s
	if index == 0 {
		r.seen = max(s.first, 1) - 1
	}
	s.bytes = r.size
	r.tail.segments = append(r.tail.segments, s)
	r.tail.serial, r.tail.end, r.tail.ended = serial, dio.BlockSize, false
	return r.emitSegment(&s)
}

// firstFrame returns the first valid frame of a segment whose header is damaged.
func (r *reader) firstFrame() (frame, error) {
	for offset := int64(dio.BlockSize); offset < r.size; offset += dio.BlockSize {
		block, err := r.source.bytes(offset, dio.BlockSize)
		if err != nil {
			return frame{}, err
		}
		if f, err := parseHead(block); err == nil {
			return f, nil
		}
	}
	return frame{}, nil
}

// A part is a run of consecutive valid records in a frame.
type part struct {
	records []byte
	count   int
	offset  int64 // in the file
	number  int   // the record number, within the segment, at which the part starts
}

// readFrame reads the frame at offset, and returns the offset of the next one.
func (r *reader) readFrame(offset int64) (next int64, err error) {
	block, err := r.source.bytes(offset, dio.BlockSize)
	if err != nil {
		return offset, err
	}
	f, err := parseFrame(block, r.segment.identity)
	next = offset + padded(int64(f.size))
	if err == nil && next > r.size {
		err = ErrFrame
	}
	if err != nil {
		again, err := r.broken(offset, r.at(offset, -1, err))
		if again || err != nil {
			return offset, err
		}
		return r.skip(offset)
	}
	var parts []part
	for twice := false; ; twice = true {
		all, err := r.source.bytes(offset, int(next-offset))
		if err != nil {
			return offset, err
		}
		var damages []*DamageError
		if parts, damages = r.check(all, &f, offset); twice || len(damages) == 0 {
			return next, r.take(parts, &f, offset, next)
		}
		// r.broken moves the window past this frame, so the loop must read the frame again.
		if again, err := r.broken(offset, damages...); again || err != nil {
			return offset, err
		}
	}
}

// check returns the valid records of a frame, and the damage among or after them. It skips a damaged record if a valid
// record follows at the offset implied by the damaged record's length. Otherwise the remaining records cannot be
// located.
func (r *reader) check(all []byte, f *frame, offset int64) (parts []part, damages []*DamageError) {
	all = all[:len(all):len(all)]
	end := frameHead + int(f.size)
	p := part{offset: offset + frameHead, number: r.records}
	at := frameHead
	for i := range int(f.records) {
		n, err := record.Check(all[at:end])
		if err == nil {
			at += n
			p.count++
			continue
		}
		damages = append(damages, r.at(offset+int64(at), r.records+i, err))
		p.records = all[p.offset-offset : at]
		parts = append(parts, p)
		n = damagedLength(all[at:end], i == int(f.records)-1)
		if n == 0 || !r.salvage || errors.Is(err, ErrVersion) {
			return parts, damages
		}
		at += n
		p = part{offset: offset + int64(at), number: r.records + i + 1}
	}
	p.records = all[p.offset-offset : at]
	parts = append(parts, p)
	if at < end {
		damages = append(damages, r.at(offset+int64(at), r.records+int(f.records), record.ErrDamaged))
	} else if !bytes.Equal(all[end:], zeros[:len(all)-end]) {
		damages = append(damages, r.at(offset+int64(end), -1, ErrFrame))
	}
	return parts, damages
}

// damagedLength returns the length of a damaged record, or 0 if the length is implausible. It is plausible if a valid
// record follows or, for the last record, if nothing follows.
func damagedLength(records []byte, last bool) (n int) {
	if len(records) < record.Head {
		return 0
	}
	_, _, n = record.Peek(records)
	if n < record.Head || n > len(records) || last != (n == len(records)) {
		return 0
	}
	if _, err := record.Check(records[n:]); err != nil && !last {
		return 0
	}
	return n
}

// take accepts a frame. When the frame completes a group, r.take visits all the group's frames.
func (r *reader) take(parts []part, f *frame, offset, next int64) error {
	if err := r.emitFrame(parts, f, offset, next); err != nil {
		return err
	}
	r.records += int(f.records)
	switch {
	case f.flags&frameEnd != 0:
		return r.takeEnd(offset, next)
	case f.flags&frameNote != 0:
		return nil
	}
	if err := r.follows(f, offset); err != nil {
		return err
	}
	if r.partial == 0 {
		r.partial, r.partialOffset = f.group, offset
	}
	last := f.flags&frameLast != 0
	for _, p := range parts {
		if p.count == 0 || f.group <= r.after || r.inspect {
			continue
		}
		if !last {
			p.records = bytes.Clone(p.records) // the window will be reused
		}
		r.group = append(r.group, Batch{f.first, f.group, p.records, p.count, r.name, offset, f.timeNS})
	}
	if !last {
		return nil
	}
	r.partial, r.seen, r.tail.end = 0, max(r.seen, f.group), next
	r.tail.Group, r.tail.stored = max(r.tail.Group, f.group), f.group
	return r.visitGroup()
}

// follows checks that the frame continues the sequence of groups. If not, it reports a gap and drops the incomplete
// group.
func (r *reader) follows(f *frame, offset int64) error {
	s := &r.tail.segments[len(r.tail.segments)-1]
	if r.tail.end == dio.BlockSize && r.partial == 0 {
		s.first = f.first
	}
	before := max(r.seen, r.after)
	if r.inspect {
		before = r.seen
	}
	late := f.first > before+1 && !r.resync && r.partial == 0
	if r.inspect && len(r.tail.segments) == 1 && r.tail.end == dio.BlockSize {
		late = false // the earlier segments may have been deleted
	}
	r.resync = false
	if !late && f.group > r.seen && (r.partial == 0 || f.group == r.partial) {
		return nil
	}
	err := r.damage(offset, -1, fmt.Errorf("%w: groups %d to %d follow group %d", ErrGap, f.first, f.group, max(before, r.partial)))
	if err != nil {
		return err
	}
	return r.dropGroup()
}

// takeEnd handles the end frame of a segment. Only zeros may follow it: the unused rest of a full segment, or space
// that an interrupted writer did not truncate.
func (r *reader) takeEnd(offset, next int64) error {
	if r.partial > 0 {
		err := r.damage(offset, -1, fmt.Errorf("%w: group %d is incomplete", ErrGap, r.partial))
		if err = cmp.Or(err, r.dropGroup()); err != nil {
			return err
		}
	}
	r.tail.ended, r.tail.end = true, next
	end, err := r.zero(next)
	if err == nil && end < r.size {
		err = r.damage(end, -1, ErrFrame)
	}
	return cmp.Or(err, errStop)
}

// visitGroup visits the frames of the group that has just been completed.
func (r *reader) visitGroup() (err error) {
	for i := range r.group {
		if err == nil {
			err = r.emit(event{batch: r.group[i]})
		}
	}
	r.group = r.group[:0]
	return err
}

// dropGroup discards the frames of an incomplete group. When salvaging, it visits them instead.
func (r *reader) dropGroup() error {
	r.partial = 0
	if r.salvage {
		return r.visitGroup()
	}
	r.group = r.group[:0]
	return nil
}

// broken handles a place that has no valid frame. If an interrupted write explains the missing frame, the log ends
// there. Otherwise the place counts as damage, which salvage skips. In the last segment, this method first asks for the
// place to be read again, because the log may be in use and the first read may have come too early.
func (r *reader) broken(offset int64, damages ...*DamageError) (again bool, err error) {
	for _, damage := range damages {
		if errors.Is(damage, ErrVersion) {
			return false, damage
		}
	}
	if r.last {
		later, end, err := r.rest(offset)
		switch {
		case err != nil:
			return false, err
		case !later:
			if end < r.size {
				r.tail.Torn = damages[0]
			}
			return false, errStop
		case r.again < offset:
			r.again = offset
			r.source.seek(offset)
			return true, nil
		}
	}
	for _, damage := range damages {
		if err := r.damage(damage.Offset, damage.Record, damage.Err); err != nil {
			return false, err
		}
	}
	return false, nil
}

// skip returns the offset of the next valid frame header.
func (r *reader) skip(offset int64) (next int64, err error) {
	if err := r.dropGroup(); err != nil {
		return offset, err
	}
	r.resync = true
	for next = offset + dio.BlockSize; next < r.size; next += dio.BlockSize {
		block, err := r.source.bytes(next, dio.BlockSize)
		if err != nil {
			return next, err
		}
		if _, err := parseFrame(block, r.segment.identity); err == nil {
			return next, nil
		}
	}
	return next, nil
}

// rest scans the segment starting at `offset`. The result `later` reports whether some frame records a durable group
// beyond those read so far. Such a frame proves that the preceding data is damaged and not torn. If there is no such
// frame, `end` is the offset of the first nonzero block, or the file size.
func (r *reader) rest(offset int64) (later bool, end int64, err error) {
	end = r.size
	for at := offset; at < r.size; at += dio.BlockSize {
		block, err := r.source.bytes(at, dio.BlockSize)
		if err != nil {
			return false, 0, err
		}
		if bytes.Equal(block, zeros[:]) {
			continue
		}
		end = min(end, at)
		if f, err := parseFrame(block, r.segment.identity); err == nil && at > offset && f.durable > r.seen {
			return true, 0, nil
		}
	}
	return false, end, nil
}

// zeros is the content of a preallocated block.
var zeros [dio.BlockSize]byte

// zero returns the offset of the first nonzero block at or after offset, or the file size.
func (r *reader) zero(offset int64) (end int64, err error) {
	for ; offset < r.size; offset += dio.BlockSize {
		block, err := r.source.bytes(offset, dio.BlockSize)
		if err != nil || !bytes.Equal(block, zeros[:]) {
			return offset, err
		}
	}
	return r.size, nil
}

func (r *reader) at(offset int64, number int, err error) *DamageError {
	return &DamageError{r.name, offset, number, err}
}

// damage returns a *DamageError. When salvaging, it reports the damage and returns nil instead.
func (r *reader) damage(offset int64, number int, err error) error {
	return r.reportDamage(r.at(offset, number, err))
}

func (r *reader) reportDamage(damage *DamageError) error {
	if !r.salvage {
		return damage
	}
	return r.emit(event{damage: damage})
}

// unreadable treats a read error from the disk as damage.
func (r *reader) unreadable(offset int64, err error) error { return r.damage(offset, -1, err) }
