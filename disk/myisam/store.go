package myisam

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// A store is a writable table, shared by all sessions that have it open. Writers hold mu, and a cursor holds it for
// reading while it moves.
type store struct {
	engine *Engine
	path   string
	users  int // under the engine's lock

	mu          sync.RWMutex
	header      *Header
	data, index dio.File
	guard       *guard  // nil: the table has no checksums
	trees       []*tree // one per key; nil: the key is disabled
	changes     uint64  // a change counter; when it grows, cursors seek their key again
	synced      uint64  // the value of `changes` at the last Engine.Sync
	rewrites    uint64  // counts overwrites in the data file; when it grows, cursors reread their buffers
	freedEnd    int64   // the end of the last block in the file that was freed since sortFreeList
	wasSorted   bool    // sortFreeList has run
	dirty       bool    // the header has unwritten changes
	marked      bool    // the file is marked as open
	closed      bool
	obsolete    bool    // see disk.Discardable
	lacksRoom   bool    // key pages are only in memory, because the disk is full; changes are refused until they are written
	appendsFrom *extent // the file's extent before the running concurrent insert; nil if there is none
	awaitsUndo  bool    // a catalog's update has failed; the files stay as they are, so that recovery accepts its undo record
	failed      error   // the error of a partly applied change
	packed      []byte  // buffer for a packed row
	state       []byte  // buffer for the state
	keys        [][]byte
	watchers    []watcher
	unwritten   map[int64]freePage // the freed key pages for which the disk had no space, by offset
	paging      sync.Mutex         // guards the trees' cached pages
}

// opened returns a new reference to a table's store, or nil if the table is not open for writing.
func (e *Engine) opened(path string) *store {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.stores[path]
	if s != nil {
		s.users++
	}
	return s
}

// canChange reports whether the table's rows can be changed. FULLTEXT and SPATIAL keys are not maintained: a change
// disables them, like ALTER TABLE … DISABLE KEYS, and ENABLE KEYS rebuilds them.
func (h *Header) canChange() bool { return h.Options&(optionCompress|optionReadOnly) == 0 }

// acquire opens a table's store, or adds a reference to it.
func (e *Engine) acquire(path string, h *Header, saved *sumFile) (*store, error) {
	if s := e.opened(path); s != nil {
		return s, nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	s := &store{engine: e, path: path, header: h, users: 1}
	var err error
	if s.data, err = e.disk.Open(path+".MYD", 0); err != nil {
		return nil, err
	}
	if s.index, err = e.disk.Open(path+".MYI", 0); err != nil {
		return nil, errors.Join(err, s.data.Close())
	}
	if err = s.checkDataSize(); err == nil {
		err = s.attachGuard(saved)
	}
	if err != nil {
		return nil, errors.Join(err, s.data.Close(), s.index.Close())
	}
	for i := range h.Keys {
		var x *tree
		if h.Keys[i].Flags&(disk.IndexFulltext|disk.IndexSpatial) == 0 && h.State.KeyMap>>i&1 != 0 && !h.overfilled {
			x = newTree(s, i)
		}
		s.trees = append(s.trees, x)
	}
	e.stores[path] = s
	return s, nil
}

// checkDataSize refuses a data file that has lost rows, or has rows that the next insert would overwrite.
func (s *store) checkDataSize() error {
	size, err := s.data.Size()
	if want := s.header.State.DataBytes; err == nil && size != want {
		return &PlaceError{s.path + ".MYD", unknownOffset, sizeError{size, want}}
	}
	return err
}

// Close closes all writable tables that are still open.
func (e *Engine) Close() (err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range e.stores {
		err = errors.Join(err, s.close())
	}
	clear(e.stores)
	return err
}

// Sync makes the changes of all open tables durable. It also saves their checksums without a sync, as closing
// a table does.
func (e *Engine) Sync() error { return e.SyncFolder("") }

// SyncFolder is Sync for the tables whose paths begin with `prefix`.
func (e *Engine) SyncFolder(prefix string) (err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range e.stores {
		s.mu.Lock()
		if s.synced != s.changes && strings.HasPrefix(s.path, prefix) {
			failed := s.checkpoint()
			if err = errors.Join(err, failed); failed == nil {
				s.synced = s.changes
			}
		}
		s.mu.Unlock()
	}
	return err
}

// release drops a reference. Dropping the last one closes the files and marks them as closed.
func (s *store) release() error {
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	if s.users--; s.users > 0 || s.closed {
		return nil
	}
	delete(s.engine.stores, s.path)
	return s.close()
}

func (s *store) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed = true; s.obsolete {
		return errors.Join(s.flush(), s.data.Close(), s.index.Close())
	}
	return errors.Join(s.checkpoint(), s.data.Close(), s.index.Close())
}

// checkpoint syncs the files of a changed table, and marks them as closed until the next change.
func (s *store) checkpoint() error {
	if err := s.flush(); err != nil || !s.marked {
		return err
	}
	if err := errors.Join(s.data.Sync(), s.index.Sync()); err != nil {
		return err
	}
	if s.awaitsUndo {
		return nil
	}
	if s.failed == nil { // a failed table stays marked as open; it still gets checksums, so that its repair accepts no damaged rows
		s.header.State.OpenCount--
		s.marked = false
	}
	return s.seal()
}

// Offsets in the header.
const (
	sizeAt    = 6
	stateAt   = 24
	changedAt = stateAt + 2
	countsAt  = stateAt + 4 // after the flags, which are set by table checks
	stampAt   = stateAt + 84
	rootsAt   = stampAt + 16
)

// Bits of State.Changed.
const (
	stateChanged  = 1 // other programs set this bit before their first change; this engine never does
	stateCrashed  = 2
	stateUnsorted = stateNotAnalyzed | 16
)

// begin marks the files as open before the first change. A program that finds the mark knows that the files may be
// inconsistent.
func (s *store) begin() error {
	if s.failed != nil {
		return s.failed
	}
	if err := s.header.checkPointers(s.path); err != nil {
		return err
	}
	if s.lacksRoom {
		if err := s.flush(); err != nil {
			return err
		}
	}
	s.changes++
	s.dirty, s.obsolete = true, false
	s.header.State.Changed |= stateUnsorted
	if s.marked {
		if err := s.clearDigest(); err != nil {
			return err
		}
		return s.trim()
	}
	s.header.State.writes, s.header.State.digest = 1, 0
	marked := s.header.State
	marked.OpenCount++
	_, err := s.index.WriteAt(marked.appendState(nil), stateAt)
	if isTransient := s.engine.isTransient; err == nil && (isTransient == nil || !isTransient(s.path)) {
		err = s.index.Sync() // before any change, since the machine may crash between the writes to the two files
	}
	if err == nil {
		err = s.switchOff()
	}
	if err == nil {
		s.marked = true
		s.header.State.OpenCount++
	}
	return err
}

// trim limits the number of cached key pages, no matter how many rows a statement changes.
func (s *store) trim() error {
	for _, t := range s.trees {
		if t == nil {
			continue
		}
		if err := t.trim(); err != nil {
			return err
		}
	}
	return nil
}

// switchOff stores the set of enabled keys in the file.
func (s *store) switchOff() error {
	h, used := &s.header.State, uint64(0)
	for i, t := range s.trees {
		if t != nil {
			used |= 1 << i
		}
	}
	if used == h.KeyMap {
		return nil
	}
	h.KeyMap = used
	_, err := s.index.WriteAt(binary.BigEndian.AppendUint64(nil, used), int64(h.keyMapAt()))
	return errors.Join(err, s.index.Sync())
}

// fail records that a change was applied only partly, which leaves the table damaged.
func (s *store) fail(err error) error {
	if err != nil && s.failed == nil && !isUndone(err) {
		s.failed = fmt.Errorf("%s: %w: %w", s.path, ErrDamaged, err)
		s.header.State.Changed |= stateCrashed
	}
	return err
}

// flush writes the modified key pages and the state.
func (s *store) flush() error {
	if !s.dirty || s.awaitsUndo {
		return nil
	}
	err := s.writeFreePages()
	for _, t := range s.trees {
		if t != nil && err == nil {
			err = t.flush()
		}
	}
	if s.lacksRoom = isDiskFull(err); s.lacksRoom {
		return err
	} else if err != nil {
		return s.fail(err)
	}
	s.header.State.writes = max(s.header.State.writes+1, 1)
	s.updateDigest()
	if err := s.writeState(); err != nil {
		return s.fail(err)
	}
	s.dirty = false
	return nil
}

// writeState writes the mutable part of the header.
func (s *store) writeState() error {
	s.state = s.header.State.appendState(s.state[:0])
	_, err := s.index.WriteAt(s.state, stateAt)
	return err
}

// makeKeys builds all keys of a row, reusing the memory of the slice `into`.
func (s *store) makeKeys(into [][]byte, r *record) [][]byte {
	for len(into) < len(s.trees) {
		into = append(into, nil)
	}
	for i, t := range s.trees {
		if t != nil {
			into[i] = t.key.appendKey(into[i][:0], r)
		}
	}
	return into
}

// duplicate returns the unique key in which a row conflicts with another row, or -1. `old` holds the row's previous
// keys, if any.
func (s *store) duplicate(keys, old [][]byte) (int, error) {
	if s.failed != nil { // the keys may not match the rows
		return 0, s.failed
	}
	for i, t := range s.trees {
		if t == nil || t.key.Flags&disk.IndexUnique == 0 || t.hasNull(keys[i]) {
			continue
		}
		if old != nil && t.same(keys[i], old[i]) {
			continue
		}
		n, at, err := t.first(func(key []byte) bool { d, _, _ := t.values(key, keys[i]); return d < 0 })
		if err != nil {
			return 0, err
		}
		if n != nil && t.same(n.key(at), keys[i]) {
			return i, nil
		}
	}
	return -1, nil
}

// same reports whether two keys have the same values.
func (t *tree) same(a, b []byte) bool {
	d, _, _ := t.values(a, b)
	return d == 0
}

func (t *tree) hasNull(key []byte) bool {
	for i := range t.key.Segments {
		value, rest, _ := t.key.Segments[i].take(key)
		if value == nil {
			return true
		}
		key = rest
	}
	return false
}

// sum returns a row's contribution to the table's checksum.
func (s *store) sum(r *record) uint32 {
	if s.header.Options&optionChecksum == 0 {
		return 0
	}
	return s.header.checksum(r.row, r.blobs)
}

func (s *store) addSum(difference uint32) {
	if s.header.Options&optionChecksum != 0 {
		s.header.State.Checksum = uint64(uint32(s.header.State.Checksum) + difference)
	}
}

// insert adds a row.
func (s *store) insert(r *record) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys = s.makeKeys(s.keys, r)
	if i, err := s.duplicate(s.keys, nil); err != nil || i >= 0 {
		return duplicateError(i, err)
	}
	if err := s.begin(); err != nil {
		return err
	}
	if err := s.checkIndexRoom(); err != nil {
		return err
	}
	end := s.header.State.DataBytes
	offset, err := s.addRow(r)
	if offset < end {
		s.rewrites++
	}
	if err != nil {
		return s.fail(err)
	}
	for i, t := range s.trees {
		if t != nil {
			s.keys[i] = s.appendPointer(s.keys[i], offset)
			if err = t.insert(s.keys[i]); err != nil {
				return s.fail(err)
			}
		}
	}
	s.header.State.Records++
	s.header.State.AutoIncrement = max(s.header.State.AutoIncrement, r.number)
	s.addSum(s.sum(r))
	s.notifyWatchers(offset, r, true)
	return nil
}

func duplicateError(index int, err error) error {
	if err != nil {
		return err
	}
	return &disk.DuplicateError{Index: index}
}

// update replaces the row `old`, stored at `offset`, with r.
func (s *store) update(offset int64, old, r *record) error {
	before := s.makeKeys(nil, old)
	s.keys = s.makeKeys(s.keys, r)
	if i, err := s.duplicate(s.keys, before); err != nil || i >= 0 {
		return duplicateError(i, err)
	}
	if err := s.begin(); err != nil {
		return err
	}
	if err := s.checkIndexRoom(); err != nil && !slices.EqualFunc(before, s.keys, bytes.Equal) {
		return err
	}
	s.rewrites++
	change := s.changeRow
	if s.engine.isCatalogTable(s.path) {
		change = s.changeRowAtomically
	}
	if err := change(old, r, offset); err != nil {
		return s.fail(err)
	}
	for i, t := range s.trees {
		if t == nil || string(before[i]) == string(s.keys[i]) {
			continue
		}
		err := t.remove(s.appendPointer(before[i], offset))
		if err == nil {
			err = t.insert(s.appendPointer(s.keys[i], offset))
		}
		if err != nil {
			return s.fail(err)
		}
	}
	s.header.State.AutoIncrement = max(s.header.State.AutoIncrement, r.number)
	s.addSum(s.sum(r) - s.sum(old))
	s.notifyOfUpdate(offset, old, r)
	return nil
}

// remove deletes the row `old`, stored at `offset`.
func (s *store) remove(offset int64, old *record) error {
	if err := s.begin(); err != nil {
		return err
	}
	s.keys = s.makeKeys(s.keys, old)
	for i, t := range s.trees {
		if t != nil {
			if err := t.remove(s.appendPointer(s.keys[i], offset)); err != nil {
				return s.fail(err)
			}
		}
	}
	s.rewrites++
	if err := s.removeRow(offset); err != nil {
		return s.fail(err)
	}
	s.header.State.Records--
	s.addSum(-s.sum(old))
	s.notifyWatchers(offset, old, false)
	return nil
}
