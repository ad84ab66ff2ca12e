package csv

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// eagerBytes is the size up to which a file is verified as soon as the server opens it. A larger file is verified
// before its first scan, so that an insert does not wait for the verification.
const eagerBytes = 1 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A prefix is the length and the CRC-32C of the first bytes of a .CSV file.
type prefix struct {
	Size int64
	Sum  uint32
}

func (p *prefix) add(data []byte) {
	p.Size, p.Sum = p.Size+int64(len(data)), crc32.Update(p.Sum, castagnoli, data)
}

// extendTo adds a file's bytes up to an offset, or up to the end of a shorter file.
func (p *prefix) extendTo(f io.ReaderAt, end int64) error {
	buffer := make([]byte, min(max(end-p.Size, 0), writeBytes))
	for p.Size < end {
		n, err := f.ReadAt(buffer[:min(end-p.Size, writeBytes)], p.Size)
		if p.add(buffer[:n]); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

// checksums describes the expected prefix of a .CSV file. The struct is stored verbatim, in little-endian order.
type checksums struct {
	Synced      prefix // survives a power failure
	Written     prefix // survives a crash of the process
	Boot        uint32 // the dio.Boot in which Written applies
	Next        prefix // covers the whole of a synced file that may have replaced the current file
	IsReplacing bool
}

// current returns the prefix that applies in the given boot of the host, unless the file is being replaced.
func (c *checksums) current(boot uint32) prefix {
	if boot != 0 && boot == c.Boot {
		return c.Written
	}
	return c.Synced
}

// match returns the saved prefix that the file matches, or ErrMismatch if it matches none.
func (c *checksums) match(f io.ReaderAt, size int64, boot uint32) (prefix, error) {
	wanted := []prefix{c.current(boot)}
	if c.IsReplacing {
		wanted = append(wanted, c.Next)
	}
	for _, want := range wanted {
		var have prefix
		if want.Size > size {
			continue
		}
		if err := have.extendTo(f, want.Size); err != nil || have == want {
			return have, err
		}
	}
	return prefix{}, ErrMismatch
}

// load verifies the file that was just opened, and finds the end of its rows. `damage` is ErrMismatch, ErrTruncated or
// nil.
// If mayDefer is set, a large file is verified later, by verifyDeferred.
func (t *table) load(mayDefer bool) (damage, err error) {
	size, err := t.file.Size()
	if err != nil {
		return nil, err
	}
	m, err := loadMeta(t.engine.disk, t.definition.Path)
	if err != nil {
		return nil, err
	}
	t.count, t.content = m.rows, prefix{}
	if s := m.sums; s != nil && mayDefer && !s.IsReplacing && s.current(t.engine.boot).Size > eagerBytes && s.current(t.engine.boot).Size <= size {
		t.content, t.isUnverified = s.current(t.engine.boot), true
	} else if s != nil {
		if t.content, err = m.sums.match(t.file, size, t.engine.boot); errors.Is(err, ErrMismatch) {
			damage, err = err, nil
		}
	} else if m.closed {
		damage, err = t.checkEnd(size)
	}
	end := size
	if err == nil && !m.closed { // a crash may have torn the last line
		t.count, end, err = countLines(t.file, size)
	}
	if err != nil {
		return nil, err
	}
	t.isSealed = m.closed && m.sums != nil && damage == nil && t.content.Size == size
	err = t.content.extendTo(t.file, end)
	if err == nil && damage == nil && t.engine.write && !m.closed && m.sums != nil && end == size {
		_ = t.seal() // otherwise the rows since the last sync would lose their checksum at the next boot; the rows stay valid if seal fails
	}
	if damage == ErrMismatch && mayDefer && t.isLog() { // logging continues, but the wrong checksum makes scans fail
		t.content.Sum, t.isUnverified, damage = ^t.content.Sum, true, nil
	}
	return damage, err
}

// isLog reports whether the table is one of the server's query logs, whose files an operator may truncate to free space.
func (t *table) isLog() bool {
	return t.definition.Path == "mysql/general_log" || t.definition.Path == "mysql/slow_log"
}

// verifyDeferred verifies the file if `load` has deferred the verification. The table's lock must not be held, so that
// inserts go on meanwhile.
func (t *table) verifyDeferred() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.open(); err != nil || !t.isUnverified {
		return err
	}
	f, want, have := t.file, t.content, prefix{}
	f.users++
	t.mu.Unlock()
	err := have.extendTo(f, want.Size)
	t.mu.Lock()
	if err = errors.Join(err, f.release()); err != nil {
		return err
	}
	if t.isUnverified = have != want; t.isUnverified {
		if err = t.refuse(ErrMismatch); !t.isLog() {
			t.refusal = err
		}
	}
	return err
}

// lastBytes are the bytes that can end a complete file: a line terminator, or the Ctrl-Z of DOS.
const lastBytes = "\n\r\x1a"

func endsInsideLine(f io.ReaderAt, size int64) (bool, error) {
	if size == 0 {
		return false, nil
	}
	var last [1]byte
	_, err := f.ReadAt(last[:], size-1)
	return err == nil && strings.IndexByte(lastBytes, last[0]) < 0, err
}

// checkEnd examines a file that has no checksums. The file counts as truncated if it ends inside a line, and has fewer
// rows than when it was closed. A file that ends with a whole line may have been shortened on purpose.
func (t *table) checkEnd(size int64) (damage, err error) {
	if isCut, err := endsInsideLine(t.file, size); !isCut || t.count == 0 {
		return nil, err
	}
	rows, _, err := countLines(t.file, size)
	if err != nil || rows >= t.count {
		return nil, err
	}
	return ErrTruncated, nil
}

// refuse returns the error that the caller should report for a damaged file. It returns nil if the engine skips damage.
func (t *table) refuse(damage error) error {
	err := fmt.Errorf("%s%s: %w", t.definition.Path, dataEnd, damage)
	switch {
	case t.engine.write:
		refusal := errno.New(errno.CrashedOnUsage, t.definition.Name)
		refusal.Text += "; " + err.Error()
		return refusal
	case t.engine.damaged == nil:
		return err
	}
	t.engine.damaged(err)
	return nil
}

// saveState writes the .CSM file of a table in use. `next` describes the file that is about to replace the table's .CSV
// file, or is nil.
func (t *table) saveState(next *prefix, durably bool) error {
	sums := &checksums{Synced: t.synced, Written: t.content, Boot: t.engine.boot, IsReplacing: next != nil}
	if next != nil {
		sums.Next = *next
	}
	err := writeMeta(t.engine.disk, t.definition.Path, meta{rows: t.count, sums: sums}, durably)
	if err == nil {
		t.saved = *sums
	}
	return err
}

// isReplaced reports whether another program has written the .CSM file of a table in use, for example by copying another
// file over it.
func (t *table) isReplaced() bool {
	m := readMeta(t.engine.disk, t.definition.Path)
	return m.sums == nil && m.closed || m.sums != nil && *m.sums != t.saved
}

// seal syncs the file, and writes a .CSM file that marks the table as closed. The .CSM file needs no sync of its own,
// since the start of the .CSV file still matches the previous checksums.
func (t *table) seal() error {
	err := t.file.Sync()
	if err == nil {
		err = writeMeta(t.engine.disk, t.definition.Path, meta{t.count, true, &checksums{Synced: t.content, Written: t.content}}, false)
	}
	t.isSealed = err == nil
	return err
}

// Protect extends the checksums to the rows that another program has written.
func (t *table) Protect() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.open(); err != nil || t.used || t.isSealed {
		return err
	}
	if size, err := t.file.Size(); err == nil && size == t.content.Size {
		_ = t.seal() // the rows stay valid if this fails, for example on a full disk
	}
	return nil
}

// Repair updates the checksums of a closed table to match its file, and returns a warning if they did not match.
func (e *Engine) Repair(definition *disk.Table) (warnings []string, err error) {
	t := &table{engine: e, definition: definition}
	if err = t.openFile(); err != nil {
		return nil, err
	}
	defer t.file.Close()
	before := readMeta(e.disk, definition.Path).rows
	damage, err := t.load(false)
	if err != nil || damage == nil {
		return nil, err
	}
	size, err := t.file.Size()
	if err != nil {
		return nil, err
	}
	if warnings, err = t.keepWholeLines(size); err != nil {
		return nil, err
	}
	if err = t.file.Sync(); err == nil {
		err = writeMeta(e.disk, definition.Path, meta{t.count, true, &checksums{Synced: t.content, Written: t.content}}, true)
	}
	return append(warnings, fmt.Sprintf("%s%s did not match its checksum, and is now used as it is; it has %d rows, and the table had %d",
		definition.Path, dataEnd, t.count, before)), err
}

// quotedBytesMax is how much of a removed line a warning shows.
const quotedBytesMax = 200

// keepWholeLines counts the rows, and removes an unterminated last line, as MySQL's repair does.
func (t *table) keepWholeLines(size int64) (warnings []string, err error) {
	var end int64
	if t.count, end, err = countLines(t.file, size); err != nil {
		return nil, err
	}
	if isCut, err := endsInsideLine(t.file, size); !isCut {
		return nil, err
	}
	if end == 0 { // countLines stops at an empty first line
		if isLine, err := endsInsideLine(t.file, 1); !isLine {
			return nil, cmp.Or(err, t.refuse(errEmptyFirstLine))
		}
	}
	line := make([]byte, min(size-end, quotedBytesMax))
	if _, err = t.file.ReadAt(line, end); err != nil {
		return nil, err
	}
	t.content = prefix{}
	if err = t.content.extendTo(t.file, end); err != nil {
		return nil, err
	}
	return []string{fmt.Sprintf("%s%s ended inside a line, which was removed: %#q", t.definition.Path, dataEnd, line)}, t.file.Truncate(end)
}

// Verify reads a table's file, and returns the damage that its checksums show.
func (e *Engine) Verify(definition *disk.Table) error {
	t := &table{engine: e, definition: definition}
	return errors.Join(t.verifyDeferred(), t.Close())
}
