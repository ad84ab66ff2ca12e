package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/durable"
	"github.com/pandabeardb/panda/slab"
)

const (
	archiveName = "ARCHIVE"
	archiveText = "panda archive\nid %s\nversion 1\n"
	// OwnerFile is a copy of the file ARCHIVE that is stored with the data. A node writes to an archive only if it has
	// this copy.
	OwnerFile = "archive-id"
	// offName is a marker file in the directory of a part that was never archived.
	offName = "OFF"
	// unfinishedSuffix names an empty marker file beside a series that is being created or removed. Such a series may
	// lack its journal.
	unfinishedSuffix = ".unfinished"
	journalName      = "JOURNAL"
	changesName      = "changes"
	binlogDir        = "binlog"

	// The parts of an archive, each a directory of series.
	keysPart   = "keys"
	tablesPart = "tables"

	seriesNameLayout = "2006-01-02T150405.000Z"
	lineSumBytes     = len("01234567 ")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A series is a full copy, of the tables or of the keys of some slots, and the log that continues it.
type series struct {
	dir string
	seriesHead
	through time.Time // the series can be restored to any time between `From` and `through`
	sampled time.Time // the time of the first complete entry, if that is more than unsampledMax after From
	// unconfirmed is entry.Unconfirmed of the last entry. The times between `through` and this one can be restored only
	// inexactly.
	unconfirmed time.Time
}

// seriesHead is the first line of a journal.
type seriesHead struct {
	From  time.Time `json:"from"`
	Slots slotBits  `json:"slots"` // the tables count as slot 0
	Era   era       `json:"era,omitzero"`
	// Follows is a time that the earlier series covered. Verify uses it to distinguish a lost series from an
	// interrupted log.
	Follows reach `json:"follows,omitzero"`
}

// An entry is any line of a journal after the first. It is written once the data that it records is durable.
type entry struct {
	At      time.Time `json:"at"`      // everything in the files up to this entry happened at or before this time
	Through time.Time `json:"through"` // the files contain everything that happened before this time
	Files   []extent  `json:"files,omitempty"`
	// Unconfirmed is set if a cluster's voters have not confirmed the owner of the keys. The files then contain that
	// node's changes before this time, and Through repeats the previous entry's, so a reader that ignores this field
	// uses only confirmed times.
	Unconfirmed time.Time `json:"unconfirmed,omitzero"`
	// Events has, for each shard, the scheduled events whose state has changed since the previous entry.
	Events map[int][]sql.EventState `json:"events,omitempty"`
}

// An extent records the length and checksum of a series' file at one point in time.
type extent struct {
	Name string `json:"name"` // within the series
	Size int64  `json:"size"`
	Sum  uint32 `json:"crc32c"`

	Shard  int               `json:"shard,omitempty"`
	Cursor *mysqld.LogCursor `json:"cursor,omitempty"` // set for the last file of a binary log
}

func (e *extent) add(data []byte) {
	e.Size, e.Sum = e.Size+int64(len(data)), crc32.Update(e.Sum, castagnoli, data)
}

// Write implements io.Writer. It adds the data to the checksum.
func (e *extent) Write(data []byte) (int, error) {
	e.add(data)
	return len(data), nil
}

// verify checks the beginning of a file against its extent.
func (s *series) verify(ctx context.Context, want extent, p *Progress) error {
	name := filepath.Join(s.dir, want.Name)
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	var have extent
	for have.Size < want.Size && ctx.Err() == nil {
		n, err := io.CopyN(&have, file, min(want.Size-have.Size, copyBytes))
		if err == io.EOF {
			return fmt.Errorf("%s is damaged: it has %d bytes instead of at least %d", name, have.Size, want.Size)
		} else if err != nil {
			return err
		}
		p.Done.Add(n)
	}
	if ctx.Err() == nil && have.Sum != want.Sum {
		return fmt.Errorf("%s is damaged: its checksum is wrong", name)
	}
	return ctx.Err()
}

// slotBits is a set of slots.
type slotBits []byte

func bitsOf(slots []uint16) slotBits {
	bits := make(slotBits, slices.Max(slots)/8+1)
	for _, slot := range slots {
		bits[slot/8] |= 1 << (slot % 8)
	}
	return bits
}

func (b slotBits) has(slot int) bool { return slot/8 < len(b) && b[slot/8]&(1<<(slot%8)) != 0 }

// slotsOf returns how many slots the series of a part must cover together.
func slotsOf(part string) int {
	if part == keysPart {
		return slab.Slots
	}
	return 1
}

func (s *series) covers(t time.Time) bool { return !t.Before(s.From) && !t.After(s.through) }

// A journal appends to the file JOURNAL of a series. Each line is a CRC-32C, a space and JSON.
type journal struct {
	name string
	size int64 // of the complete lines
}

func journalLine(v any) []byte {
	text, _ := json.Marshal(v) // cannot fail
	return fmt.Appendf(nil, "%08x %s\n", crc32.Checksum(text, castagnoli), text)
}

// createJournal turns a directory into a series. The full copy must already be durable.
func createJournal(dir string, head seriesHead) (*journal, error) {
	line := journalLine(head)
	j := &journal{filepath.Join(dir, journalName), int64(len(line))}
	if err := durable.WriteFile(j.name, line, fileMode); err != nil {
		return nil, err
	}
	return j, os.Remove(dir + unfinishedSuffix)
}

func markUnfinished(dir string) error {
	if err := os.WriteFile(dir+unfinishedSuffix, nil, fileMode); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(dir))
}

// removeUnfinished removes a directory that is marked as unfinished, and then its marker file.
func removeUnfinished(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.RemoveAll(dir + unfinishedSuffix)
}

// isGone reports whether a file is known not to exist. If the file cannot be examined, neither isGone nor exists is true.
func isGone(name string) bool {
	_, err := os.Lstat(name)
	return errors.Is(err, fs.ErrNotExist)
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}

// add appends an entry. It opens the file each time, so that it notices if the archive was removed or unmounted.
func (j *journal) add(e *entry) error {
	if err := checkNotLost(j.name, j.size); err != nil {
		return err
	}
	file, err := os.OpenFile(j.name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	line := journalLine(e)
	if _, err = file.WriteAt(line, j.size); err == nil {
		err = file.Sync()
	}
	if err != nil {
		return errors.Join(err, file.Truncate(j.size), file.Close())
	}
	j.size += int64(len(line))
	return file.Close()
}

// checkNotLost returns a gapError if a file of a series has been removed, or has fewer bytes than were written to it.
func checkNotLost(name string, size int64) error {
	info, err := os.Stat(name)
	if errors.Is(err, os.ErrNotExist) {
		return gapError{err}
	}
	if err == nil && info.Size() < size {
		return gapError{fmt.Errorf("%s was truncated", name)}
	}
	return err
}

// readJournal returns the JSON of a journal's lines. It leaves out an incomplete last line.
func readJournal(dir string) (j *journal, lines [][]byte, err error) {
	j = &journal{name: filepath.Join(dir, journalName)}
	text, err := os.ReadFile(j.name)
	if err != nil {
		return nil, nil, err
	}
	if lines, j.size, err = parseJournal(text); err != nil {
		return nil, nil, fmt.Errorf("%s is damaged: %w", j.name, err)
	}
	return j, lines, nil
}

// parseJournal returns a journal's complete lines and their total size.
func parseJournal(text []byte) (lines [][]byte, size int64, err error) {
	for line := range bytes.Lines(text) {
		body, complete := bytes.CutSuffix(line[min(lineSumBytes, len(line)):], []byte("\n"))
		if !complete {
			break
		}
		if !bytes.HasPrefix(line, fmt.Appendf(nil, "%08x ", crc32.Checksum(body, castagnoli))) {
			return nil, 0, fmt.Errorf("the line at offset %d has a wrong checksum", size)
		}
		lines, size = append(lines, body), size+int64(len(line))
	}
	if len(lines) == 0 {
		return nil, 0, errors.New("it has no complete line")
	}
	return lines, size, nil
}

func openSeries(dir string) (*series, error) {
	_, lines, err := readJournal(dir)
	if err != nil {
		return nil, err
	}
	s := &series{dir: dir}
	var last entry
	if err := cmp.Or(json.Unmarshal(lines[0], &s.seriesHead), json.Unmarshal(lines[len(lines)-1], &last)); err != nil {
		return nil, fmt.Errorf("the journal of %s: %w", dir, err)
	}
	s.through, s.unconfirmed = last.Through, last.Unconfirmed
	var first entry
	for i := 1; i < len(lines) && first.Through.IsZero() && first.Unconfirmed.IsZero(); i++ {
		json.Unmarshal(lines[i], &first) // eachEntry reports any error
	}
	if first.At.Sub(s.From) > unsampledMax {
		s.sampled = first.At
	}
	return s, nil
}

// eachEntry calls visit with the journal's entries in order, until visit returns false.
func (s *series) eachEntry(visit func(*entry) bool) (*journal, error) {
	j, lines, err := readJournal(s.dir)
	for i := 1; i < len(lines); i++ {
		var e entry
		if err := json.Unmarshal(lines[i], &e); err != nil {
			return nil, fmt.Errorf("%s: %w", j.name, err)
		}
		if slices.ContainsFunc(e.Files, func(f extent) bool { return !filepath.IsLocal(f.Name) }) {
			return nil, fmt.Errorf("%s is damaged: it names a file outside of its directory", j.name)
		}
		if !visit(&e) {
			break
		}
	}
	return j, err
}

// hasUnconfirmedChanges reports whether the unconfirmed entries after time t add any data.
func (s *series) hasUnconfirmedChanges(t time.Time) (found bool) {
	if !s.unconfirmed.After(t) {
		return false
	}
	_, err := s.eachEntry(func(e *entry) bool {
		found = e.Unconfirmed.After(t) && len(e.Files) > 0
		return !found
	})
	return found || err != nil
}

// A listing holds all series of one part of an archive.
type listing struct {
	all        []*series // by era, and then by From
	unfinished []string  // marked directories without a journal
	damage     error
}

func listSeries(archive, part string) (l listing, err error) {
	entries, err := os.ReadDir(filepath.Join(archive, part))
	for _, e := range entries {
		if _, err := time.Parse(seriesNameLayout, e.Name()[:min(len(e.Name()), len(seriesNameLayout))]); err != nil {
			continue
		}
		dir, isMark := strings.CutSuffix(filepath.Join(archive, part, e.Name()), unfinishedSuffix)
		if isMark {
			if isGone(filepath.Join(dir, journalName)) {
				l.unfinished = append(l.unfinished, dir)
			}
			continue
		}
		marked := exists(dir + unfinishedSuffix)
		switch s, err := openSeries(dir); {
		case errors.Is(err, fs.ErrNotExist) && (marked || exists(dir+unfinishedSuffix) || isGone(dir)):
		case err != nil:
			l.damage = errors.Join(l.damage, err)
		default:
			l.all = append(l.all, s)
		}
	}
	slices.SortStableFunc(l.all, func(a, b *series) int { return cmp.Or(cmp.Compare(a.Era.Number, b.Era.Number), a.From.Compare(b.From)) })
	return l, err
}

// withUnconfirmed returns a listing in which each series also covers its unconfirmed times.
func (l *listing) withUnconfirmed() *listing {
	wide := &listing{all: slices.Clone(l.all), damage: l.damage}
	for i, s := range l.all {
		if s.unconfirmed.After(s.through) {
			wide.all[i] = new(*s)
			wide.all[i].through = s.unconfirmed
		}
	}
	return wide
}

// expired returns the series that are not needed to restore any time within the retention period (`keep`). It always
// retains the last state before that period, so that a long outage does not empty the archive. It also retains the
// given number of newest copies, regardless of the clock.
func (l *listing) expired(part string, now time.Time, keep time.Duration, copies int) (old []*series) {
	cutoff, horizon := now.Add(-keep), time.Time{}
	for _, p := range l.periods(part) {
		if !p.From.After(cutoff) {
			horizon = earlier(p.Through, cutoff)
		}
	}
	whole := slices.DeleteFunc(slices.Clone(l.all), func(s *series) bool { return !s.Slots.has(0) || s.through.Before(s.From) })
	if len(whole) < copies {
		return nil
	}
	for _, s := range whole[len(whole)-copies:] {
		horizon = earlier(horizon, s.through)
	}
	endedEra := 0 // the series of earlier eras are older, whatever their times say
	for _, s := range slices.Backward(l.all) {
		if later(s.through, s.unconfirmed).Before(horizon) && s.From.Before(horizon) && s.Era.Number >= endedEra {
			old, endedEra = append(old, s), s.Era.Number
		} else if s.Era.Number < endedEra {
			old = append(old, s)
		}
	}
	slices.Reverse(old)
	return old
}

// remove deletes a series. It deletes the journal first, so that a restore never finds a partial series.
func (s *series) remove() error {
	markUnfinished(s.dir) // a full disk must not prevent the removal
	if err := os.Remove(filepath.Join(s.dir, journalName)); err != nil {
		return err
	}
	return removeUnfinished(s.dir)
}
