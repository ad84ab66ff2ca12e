package rdb

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/slab/object"
)

// ErrBacklog means that the old values of changed keys have outgrown the memory for them.
var ErrBacklog = errors.New("rdb: keys change faster than the dump is written, and there is no memory for their old values")

const (
	// walkBuckets is the number of hash buckets per step. Together they hold about 100 keys.
	walkBuckets = 16
	// The old values that writers hand over may use 1/backlogShare of the memory that is available to requests. Concurrent
	// dumps divide that share equally.
	backlogShare = 3
)

// A Pass writes a point-in-time dump step by step, while the keys change. It must be finished or closed.
type Pass struct {
	w        *Writer
	snapshot *object.Snapshot
	beganMS  int64
	changes  int64 // the keyspace's change count at that point in time
	backlog  backlog

	// The strings of one bucket are copied under its lock, and compressed after the lock is released. Compression takes
	// most of a dump's time, and a thread that is preempted while it holds a shard lock stalls the event loops.
	copied      []copiedString
	copiedBytes []byte
}

// A copiedString is a string key whose name and value are stored, in that order, in Pass.copiedBytes.
type copiedString struct {
	db                    uint16
	expiresAtMS           int64
	nameBytes, valueBytes int
}

// backlog holds the encoded keys from the time writers hand them over until the next step.
type backlog struct {
	mu       sync.Mutex
	w        Writer
	full     [][]byte // buffers that w has filled
	bytes    atomic.Int64
	largest  atomic.Int64 // size of the largest key; exempt from the limit, since the scan needs that much too
	bytesMax int64        // 0 if no limit is known
}

// Begin starts a dump of the current state. If `locked` is true, the caller has locked all keys, and may unlock them
// before the first step. An event loop must lock them itself, so that it can answer its clients while a script holds a
// key.
func (k *Keyspace) Begin(out io.Writer, locked bool) (p *Pass) {
	if !locked {
		k.Store.WithAllLocked(func() { p = k.Begin(out, true) })
		return p
	}
	p = &Pass{w: NewWriter(out), beganMS: time.Now().UnixMilli(), changes: k.Changes()}
	p.w.Plain = k.Plain()
	if k.Valkey != nil && k.Valkey() {
		p.w.UseValkeyFormat()
	}
	p.w.StandardFields(p.beganMS/1000, k.UsedBytes())
	if k.Functions != nil {
		for _, code := range k.Functions() {
			p.w.Function(code)
		}
	}
	b := &p.backlog
	b.w.Plain, b.w.Valkey, b.w.db, b.bytesMax = p.w.Plain, p.w.Valkey, -1, memlimit.Available()/backlogShare
	p.snapshot = object.BeginSnapshot(k.Store, k.Objects, p.beganMS, p.handOver, p.checkBacklog)
	return p
}

func (p *Pass) handOver(v *object.View) {
	b := &p.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.w.err != nil {
		return
	}
	before := len(b.w.buf)
	b.w.Add(v)
	size := int64(len(b.w.buf) - before)
	b.largest.Store(max(size, b.largest.Load()))
	if b.bytes.Add(size); b.w.Full() {
		b.endChunk()
	}
}

// checkBacklog fails the dump, and returns false, if the backlog takes too much memory. Writers make this check,
// because the dump's reader may have stopped.
func (p *Pass) checkBacklog() bool {
	b := &p.backlog
	if used := b.bytes.Load() - b.largest.Load() + p.snapshot.MemoryBytes(); b.bytesMax == 0 || used*p.snapshot.Running() <= b.bytesMax {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.w.err, b.w.buf, b.full = ErrBacklog, nil, nil
	return false
}

// endChunk ends a series of keys. Each series selects its database again.
func (b *backlog) endChunk() { b.full, b.w.buf, b.w.db = append(b.full, b.w.buf), nil, -1 }

// takeBacklog moves one series of handed-over keys into the dump, and reports whether more are waiting. A full series
// is written without a copy, and without holding the lock that writers wait for.
func (p *Pass) takeBacklog() (more bool, err error) {
	b, w := &p.backlog, p.w
	var full []byte
	b.mu.Lock()
	w.Keys, b.w.Keys = w.Keys+b.w.Keys, 0
	if len(b.full) > 0 {
		full, b.full[0], b.full = b.full[0], nil, b.full[1:]
	} else if len(b.w.buf) > 0 {
		b.bytes.Add(-int64(len(b.w.buf)))
		w.buf, w.db, b.w.buf, b.w.db = append(w.buf, b.w.buf...), -1, b.w.buf[:0], -1
	}
	more, err = b.bytes.Add(-int64(len(full))) > 0, b.w.err
	b.mu.Unlock()
	if full != nil && err == nil {
		err = w.Flush()
		w.buf, w.db = full, -1
	}
	return more, err
}

// Progress is the result of a step.
type Progress uint8

const (
	Going  Progress = iota
	Behind          // writers have handed over more than the step took, or have changed many keys
	Busy            // a key is locked, and nothing could be done
	Done
)

// FlashReads returns how many values the steps have read from flash.
func (p *Pass) FlashReads() int { return p.w.flashReads }

// Step adds about 100 keys, or fewer if it has to wait for flash, and flushes when the buffer is full. `locked` means
// that the caller has locked all keys.
func (p *Pass) Step(locked bool) (Progress, error) {
	w, scanned := p.w, p.snapshot.Done()
	more, err := p.takeBacklog()
	progress := Going
	switch {
	case err != nil:
		return Done, err
	case scanned && !more:
		return Done, w.Close()
	case more, p.backlog.bytesMax > 0 && p.snapshot.MemoryBytes() > p.backlog.bytesMax/4:
		progress = Behind
	}
	for i, reads := 0, w.flashReads; i < walkBuckets && w.flashReads == reads && !w.Full() && !p.snapshot.Done(); i++ {
		if p.snapshot.Next(locked, p.scan) {
			if i == 0 && !more {
				progress = Busy
			}
			break
		}
		p.addCopied()
	}
	if w.Full() || w.err != nil {
		err = w.Flush()
	}
	return progress, err
}

// scan adds a key that the scan has reached, or copies it for addCopied.
func (p *Pass) scan(v *object.View) {
	if v.Type != object.TypeString || !v.HasString() || v.Len() > rawKept { // a bucket of large values would need much memory
		p.w.Add(v)
		return
	}
	p.copied = append(p.copied, copiedString{v.DB, v.ExpiresAtMS, len(v.Name), v.Len()})
	p.copiedBytes = v.AppendString(append(p.copiedBytes, v.Name...))
}

func (p *Pass) addCopied() {
	w, b := p.w, p.copiedBytes
	for _, c := range p.copied {
		w.beginKey(c.db, c.expiresAtMS, kindString, b[:c.nameBytes])
		w.buf = w.appendString(w.buf, b[c.nameBytes:][:c.valueBytes])
		b = b[c.nameBytes+c.valueBytes:]
	}
	if p.copied, p.copiedBytes = p.copied[:0], p.copiedBytes[:0]; cap(p.copiedBytes) > rawKept {
		p.copiedBytes, w.text = nil, nil
	}
}

// Close abandons an unfinished dump.
func (p *Pass) Close() { p.snapshot.Close() }

// errStopped means that the server is shutting down.
var errStopped = errors.New("rdb: stopped")

// Finish writes the rest of the dump. The callback `between` is called after each step, and ends the dump by returning
// false.
func (p *Pass) Finish(locked bool, between func(keys int64, progress Progress) bool) error {
	defer p.Close()
	for {
		progress, err := p.Step(locked)
		goOn := between(p.w.Keys, progress)
		switch {
		case progress == Done || err != nil:
			return err
		case !goOn:
			return errStopped
		}
	}
}
