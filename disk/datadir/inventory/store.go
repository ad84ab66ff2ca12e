package inventory

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// FileName is the stored inventory. Its presence marks a data directory that has been backed up.
const FileName = "panda-backed-up"

const (
	magic = "panda inventory 1\n"
	// appendedBytesMin is how much may be appended before the file is rewritten. If the file was larger than this at its
	// last rewrite, that size is the limit instead.
	appendedBytesMin = 1 << 20
)

// A head is the part of the file that is overwritten in place, without a sync. Its text has a fixed length.
type head struct {
	boot          uint32
	isRunning     bool
	isWriting     bool // see Inventory.CountStatements
	innodbLeaseNS int64
}

func (h *head) append(dst []byte) []byte {
	const width = 44
	end := len(dst) + len(magic) + width
	dst = strconv.AppendUint(append(dst, magic...), uint64(h.boot), 10)
	dst = strconv.AppendBool(append(dst, ' '), h.isRunning)
	dst = strconv.AppendBool(append(dst, ' '), h.isWriting)
	dst = strconv.AppendInt(append(dst, ' '), h.innodbLeaseNS, 10)
	for len(dst) < end {
		dst = append(dst, ' ')
	}
	return append(dst, '\n')
}

func appendEntry(dst []byte, e *entry) []byte {
	return fmt.Appendf(dst, "%c %d %d %d %q\n", e.state, e.size, e.timeNS, e.leaseNS, e.name)
}

func appendReason(dst []byte, reason string) []byte { return fmt.Appendf(dst, "! %q\n", reason) }

// stored is the inventory of an earlier process.
type stored struct {
	head
	tables     map[string]*entry
	innodb     map[string]fingerprint
	unreported string
}

// parseStored stops at the first invalid line, which a power failure may have torn.
func parseStored(text []byte) (s *stored, ok bool) {
	s = &stored{tables: map[string]*entry{}, innodb: map[string]fingerprint{}}
	rest, ok := strings.CutPrefix(string(text), magic)
	first, rest, _ := strings.Cut(rest, "\n")
	if _, err := fmt.Sscan(first, &s.boot, &s.isRunning, &s.isWriting, &s.innodbLeaseNS); err != nil || !ok {
		return nil, false
	}
	for line := range strings.Lines(rest) {
		e := new(entry)
		if _, err := fmt.Sscanf(line, "! %q\n", &s.unreported); err == nil {
			continue
		} else if _, err := fmt.Sscanf(line, "%c %d %d %d %q\n", &e.state, &e.size, &e.timeNS, &e.leaseNS, &e.name); err != nil {
			break
		}
		if isInnoDBFile(e.name) {
			s.innodb[e.name] = e.fingerprint
		} else {
			s.tables[e.name] = e
		}
	}
	return s, true
}

// A store writes FileName.
type store struct {
	disk          dio.FS
	isBegun       atomic.Bool  // this process has replaced the file, or has tried to
	innodbLeaseNS atomic.Int64 // a copy of head.innodbLeaseNS

	// Guarded by Inventory.mu.
	size, replacedSize int64
	lacksLines         bool

	mu     sync.Mutex // is never held during a sync
	file   dio.File   // changing it also requires Inventory.mu; nil: this process has not written the file
	head   head
	buffer []byte
}

func (s *store) isComplete() bool { return s.file != nil && !s.lacksLines }
func (s *store) isBloated() bool {
	return s.size-s.replacedSize > max(s.replacedSize, appendedBytesMin)
}

func (s *store) append(lines []byte, durably bool) {
	if s.file == nil {
		return
	}
	_, err := s.file.WriteAt(lines, s.size)
	if err == nil {
		s.size += int64(len(lines))
	}
	if err != nil || durably && s.file.Sync() != nil {
		s.lacksLines = true
	}
}

// replace atomically replaces the file with one that has the given lines.
func (s *store) replace(lines []byte, isRunning bool) error {
	const temporary = FileName + ".new"
	defer s.isBegun.Store(true)
	s.lacksLines = true
	f, err := s.disk.Open(temporary, dio.Create)
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.head.innodbLeaseNS = max(s.head.innodbLeaseNS, time.Now().UnixNano()) // covers the writes before this process's first lease
	h := s.head
	s.mu.Unlock()
	h.isRunning = isRunning
	text := append(h.append(nil), lines...)
	if err = f.Truncate(0); err == nil {
		_, err = f.WriteAt(text, 0)
	}
	if err = errors.Join(err, f.Sync()); err == nil {
		err = s.install(f, temporary, isRunning)
	}
	if err != nil {
		return errors.Join(err, f.Close(), s.disk.Remove(temporary))
	}
	s.size, s.replacedSize, s.lacksLines = int64(len(text)), int64(len(text)), false
	return s.disk.SyncFolder(".")
}

// install makes f the store's file, with the head as it is now.
func (s *store) install(f dio.File, name string, isRunning bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.head.isRunning = isRunning
	s.writeHead(f)
	if err := s.disk.Rename(name, FileName); err != nil {
		return err
	}
	if s.file != nil {
		s.file.Close()
	}
	s.file = f
	return nil
}

// writeHead is called with s.mu held.
func (s *store) writeHead(f dio.File) {
	if f != nil {
		s.buffer = s.head.append(s.buffer[:0])
		_, _ = f.WriteAt(s.buffer, 0) // invariant 2
	}
}

func (s *store) renewInnoDBLease(nowNS int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.head.innodbLeaseNS = nowNS + int64(lease)
	s.writeHead(s.file)
	s.innodbLeaseNS.Store(s.head.innodbLeaseNS)
}

func (s *store) setWriting(isWriting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.head.isWriting != isWriting {
		s.head.isWriting = isWriting
		s.writeHead(s.file)
	}
}

func (s *store) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		s.file.Close()
		s.file = nil
	}
}
