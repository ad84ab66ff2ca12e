package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/archive"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/csv"
	"github.com/pandabeardb/panda/disk/datadir/inventory"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/myisam"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/internal/syncmap"
)

// A Dir is the data directory of a server, or a single directory of table files.
type Dir struct {
	path         string
	disk         dio.FS
	innodbDisk   dio.FS // the same files, as InnoDB accesses them
	pool         *buffer.Pool
	o            Options
	personality  personality.Personality
	running      error // set if a running server has locked the directory
	singleSchema bool  // the tables are in the directory itself

	descriptors *descriptorCache     // Dir.disk, as its concrete type
	snapshots   *snapshotFS          // the file system that Dir.descriptors wraps
	inventory   *inventory.Inventory // nil without Options.Inventory

	syncKeepsName bool                   // the result of the function syncKeepsName
	creating      atomic.Pointer[string] // the path of the table whose .frm file is not valid yet

	triggerNames syncmap.Map // by folder, the first result of listTriggerNames
	triggersMu   sync.Mutex  // serializes changes of .TRG and .TRN files, and Protect

	aliases     syncmap.Map // by table path, the results of findAliases
	seenOrphans syncmap.Map // the paths at which IsOrphan searches for partitions
	droppedFrom syncmap.Map // the folders in which the removal of an InnoDB table's files may not be durable

	suspectLists   syncmap.Map // the paths of the tables that checkPartitionList examines
	searchUnlisted sync.Once   // calls findUnlisted in a read-only directory

	ddlMu      sync.Mutex // serializes changes of definitions
	exchangeMu sync.Mutex // held while exchangeLogFile exists; taken before ddlMu
	// unfinishedDDL is the path of a partitioned table whose logged operation could be neither completed nor undone.
	unfinishedDDL atomic.Pointer[string]
	halfDone      atomic.Pointer[error] // see leaveToRecovery

	stampMu   sync.Mutex // serializes the making of the stamp and of witnessFile
	recovered []string   // what recovery has done, for Audit

	purgeLog atomic.Pointer[func(error)] // see LogPurgeFailures
	prepared []disk.RecoveredTransaction // until TakePrepared

	locks   []*os.File
	innodb  func() (any, error) // see innodbOf
	myisam  *myisam.Engine
	csv     *csv.Engine
	archive *archive.Engine
}

// LogPurgeFailures sets the function that is called each time InnoDB fails to remove old row versions.
func (d *Dir) LogPurgeFailures(log func(error)) { d.purgeLog.Store(&log) }

func (d *Dir) purgeFailed(err error) {
	if log := d.purgeLog.Load(); log != nil {
		(*log)(err)
	}
}

// innodbOf returns the directory's InnoDB engine, which the first call opens. It is not a method, because no field or method
// of Dir may name the engine's type; see package syncmap.
func innodbOf(d *Dir) (*innodb.Engine, error) {
	e, err := d.innodb()
	return e.(*innodb.Engine), err
}

// Options configures a Dir.
type Options struct {
	PoolBytes int64 // size of the buffer pool
	// Force reads files that were not closed cleanly and skips damaged parts. Each such problem is reported to Damaged,
	// possibly from several goroutines at once.
	Force   bool
	Damaged func(error)
	// Write allows changes, and locks the files as a server does. The previous server must have been stopped. A new
	// directory is initialized.
	Write bool
	// Failed, unless nil, is called when a sync has failed or the files need recovery, before any caller gets the error. The
	// outcome of a commit is then unknown, so a server exits.
	Failed func(error)
	// ForceMyISAMRepair lets the repair after a crash drop unreadable rows. A replica always drops them, because its
	// log restores them.
	ForceMyISAMRepair bool
	// BackUpMyISAM is myisam.Options.BackUp. A replica needs no such copy.
	BackUpMyISAM bool
	// Warn is myisam.Options.Warn.
	Warn func(string)
	// RollBackPrepared rolls back the prepared XA transactions.
	RollBackPrepared bool
	// LogFiles and LogFileBytes size a new redo log; 0: MySQL's default.
	LogFiles     int
	LogFileBytes int64
	// SyncKeepsName means that syncing a new file also makes its name durable. Open detects this automatically.
	SyncKeepsName bool
	// Replica opens the directory for a cluster. Without it, Write is refused for a directory that has a ReplicaFile.
	Replica bool
	// Budget is memory that several directories share. It replaces PoolBytes.
	Budget *Budget
	// Inventory enables an inventory.Inventory if the directory is on a real disk. It needs Write.
	Inventory bool
	// Personality is given to a new directory.
	Personality personality.Personality
	// RequirePersonality refuses an existing directory that has another personality.
	RequirePersonality bool

	scratch bool // the files are discarded when the process exits
	dryRun  bool
}

// uncommittedMemoryDivisor limits the changes of open transactions to this fraction (1/n) of memory.
const uncommittedMemoryDivisor = 3

// defaultPoolBytes is enough for the upper levels of large B-trees and for read-ahead.
const defaultPoolBytes = 128 << 20

// Open opens a directory.
func Open(path string, o Options) (*Dir, error) {
	folder, err := dio.ReadOnlyFolder(path)
	if err == nil && o.Write {
		folder, err = dio.Folder(path)
		folder, o.Force = withOwner(folder, path), false
	}
	if err != nil {
		return nil, err
	}
	return open(folder, path, o)
}

// OpenFolder opens a directory on any file system, such as a simulated one. It takes no file locks.
func OpenFolder(folder dio.FS, o Options) (*Dir, error) { return open(folder, "", o) }

// open opens a file system. `path` is where its files are locked, or "" if it is not on a disk.
func open(folder dio.FS, path string, o Options) (_ *Dir, err error) {
	if o.PoolBytes == 0 {
		o.PoolBytes = defaultPoolBytes
	}
	switch {
	case !o.Force:
		o.Damaged = nil
	case o.Damaged == nil:
		o.Damaged = func(error) {}
	}
	if !o.Write {
		folder = &caseFoldingFS{FS: folder}
	}
	var files *inventory.Inventory
	if o.Inventory {
		files = inventory.New(path, folder, dio.Boot(), o.Failed)
	}
	if o.Failed != nil {
		folder = dio.WatchSyncs(folder, o.Failed)
	}
	snapshots := newSnapshotFS(folder)
	descriptors := newDescriptorCache(snapshots)
	folder = descriptors
	innodbFolder := folder
	if files != nil {
		folder, innodbFolder = files.TableFS(descriptors), files.InnoDBFS(descriptors)
	}
	d := &Dir{path: path, disk: folder, innodbDisk: innodbFolder, descriptors: descriptors, snapshots: snapshots, inventory: files, o: o}
	d.syncKeepsName = o.SyncKeepsName || path != "" && syncKeepsName(path)
	names, err := d.listFRMFiles(".")
	if err != nil {
		return nil, err
	}
	p := probe{dir: d}
	if o.Write && !o.Replica && p.has(ReplicaFile) {
		return nil, ErrReplica
	}
	d.singleSchema = len(names) > 0 && !p.has("mysql/db.frm") // a full data directory has no tables at its top level
	if p.err != nil {
		return nil, p.err
	}
	if d.personality, err = parsePersonality(d.readFile(PersonalityFile)); err != nil {
		return nil, err
	}
	if o.Write && !d.singleSchema {
		if err := d.checkNotLater(); err != nil {
			return nil, err
		}
		server := d.findUnsignedCreator()
		defer func() { err = attributeFailure(err, server) }()
	}
	var shared *innodb.Budget
	if o.Budget != nil {
		d.pool, shared = o.Budget.pool, o.Budget.engines.(*innodb.Budget)
	} else if d.pool = buffer.New(o.PoolBytes); o.Write {
		memlimit.PlanCache(int64(d.pool.Pages()) * buffer.PageSize)
	}
	if o.Write && !d.singleSchema {
		err = d.initialize()
	}
	if err == nil {
		err = d.checkPersonality()
	}
	if err == nil && path != "" {
		err = d.lockAll()
	}
	if err == nil && o.Write {
		err = d.prepareRecovery()
	}
	if err == nil && o.Write {
		err = d.syncFoldersAfterCrash()
	}
	if err != nil {
		d.unlock()
		return nil, err
	}
	files.Resume()
	d.innodb = sync.OnceValues(func() (any, error) {
		e, err := innodb.Open(innodbFolder, d.pool, innodb.Options{Damaged: o.Damaged, Write: o.Write, SyncKeepsName: d.syncKeepsName, Replicated: o.Replica, Budget: shared,
			RollBackPrepared: o.RollBackPrepared, Personality: d.personality, LogSize: d.logSize(), Failed: o.Failed, PurgeFailed: d.purgeFailed, NoPageCleaner: path == "", ChangesBytes: memlimit.Available() / uncommittedMemoryDivisor})
		if err == nil && o.Write {
			err = errors.Join(recoverDDL(d, e), settleAll(d, e))
		}
		return e, err
	})
	d.myisam = myisam.Open(folder, myisam.Options{Damaged: o.Damaged, Write: o.Write, ForceRepair: o.ForceMyISAMRepair || o.Replica, Unchecked: o.scratch, Boot: d.myisamBoot(),
		BackUp: o.BackUpMyISAM && !o.Replica, IsTransient: isAlterCopy, IsCatalog: isSystemTable, Warn: o.Warn})
	d.archive, d.csv = archive.New(folder, o.Write, d.boot()), csv.New(folder, o.Write, d.boot(), o.Damaged)
	if o.Write { // crash recovery finishes before any table is opened
		e, err := innodbOf(d)
		for _, step := range []func() error{d.recoverPartitionDDL, d.recoverExchange, d.removeLeftovers, d.recoverRenames, d.markPersonality, d.resumePrepared} {
			if err == nil { // removeLeftovers would drop the copy that a failed step still needs
				err = step()
			}
		}
		if err != nil {
			if e != nil { // its cleaner would otherwise write to the files after a retry has opened them
				e.Abandon(err)
			}
			d.unlock()
			return nil, err
		}
	}
	return d, nil
}

// boot returns dio.Boot, or 0 for a file system that may lose writes while the host stays up.
func (d *Dir) boot() uint32 {
	if d.path == "" {
		return 0
	}
	return dio.Boot()
}

// myisamBoot returns the value for myisam.Options.Boot. The value includes the device number, because a snapshot of the
// volume lacks unsynced writes even on the same host. It is 0 for a replica, which must recover by itself and replays
// its log.
func (d *Dir) myisamBoot() uint32 {
	info, err := os.Stat(d.path)
	if err != nil || d.o.Replica || d.boot() == 0 {
		return 0
	}
	return d.boot() ^ uint32(info.Sys().(*syscall.Stat_t).Dev)<<1
}

// serverFiles matches the files that a running server locks.
var serverFiles = regexp.MustCompile(`(?i)^ibdata\d+$|^ib_logfile\d+$|\.ibd$`)

// tableFiles matches the files that a running server keeps open for the tables that it uses.
var tableFiles = regexp.MustCompile(`\.(MYD|MYI|ibd)$`)

// lockAll locks the files that a server would lock.
func (d *Dir) lockAll() error {
	files, err := d.disk.List(".")
	if err != nil {
		return err
	}
	for _, f := range files {
		// A database that is a link to another disk has no ibdata1 above it, and no server locks MyISAM's files.
		if d.singleSchema && tableFiles.MatchString(f.Name()) && isOpenForWriting(filepath.Join(d.path, f.Name())) {
			if !d.o.Force {
				return ErrRunning
			}
			d.running = ErrRunning
		}
		if !serverFiles.MatchString(f.Name()) {
			continue
		}
		held, err := lockFile(filepath.Join(d.path, f.Name()), d.o.Write)
		switch {
		case errors.Is(err, ErrRunning) && d.o.Force:
			d.running = err
		case err != nil:
			return err
		case held != nil:
			d.locks = append(d.locks, held)
		}
	}
	return nil
}

func (d *Dir) unlock() {
	d.inventory.Close()
	for _, f := range d.locks {
		f.Close()
	}
	d.locks = nil
}

// Inventory returns the directory's inventory, or nil if Options.Inventory is not set.
func (d *Dir) Inventory() *inventory.Inventory { return d.inventory }

// Unclean returns the error that Options.Force has overridden. That error explains why rows may be missing, stale or
// uncommitted.
func (d *Dir) Unclean() error {
	if d.running != nil {
		return d.running
	}
	if e, err := innodbOf(d); err == nil {
		return e.Unclean()
	}
	return nil
}

// Close releases the directory. Its tables must be closed first.
func (d *Dir) Close() error {
	defer d.unlock()
	for _, t := range d.TakePrepared() {
		t.LeavePrepared()
	}
	err := errors.Join(d.myisam.Close(), d.syncDrops())
	if e, failed := innodbOf(d); failed == nil {
		err = errors.Join(err, e.Close())
	}
	return err
}

// A Name is a table's name in UTF-8. Path is the path of its files without their extensions.
type Name struct {
	Schema, Table, Path string
}

func (n Name) String() string { return n.Schema + "." + n.Table }

// SchemaNames lists the databases. Each Path is the directory with a trailing slash.
func (d *Dir) SchemaNames() (schemas []Name, err error) {
	if d.singleSchema {
		full, err := filepath.Abs(d.path)
		return []Name{{Schema: collation.TableName(filepath.Base(full))}}, err
	}
	folders, err := d.disk.List(".")
	for _, f := range folders {
		if isDirectory(d.path, f) && !isForeignFile(f.Name()) {
			schemas = append(schemas, Name{Schema: collation.TableName(f.Name()), Path: f.Name() + "/"})
		}
	}
	return schemas, err
}

// Tables lists the tables and views of a database, or of all databases if `schema` is empty.
func (d *Dir) Tables(schema string) (names []Name, err error) {
	schemas, err := d.SchemaNames()
	if err != nil {
		return nil, err
	}
	for _, s := range schemas {
		if schema != "" && s.Schema != schema {
			continue
		}
		its, err := d.TablesOf(s)
		if errors.Is(err, fs.ErrNotExist) { // the database has just been dropped
			continue
		}
		if err != nil {
			return nil, err
		}
		names = append(names, its...)
	}
	if len(names) == 0 {
		err = ErrNoTables
	}
	return names, err
}

// TablesOf lists the tables and views of one of the SchemaNames.
func (d *Dir) TablesOf(schema Name) (names []Name, err error) {
	files, err := d.listFRMFiles(path.Clean(schema.Path))
	for _, file := range files {
		names = append(names, Name{schema.Schema, collation.TableName(file), schema.Path + file})
	}
	return names, err
}

// isDirectory reports whether an entry is a directory or a symbolic link to one. The directories of large databases are
// often links. A link that cannot be examined counts as a directory, so that listing it reports the error.
func isDirectory(root string, f os.FileInfo) bool {
	if f.IsDir() {
		return true
	}
	info, err := os.Stat(filepath.Join(root, f.Name()))
	return err == nil && info.IsDir() || f.Mode()&os.ModeSymlink != 0 && ReadFailure(err) != nil
}

// isForeignFile reports whether a name cannot come from a server: lost+found, or a dot file such as those that macOS
// creates.
func isForeignFile(name string) bool { return name == "lost+found" || strings.HasPrefix(name, ".") }

// listFRMFiles returns the names of a directory's .frm files, without the extension.
func (d *Dir) listFRMFiles(folder string) (names []string, err error) {
	files, err := d.disk.List(folder)
	for _, f := range files {
		name, ok := strings.CutSuffix(f.Name(), ".frm")
		if !ok && !d.o.Write {
			name, ok = strings.CutSuffix(f.Name(), ".FRM")
		}
		if ok && !strings.HasPrefix(name, mysqlScratchPrefix) && !isForeignFile(name) && !d.isBeingCreated(folder+"/"+name) {
			names = append(names, name)
		}
	}
	return names, err
}

// Find looks up a table by name. In read-only mode, case matters only if two names differ only in case. An empty schema
// searches all databases.
func (d *Dir) Find(schema, table string) (Name, error) {
	if exact := PathOf(schema, table); d.o.Write && schema != "" && !d.singleSchema { // avoids listing what may be thousands of files
		switch exists, err := d.exists(exact + ".frm"); {
		case err != nil:
			return Name{}, err
		case exists && !d.isBeingCreated(exact):
			if err := d.checkNoAlias(exact); err != nil {
				return Name{}, err
			}
			return Name{schema, table, exact}, nil
		case !strings.HasPrefix(schema, "#") && !strings.HasPrefix(table, "#"): // only a name with the prefix #mysql50# can have a different file name
			return Name{}, fmt.Errorf("%s.%s: %w", schema, table, ErrNoTable)
		}
	}
	names, err := d.Tables(schema)
	if errors.Is(err, ErrNoTables) {
		names, err = d.Tables("")
	}
	if err != nil {
		return Name{}, err
	}
	if d.singleSchema { // the directory's name may differ from the original database's
		schema = ""
	}
	var exact, near []Name
	for _, n := range names {
		switch {
		case (schema == "" || n.Schema == schema) && n.Table == table:
			exact = append(exact, n)
		case (schema == "" || strings.EqualFold(n.Schema, schema)) && strings.EqualFold(n.Table, table):
			near = append(near, n)
		}
	}
	if len(exact) == 0 && !d.o.Write {
		exact = near
	}
	asked := strings.TrimPrefix(schema+"."+table, ".")
	switch len(exact) {
	case 0:
		return Name{}, fmt.Errorf("%s: %w", asked, ErrNoTable)
	case 1:
		return exact[0], nil
	}
	return Name{}, fmt.Errorf("%s: %w: %s, %s", asked, ErrAmbiguousTable, exact[0], exact[1])
}

// Definition reads a table's .frm.
func (d *Dir) Definition(n Name) (*disk.Table, error) {
	t, err := frm.ReadTable(d.disk, n.Path)
	if errors.Is(err, frm.ErrChecksum) && d.o.Force {
		d.o.Damaged(err)
	} else if err != nil {
		return nil, err
	}
	t.Schema, t.Name = n.Schema, n.Table
	return t, nil
}

func (d *Dir) readFile(name string) ([]byte, error) { return frm.ReadFile(d.disk, name) }
