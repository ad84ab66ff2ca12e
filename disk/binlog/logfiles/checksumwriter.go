package logfiles

import (
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk/dio"
)

// adoptedBytes is how many bytes a record covers when its checksum is computed by reading the file. Damage is located
// with that precision.
const adoptedBytes = 64 << 10

// A checksumWriter appends the records of the active file. The zero value does nothing.
type checksumWriter struct {
	file     dio.File
	written  record // the bytes after the sealed ones
	sealed   record // empty once it is published
	mustSync bool   // `promised` is set, or will be when the sealed record is published

	// The state of publishSealed.
	size     int64
	unstored []byte // published records; empty unless a write has failed
	promised bool   // after a crash, the last record on disk may have record.synced set
	buffer   [recordSize]byte
}

// unstoredMax limits the bytes of records that wait for room on the disk. Further ranges get no checksum.
const unstoredMax = 1 << 20

func (w *checksumWriter) add(events []byte) {
	if w.file != nil {
		w.written.add(events)
	}
}

// publish stores a record for the added bytes.
func (w *checksumWriter) publish() error {
	w.seal()
	return w.publishSealed()
}

func (w *checksumWriter) seal() {
	w.sealed, w.written = w.written, record{start: w.written.end, end: w.written.end}
	w.mustSync = w.promised || w.sealed.synced
}

// publishSealed stores the sealed record. After an error, the next call tries again.
func (w *checksumWriter) publishSealed() error {
	r := w.sealed
	if w.sealed = (record{}); r.end == r.start {
		return w.store()
	}
	r.encode(&w.buffer)
	w.unstored = append(w.unstored[:min(len(w.unstored), unstoredMax/recordSize*recordSize)], w.buffer[:]...)
	err := w.store()
	if r.synced != w.promised {
		durable := err == nil && w.file.Sync() == nil
		w.promised = r.synced || !durable
	}
	return err
}

func (w *checksumWriter) store() (err error) {
	if len(w.unstored) > 0 {
		if _, err = w.file.WriteAt(w.unstored, w.size); err == nil {
			w.size, w.unstored = w.size+int64(len(w.unstored)), w.unstored[:0]
		}
	}
	return err
}

func (w *checksumWriter) discard() { w.written = record{start: w.written.start, end: w.written.start} }

// sync makes the stored records durable. A failure only leaves bytes without a checksum.
func (w *checksumWriter) sync() {
	if w.file != nil {
		w.file.Sync()
	}
}

// close makes the records of the published bytes durable. A failure only leaves bytes without a checksum.
func (w *checksumWriter) close() {
	if w.file != nil {
		w.store()
		w.file.Sync()
		w.file.Close()
	}
	*w = checksumWriter{}
}

// MarkIrreversible notes that the unpublished events have changes that crash recovery cannot undo.
func (s *Set) MarkIrreversible() { s.sums.written.irreversible = true }

// PromiseSyncs declares whether the caller syncs the unpublished events, and all later ones, before their commit.
// Recovery then knows that zeros in committed events are data. PromiseSyncs reports whether the unpublished events must
// be synced: an earlier promise holds until the record that withdraws it is durable.
func (s *Set) PromiseSyncs(always bool) (mustSync bool) {
	s.sums.written.synced = always
	return always || s.sums.mustSync
}

// createChecksums starts the checksums of a log file that is about to be created with some content.
func (s *Set) createChecksums(file string, content []byte) (w checksumWriter, err error) {
	if !s.options.Checksums {
		return w, nil
	}
	if err = s.remove(ChecksumPath(file)); err != nil {
		return w, err
	}
	if w.file, err = s.openPath(ChecksumPath(file), dio.New); err != nil {
		return checksumWriter{}, err
	}
	w.add(content)
	err = w.publish()
	return w, err
}

// EndChecksumsAt makes the checksums of a recovered file end at an offset. It must be called before the events after
// that offset are overwritten. Checksums that the crash has lost are computed from the file. The events before
// the offset `committed` are known to be committed.
func (s *Set) EndChecksumsAt(name string, offset, committed uint64) error {
	w, err := s.resumeChecksums(name, int64(offset), int64(committed), 0)
	w.close()
	return err
}

// resumeChecksums continues the checksums at an offset. The log is known to be durable before the offset `synced`.
func (s *Set) resumeChecksums(name string, end, committed, synced int64) (w checksumWriter, err error) {
	folder, name, err := s.locateIndexed(name)
	if err != nil || !s.options.Checksums {
		return w, err
	}
	v, err := OpenVerifier(folder, name)
	if err != nil {
		return w, err
	}
	defer v.Close()
	if v.dropAfter(end); v.failed != nil {
		return w, v.failed
	}
	if v.record(v.count - 1).synced {
		synced = max(synced, committed)
	}
	f, err := folder.Open(ChecksumPath(name), dio.Create)
	if err != nil {
		return w, err
	}
	rest := record{start: v.end, end: v.end}
	w = checksumWriter{file: f, size: int64(v.count) * recordSize, written: rest}
	if err = f.Truncate(w.size); err == nil {
		err = f.Sync()
	}
	v.in.Reset(io.NewSectionReader(v.log, v.end, end-v.end))
	for err == nil && w.written.end < end {
		next := w.written.end + adoptedBytes
		if w.written.end == 0 { // a short first record identifies the file even if the rest is damaged
			next = int64(FirstOffset + headerSize)
		}
		if err = w.written.readTo(min(next, end), v.in); err == nil && w.written.end > synced && v.sums != nil {
			w.written.hole, err = hasHole(v.log, max(w.written.start, synced), w.written.end)
		}
		if err == nil {
			w.publish() // a full disk must not prevent the server from starting
		}
	}
	if err != nil {
		return checksumWriter{}, errors.Join(err, f.Close())
	}
	return w, nil
}
