package tablespace

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// An older version of a table's file has valid checksums, so it can be detected only with information stored elsewhere.
// LastWritesFile has one slot for each table file. The slot records the newest durable page of that file:
//
//	space ID u32 | page number u32 | LSN u64 | CRC-32 of those
//
// A slot may be outdated or invalid, which only weakens the check. Slots are therefore written without a sync, and failures
// are ignored.
const (
	LastWritesFile = "panda-replica-pages"

	slotSumAt = 4 + 4 + 8
	slotSize  = slotSumAt + crc32.Size
)

type lastWrite struct {
	slot int
	no   uint32
	lsn  uint64
}

// LastWrites maintains a LastWritesFile. The callers of Doublewrite serialize its use. All methods accept nil.
type LastWrites struct {
	file   dio.File
	spaces map[uint32]lastWrite
	free   []int // slots
}

// OpenLastWrites opens or creates the file.
func OpenLastWrites(folder dio.FS) (*LastWrites, error) { return openLastWrites(folder, dio.Create) }

func openLastWrites(folder dio.FS, mode dio.Mode) (*LastWrites, error) {
	f, err := folder.Open(LastWritesFile, mode)
	if err != nil {
		return nil, err
	}
	var data []byte
	size, err := f.Size()
	if err == nil {
		data, err = io.ReadAll(io.NewSectionReader(f, 0, size-size%slotSize))
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	w, be := &LastWrites{file: f, spaces: map[uint32]lastWrite{}}, binary.BigEndian
	for slot := range len(data) / slotSize {
		b := data[slot*slotSize:]
		id, last := be.Uint32(b), lastWrite{slot, be.Uint32(b[4:]), be.Uint64(b[8:])}
		if be.Uint32(b[slotSumAt:]) == crc32.ChecksumIEEE(b[:slotSumAt]) && last.lsn != 0 && w.spaces[id].lsn == 0 {
			w.spaces[id] = last
		} else {
			w.free = append(w.free, slot)
		}
	}
	return w, nil
}

// note records pages that have been written and synced.
func (w *LastWrites) note(pages []Page) {
	if w == nil {
		return
	}
	changed := map[uint32]bool{}
	for _, p := range pages {
		id, lsn := page.Space(p.Data), page.LSN(p.Data)
		last, known := w.spaces[id]
		if id == 0 || lsn <= last.lsn {
			continue
		}
		if n := len(w.free); !known && n > 0 {
			last.slot, w.free = w.free[n-1], w.free[:n-1]
		} else if !known {
			last.slot = len(w.spaces)
		}
		w.spaces[id], changed[id] = lastWrite{last.slot, p.No, lsn}, true
	}
	for _, id := range slices.Sorted(maps.Keys(changed)) {
		last, be := w.spaces[id], binary.BigEndian
		b := be.AppendUint64(be.AppendUint32(be.AppendUint32(nil, id), last.no), last.lsn)
		w.file.WriteAt(be.AppendUint32(b, crc32.ChecksumIEEE(b)), int64(last.slot)*slotSize)
	}
}

// Forget frees the slot of a tablespace that is being removed.
func (w *LastWrites) Forget(id uint32) {
	if w == nil {
		return
	}
	if last, known := w.spaces[id]; known {
		delete(w.spaces, id)
		w.free = append(w.free, last.slot)
		w.file.WriteAt(make([]byte, slotSize), int64(last.slot)*slotSize)
	}
}

// Close closes the file.
func (w *LastWrites) Close() error {
	if w == nil {
		return nil
	}
	return w.file.Close()
}

// FindOutdated returns the name of a table's file that lacks its last recorded write, or "". It must run before
// recovery, which would give old pages new LSNs. The result `absent` lists, in order, the IDs of the recorded tablespaces that
// have no file.
func FindOutdated(folder dio.FS) (name string, absent []uint32, err error) {
	w, err := openLastWrites(folder, dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil, nil
	} else if err != nil {
		return "", nil, err
	}
	defer w.Close()
	r := recovery{folder: folder, names: map[uint32]string{}, spaces: map[uint32]*Files{}}
	defer r.close()
	for _, id := range slices.Sorted(maps.Keys(w.spaces)) {
		switch files, err := r.space(id); {
		case err != nil:
			return "", nil, err
		case files == nil:
			absent = append(absent, id)
		case files.isOlder(w.spaces[id].no, w.spaces[id].lsn) && files.isOlder(0, w.spaces[id].lsn): // TRUNCATE removes pages, and rewrites the first
			return r.names[id], nil, nil
		}
	}
	return "", absent, nil
}

// isOlder reports whether a page certainly lacks the change with the given LSN. It returns false for a torn page, which
// recovery handles.
func (j *Files) isOlder(no uint32, lsn uint64) bool {
	if !j.has(no) {
		return true
	}
	p := dio.Aligned(j.PageSize())
	_, err := j.ReadVec([][]byte{p}, int64(no)*int64(len(p)))
	return err == nil && (page.IsZero(p) || j.isIntact(no, p) && page.LSN(p) < lsn)
}
