package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// ReplicaFile marks a directory that belongs to a cluster. Only the cluster's log may change that directory.
const ReplicaFile = "panda-replica"

// ErrReplica reports an attempt to change a cluster's directory from outside the cluster.
var ErrReplica = errors.New("the directory is a replica in a cluster, and changing it here would bypass the cluster's log; " +
	"connect to the cluster, or work on a copy without the file " + ReplicaFile)

// LastWritesFile is where a replica records its last writes, in order to detect outdated table files.
const LastWritesFile = tablespace.LastWritesFile

// An AgeCheck looks for a table file that is older than the replica's last write to it.
type AgeCheck struct {
	Outdated string // the name of such a file, or ""
	absent   []uint32
}

// CheckAges begins the check of a closed directory. It skips files that it cannot read; Open or a later statement
// reports those.
func CheckAges(folder dio.FS) (c AgeCheck) {
	c.Outdated, c.absent, _ = tablespace.FindOutdated(newDescriptorCache(folder))
	return c
}

// Finish completes the check once the directory is open and its dictionary is loaded.
func (c *AgeCheck) Finish(d *Dir) {
	if e, err := innodbOf(d); err == nil {
		c.Outdated = e.FindReplacedFile(c.absent)
	}
}

// A Budget is the memory that the directories of one node share: the buffer pool, and the limit on uncommitted changes.
type Budget struct {
	pool    *buffer.Pool
	engines any // an *innodb.Budget; see innodbOf
}

func budgetWith(pool *buffer.Pool) *Budget { return &Budget{pool: pool, engines: new(innodb.Budget)} }

// NewBudget returns a Budget with one buffer pool. A size of 0 means the default.
func NewBudget(poolBytes int64) *Budget {
	b := budgetWith(buffer.New(cmp.Or(poolBytes, defaultPoolBytes)))
	memlimit.PlanCache(int64(b.pool.Pages()) * buffer.PageSize)
	return b
}

// SyncMyISAM makes the changes of MyISAM tables durable.
func (d *Dir) SyncMyISAM() error { return d.myisam.Sync() }

// TableID returns InnoDB's number for a table, and 0 for other engines. For a partitioned table it returns a hash of
// the numbers of all partitions.
func (d *Dir) TableID(t *disk.Table) uint64 {
	e, err := innodbOf(d)
	if err != nil {
		return 0
	}
	if len(t.Partitions) == 0 {
		return e.TableID(t.Path)
	}
	const multiplier = 0x9e3779b97f4a7c15
	var hash uint64
	_, paths, _ := d.listPartitions(t) // if this fails, the table cannot be opened either
	for _, at := range paths {
		hash = (hash + e.TableID(at)) * multiplier
	}
	return hash
}

// OwnsBadPage reports whether err means that a page of this directory, as opposed to a page of a Scratch, has a wrong
// checksum or cannot be read.
func (d *Dir) OwnsBadPage(err error) bool {
	page, ok := errors.AsType[*buffer.PageError](err)
	return ok && page.Pool == d.pool && (IsWrongChecksum(page) || errors.Is(page, buffer.ErrPastEOF) || errors.Is(page, syscall.EIO))
}

// OwnsDamage reports whether an error comes from a damaged or missing file of one of the directory's tables.
func (d *Dir) OwnsDamage(err error) bool {
	if page, ok := errors.AsType[*buffer.PageError](err); ok && page.Pool != nil {
		return d.OwnsBadPage(err)
	}
	return IsDamage(err) || IsDataLost(err) || errors.Is(err, frm.ErrDamaged) || errors.Is(err, frm.ErrFormat)
}

// CheckDefined returns an error that wraps frm.ErrDamaged if a table has data but no .frm file. A table can be in that
// state temporarily during DDL.
func (d *Dir) CheckDefined(schema, table string) error {
	n := Name{schema, table, PathOf(schema, table)}
	if isDefined, err := d.exists(n.Path + ".frm"); err != nil || isDefined {
		return err
	}
	if t, err := d.InferTable(n); err != nil || t.Engine == "MEMORY" && t.Partitions == nil {
		return err
	}
	return missingDefinition(n)
}

func missingDefinition(n Name) error {
	return fmt.Errorf("%s.frm: %w: it is missing", n.Path, frm.ErrDamaged)
}

// CheckFiles reads the definition and the triggers of a table or view again, and looks for its .ibd files. An open table
// goes on working without these files.
func (d *Dir) CheckFiles(schema, table string) error {
	n := Name{schema, table, PathOf(schema, table)}
	t, err := d.Definition(n)
	switch {
	case errors.Is(err, frm.ErrView):
		_, err = d.View(n)
		return err
	case errors.Is(err, fs.ErrNotExist):
		return missingDefinition(n)
	case err != nil:
		return err
	}
	paths := []string{n.Path}
	if len(t.Partitions) > 0 {
		if _, paths, err = d.listPartitions(t); err != nil {
			return err
		}
	}
	for _, path := range paths {
		if e, err := innodbOf(d); err == nil && e.HasOwnFile(path) {
			if exists, err := d.exists(path + ".ibd"); !exists {
				return cmp.Or(err, fmt.Errorf("%s.ibd: %w", path, innodb.ErrTablespaceMissing))
			}
		}
	}
	_, err = d.Triggers(n)
	return err
}

// IsReplica reports whether the directory was opened for a cluster.
func (d *Dir) IsReplica() bool { return d.o.Replica }

// Failed returns the error after which the directory must be opened again, or nil.
func (d *Dir) Failed() error {
	if err := d.halfDone.Load(); err != nil {
		return *err
	}
	e, err := innodbOf(d)
	if err != nil {
		return err
	}
	return e.Failed()
}

// AllowSpilling is innodb.Engine.AllowSpilling.
func (d *Dir) AllowSpilling(allowed bool) {
	if e, err := innodbOf(d); err == nil {
		e.AllowSpilling(allowed)
	}
}
