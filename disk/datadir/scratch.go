package datadir

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/collation"
)

// A Scratch holds temporary InnoDB and MyISAM tables. It is a second data directory with a minimal buffer pool, and its
// files disappear when the process ends. Its commits are neither written to the binary log nor replicated.
type Scratch struct {
	dir    *Dir
	folder *scratchFS
	tables atomic.Uint64 // a counter for naming the tables' files
}

// scratchPrefix begins the paths of temporary tables. No other path has this prefix.
const scratchPrefix = "/"

// OpenScratch returns an empty Scratch that stores its large files in tempDir.
func OpenScratch(tempDir string) (*Scratch, error) {
	folder := &scratchFS{tempDir: tempDir, files: map[string]*scratchFile{}}
	d, err := OpenFolder(folder, Options{Write: true, scratch: true, Budget: budgetWith(buffer.New(0))})
	if err != nil {
		folder.clear()
		return nil, err
	}
	return &Scratch{dir: d, folder: folder}, nil
}

// FitsScratch reports whether a Scratch can hold a table: the table's engine must use files, and must be able to write
// all the table's indexes.
func FitsScratch(t *disk.Table) bool {
	return (isInnoDB(t) || t.Kind() == disk.MyISAM) && !slices.ContainsFunc(t.Indexes, func(x disk.Index) bool {
		return slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool {
			c := &t.Columns[p.Column]
			return c.IsText() && !collation.Proved(c.Collation)
		})
	})
}

// InScratch reports whether an open table belongs to a Scratch.
func InScratch(r disk.OpenTable) bool { return strings.HasPrefix(r.Table().Path, scratchPrefix) }

// Create creates and opens a table, and sets its Path. Its name need not be unique.
func (s *Scratch) Create(t *disk.Table, autoIncrement uint64) (disk.OpenTable, error) {
	t.Path = scratchPrefix + strconv.FormatUint(s.tables.Add(1), 10)
	engine, err := s.dir.engineFor(t)
	if err == nil {
		err = engine.Create(t, &disk.Details{AutoIncrement: autoIncrement})
	}
	if err != nil {
		return nil, err
	}
	r, err := s.dir.Open(t)
	if err != nil {
		return nil, errors.Join(err, engine.Drop(t))
	}
	return r, nil
}

// Drop closes and removes a table, together with its uncommitted changes.
func (s *Scratch) Drop(r disk.OpenTable) error {
	engine, err := s.dir.engineFor(r.Table())
	if err != nil {
		return err
	}
	return errors.Join(r.Close(), engine.Drop(r.Table()))
}

// Begin starts a transaction. Each table has one user, so no snapshot has to outlast a statement.
func (s *Scratch) Begin(o disk.TransactionOptions) (disk.Transaction, error) {
	o.Isolation, o.Snapshot, o.DelayedSync = disk.ReadCommitted, false, true
	return s.dir.Begin(o)
}

// Close discards all tables.
func (s *Scratch) Close() {
	s.dir.Close() // nothing has to reach the disk
	s.folder.clear()
}
