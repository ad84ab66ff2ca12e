package slab

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/pandabeardb/panda/slab/pages"
)

// A store with a file-backed arena (Config.File) survives its process. Save writes a metadata file with the state that
// is not in the arena. New restores the arena and that state without visiting any item. Index segments are reused
// unchanged, because references are offsets. The run lists are rebuilt from the run table in the metadata.
//
// Everything in the file is verified. The metadata has its own checksum, and also holds the checksums of the segments
// and runs. New checks these on all cores at several gigabytes a second. If any checksum is wrong, the store starts
// empty.
//
// The metadata is removed before the arena changes, so if a process ends without Save, the next one starts empty. If New
// fails before that point, for example because the file system is too small, nothing changes.

// Field is a line that the caller adds to the metadata.
type Field struct{ Name, Value string }

// Restart describes the outcome of restoring saved data in New.
type Restart struct {
	Restored bool
	Items    int64         // number of restored items
	State    []Field       // the state that was passed to Save
	Down     time.Duration // time between Save and New, on the clock of Config.StartMS

	// Reason explains why the store started empty. If a saved field was incompatible, the next three fields describe
	// the mismatch.
	Reason               string
	Field, Saved, Wanted string
}

// Restart returns the outcome of restoring saved data.
func (s *Store) Restart() Restart { return s.restart }

const (
	metadataSuffix = ".meta"
	temporaryName  = ".meta.tmp"

	// clockBackMS is how far the clock may have gone back since the save. It equals the maximum time by which an access
	// time may lie in the future; see idleSeconds.
	clockBackMS = 3600 * 1000
	// downMaxMS caps the downtime that is added to idle times. The access clock wraps after three days, and items may
	// already have been idle for two.
	downMaxMS = 20 * 3600 * 1000
)

// Reasons why a store starts empty.
const (
	reasonNone    = "no metadata save file"
	reasonDamaged = "the metadata file is damaged"
	reasonMemory  = "the memory file is damaged"
	reasonField   = "a setting is incompatible"
)

// castagnoli is the polynomial of CRC32C, for which processors have an instruction.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// openFile opens the arena's file and loads its metadata. If the metadata is compatible, openFile sets the shards, seed
// and clock in c.
func (s *Store) openFile(c *Config) error {
	file, err := pages.OpenFile(c.File)
	if err != nil {
		return err
	}
	f := &arenaFile{file, c.File}
	s.file = f
	_ = os.Remove(f.name + temporaryName) // left by an interrupted save
	text, err := os.ReadFile(f.name + metadataSuffix)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		s.restart.Reason = reasonNone
		return nil
	case err != nil:
		return err
	}
	if err := s.accept(c, text); err != nil {
		return fmt.Errorf("%s: %w", f.name+metadataSuffix, err) // an unrelated file is left alone
	}
	return nil
}

// The method `accept` loads metadata and, if it is compatible, updates c from it. It returns an error only if text is
// not a metadata file.
func (s *Store) accept(c *Config, text []byte) error {
	m, err := parseMetadata(text)
	if errors.Is(err, ErrMetadata) {
		return err
	}
	if err != nil {
		s.restart.Reason = reasonDamaged
		return nil
	}
	if field, wanted := m.findMismatch(c, s); field.Name != "" {
		s.restart.Reason, s.restart.Field, s.restart.Saved, s.restart.Wanted = reasonField, field.Name, field.Value, wanted
		return nil
	}
	if !m.valid(s.classes, len(s.groups.bounds)) {
		s.restart.Reason = reasonDamaged
		return nil
	}
	down := c.StartMS - m.stopMS
	s.restart = Restart{Restored: true, State: m.state, Down: time.Duration(down) * time.Millisecond}
	c.Shards, c.Seed, c.StartMS = len(m.shards), m.seed, m.startMS+max(0, down-downMaxMS)
	s.saved = m
	return nil
}

// refuseSaved discards the loaded metadata, so that the store starts empty.
func (s *Store) refuseSaved(reason string) {
	s.saved = nil
	s.restart = Restart{Reason: reason}
}

// The method `consume` durably removes the metadata file, if there is one.
func (f *arenaFile) consume() error {
	err := os.Remove(f.name + metadataSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return f.syncDirectory()
}

func (f *arenaFile) syncDirectory() error {
	d, err := os.Open(filepath.Dir(f.name))
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}

// writeMetadata writes the metadata file atomically.
func (f *arenaFile) writeMetadata(text []byte) error {
	temporary := f.name + temporaryName
	t, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = t.Write(text)
	if err == nil {
		err = t.Sync()
	}
	if closed := t.Close(); err == nil {
		err = closed
	}
	if err == nil {
		err = os.Rename(temporary, f.name+metadataSuffix)
	}
	if err != nil {
		_ = os.Remove(temporary)
		return err
	}
	return f.syncDirectory()
}

// checkFields rejects fields that cannot be written as a metadata line.
func checkFields(fields []Field) error {
	for _, f := range fields {
		if f.Name == "" || strings.ContainsAny(f.Name, " \n") || strings.Contains(f.Value, "\n") {
			return fmt.Errorf("BUG: slab: %q cannot be a field of the metadata", f)
		}
	}
	return nil
}
