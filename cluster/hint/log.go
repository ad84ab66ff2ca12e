package hint

import (
	"errors"
	"io/fs"
	"iter"
	"path"
	"strconv"
	"sync"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	batchBytes   = 64 << 10 // records are stored and returned in batches of this size; a longer record gets a larger batch
	spillBytes   = 4 << 20  // the records in memory spill to disk when their total size exceeds this
	segmentBytes = 16 << 20 // size of a file
	readAheadMax = 8        // counted in batches
)

// ErrFull means that a Log exceeded its size limit and dropped all records.
var ErrFull = errors.New("hint: the changes exceed the size limit")

// A batch holds complete records.
type batch struct {
	bytes   []byte
	records int
}

// A Log holds the hints for one absent node.
type Log struct {
	disk     dio.FS
	folder   string
	maxBytes int64
	wake     func()
	work     chan struct{}
	ended    chan struct{}

	mu      sync.Mutex // guards the following fields
	tail    []batch    // the newest records
	memory  int        // size of Log.tail
	ready   []batch    // the oldest records
	stored  int64      // bytes between Log.ready and Log.tail: on disk, or being written
	bytes   int64      // size of all records
	reading bool
	closed  bool
	err     error

	// Owned by run.
	writer  *effectlog.Writer
	group   record.Group
	written int // the volume that Log.writer appends to
	oldest  int // the oldest volume with records
	next    func() (batch, error, bool)
	stop    func()
}

// Open creates an empty Log in its own directory on the given file system. The callback `wake` is called when Next may
// have more records.
func Open(disk dio.FS, folder string, most int64, wake func()) (*Log, error) {
	if err := errors.Join(Remove(disk, folder), disk.MakeFolder(folder)); err != nil {
		return nil, err
	}
	l := &Log{disk: disk, folder: folder, maxBytes: most, wake: wake, work: make(chan struct{}, 1), ended: make(chan struct{}), oldest: 1}
	go l.run()
	return l, nil
}

// Remove removes a directory and its contents. A missing directory is not an error.
func Remove(disk dio.FS, folder string) error {
	list, err := disk.List(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, f := range list {
		name := path.Join(folder, f.Name())
		if f.IsDir() {
			err = errors.Join(err, Remove(disk, name))
		} else {
			err = errors.Join(err, disk.Remove(name))
		}
	}
	return errors.Join(err, disk.Remove(folder))
}

// Add appends a record.
func (l *Log) Add(r []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return
	}
	if l.bytes+int64(len(r)) > l.maxBytes {
		l.fail(ErrFull)
		return
	}
	n := len(l.tail)
	if n == 0 || len(l.tail[n-1].bytes)+len(r) > batchBytes {
		l.tail, n = append(l.tail, batch{}), n+1
	}
	last := &l.tail[n-1]
	last.bytes, last.records = append(last.bytes, r...), last.records+1
	l.memory += len(r)
	l.bytes += int64(len(r))
	if l.memory >= spillBytes {
		l.signal()
	}
}

// fail drops all records. mu is held.
func (l *Log) fail(err error) {
	l.err = err
	l.tail, l.ready, l.memory, l.stored, l.bytes = nil, nil, 0, 0, 0
	l.signal()
	l.wake()
}

func (l *Log) signal() {
	select {
	case l.work <- struct{}{}:
	default:
	}
}

// Next removes and returns the oldest records. The result `drained` reports that the log is empty. If Next returns no
// records and `drained` is false, records are still being read from disk.
func (l *Log) Next() (records []byte, drained bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := &l.ready
	switch {
	case len(l.ready) > 0:
	case l.stored > 0:
		l.reading = true
		l.signal()
		return nil, false
	case len(l.tail) > 0:
		from = &l.tail
		l.memory -= len(l.tail[0].bytes)
	default:
		return nil, true
	}
	b := (*from)[0]
	(*from)[0] = batch{}
	*from = (*from)[1:]
	l.bytes -= int64(len(b.bytes))
	l.signal()
	return b.bytes, false
}

// PutBack returns undelivered records to the front of the log. The records must be complete, and `count` is their
// number.
func (l *Log) PutBack(records []byte, count int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil && count > 0 {
		l.ready = append([]batch{{records, count}}, l.ready...)
		l.bytes += int64(len(records))
	}
}

// Bytes returns the size of the stored records.
func (l *Log) Bytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes
}

// Err returns why the log dropped its records, or nil if it is complete.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Close removes the log in the background.
func (l *Log) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.signal()
}

// Ended returns a channel that is closed when Close has finished.
func (l *Log) Ended() <-chan struct{} { return l.ended }

// run spills records to disk and reads them back.
func (l *Log) run() {
	defer close(l.ended)
	for range l.work {
		for l.spill() || l.fetch() {
		}
		l.mu.Lock()
		closed, failed := l.closed, l.err != nil
		l.mu.Unlock()
		if failed || closed {
			l.removeFiles()
		}
		if closed {
			return
		}
	}
}

// removeFiles removes the log from disk. After a write error this may fail too; the next start tries again.
func (l *Log) removeFiles() {
	if l.stop != nil {
		l.stop()
	}
	if l.writer != nil {
		_ = l.writer.Close()
	}
	l.writer, l.next, l.stop = nil, nil, nil
	_ = Remove(l.disk, l.folder)
}

// spill moves the in-memory records to disk if there are enough of them, and reports whether it did.
func (l *Log) spill() bool {
	l.mu.Lock()
	list := l.tail
	if l.memory < spillBytes || l.closed || l.err != nil {
		l.mu.Unlock()
		return false
	}
	l.stored += int64(l.memory)
	l.tail, l.memory = nil, 0
	l.mu.Unlock()
	if err := l.write(list); err != nil {
		l.mu.Lock()
		l.fail(err)
		l.mu.Unlock()
	}
	return true
}

func (l *Log) write(list []batch) (err error) {
	if l.writer == nil {
		l.written++
		name := l.volume(l.written)
		if err = l.disk.MakeFolder(name); err == nil {
			l.writer, err = effectlog.NewWriter(l.disk, name, &effectlog.Tail{}, effectlog.Options{SegmentBytes: segmentBytes})
		}
		if err != nil {
			return err
		}
		l.group = 0
	}
	chunks := make([]record.Chunk, 0, len(list))
	for _, b := range list {
		chunks = append(chunks, record.Chunk{Pieces: [][]byte{b.bytes}, Records: b.records})
	}
	l.group++
	return l.writer.Write(l.group, chunks)
}

func (l *Log) volume(n int) string { return path.Join(l.folder, strconv.Itoa(n)) }

// fetch reads a batch ahead if one is needed, and reports whether it made progress.
func (l *Log) fetch() bool {
	l.mu.Lock()
	wanted := l.reading && l.stored > 0 && len(l.ready) < readAheadMax && !l.closed && l.err == nil
	l.mu.Unlock()
	if !wanted {
		return false
	}
	b, err := l.read()
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case err != nil:
		l.fail(err)
	case l.err == nil && b.records > 0:
		l.ready = append(l.ready, b)
		l.stored -= int64(len(b.bytes))
		l.wake()
	}
	return true
}

// read returns the next batch of the oldest volume. At the volume's end, it removes the volume and returns an empty
// batch.
func (l *Log) read() (b batch, err error) {
	if l.next == nil {
		if l.oldest == l.written { // further records go to the next volume
			err := l.writer.Close()
			if l.writer = nil; err != nil {
				return b, err
			}
		}
		l.next, l.stop = iter.Pull2(l.batches(l.volume(l.oldest)))
	}
	b, err, ok := l.next()
	if !ok {
		l.stop()
		l.next, l.stop = nil, nil
		err = Remove(l.disk, l.volume(l.oldest))
		l.oldest++
	}
	return b, err
}

// batches reads the batches of a volume.
func (l *Log) batches(volume string) iter.Seq2[batch, error] {
	return func(yield func(batch, error) bool) {
		_, err := effectlog.Read(l.disk, volume, effectlog.ReadOptions{}, func(b *effectlog.Batch) error {
			if !yield(batch{append([]byte(nil), b.Records...), b.Count}, nil) {
				return errStopped
			}
			return nil
		})
		if err != nil && !errors.Is(err, errStopped) {
			yield(batch{}, err)
		}
	}
}

var errStopped = errors.New("hint: the reader has stopped")
