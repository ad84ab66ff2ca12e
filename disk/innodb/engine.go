package innodb

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/innodb/undo"
	"github.com/pandabeardb/panda/disk/personality"
)

// An Engine reads and writes the InnoDB tables of a data directory.
type Engine struct {
	disk     dio.FS
	pool     *buffer.Pool
	onDamage func(error)       // receives errors that are skipped; nil: damage is an error
	system   *tablespace.Space // nil: only .ibd files exist
	tables   dictionary

	onPurgeFailure func(error) // Options.PurgeFailed

	lastWrites *tablespace.LastWrites // nil unless the engine is replicated

	spaceIDAtOpen uint32 // the highest among the tables; MySQL before 5.5 may not store it in the dictionary header

	unclean error
	hasIbuf bool // the change buffer is not empty

	refusesPrepare atomic.Bool // see RefusePrepare

	foreignKeyCache atomic.Pointer[foreignKeyMap] // nil: must be built again
	definitions     atomic.Uint64                 // the number of DDL commits

	syncKeepsName bool
	personality   personality.Personality

	mode  dio.Mode
	store *store       // nil: read-only
	ddlMu sync.RWMutex // held while a table's definition and data disagree

	opening sync.Mutex // held while a table's file is opened, registered, renamed or removed; taken before mu

	mu                 sync.Mutex // guards Engine.tables and the fields below
	spaces             map[string]*sharedSpace
	states             map[string]*tableState // by table path
	storedKeys         *storedForeignKeys     // nil: must be read from the dictionary
	foreignKeyOrder    map[string]int         // creation order of the foreign keys added since startup; all others are older
	foreignKeysCreated int                    // since startup
}

// A sharedSpace is a reference-counted tablespace that several open tables may use.
type sharedSpace struct {
	*tablespace.Space
	users int
}

// Options configure an Engine.
type Options struct {
	// Damaged receives an error for each part that cannot be read, and reading continues, even in a directory that was
	// not shut down cleanly. If nil, damage is an error.
	Damaged func(error)
	// Write allows changes to tables. If MySQL used the directory last, it must have shut down cleanly.
	Write bool
	// ChangesBytes limits the memory for uncommitted changes and locks. 0 means no limit.
	ChangesBytes int64
	// Replicated says that the engine will get a disk.ReplicatedLog. A transaction's changes then stay in memory until
	// its commit.
	Replicated bool
	// RollBackPrepared makes recovery roll back prepared XA transactions too.
	RollBackPrepared bool
	// Budget is shared by all engines that use the same buffer pool. It is nil if there is only one engine.
	Budget *Budget
	// SyncKeepsName says that syncing a new file makes its name durable too, so that its folder need not be synced.
	SyncKeepsName bool
	// LogSize is the size of the new redo log, if the old one was removed.
	LogSize LogSize
	// Failed, unless nil, is called when a change fails and only crash recovery can determine its outcome.
	Failed func(error)
	// PurgeFailed, unless nil, is called when the purge fails. The purge then tries again later.
	PurgeFailed func(error)
	// NoPageCleaner leaves the writing of dirty pages to the transactions, which makes a simulated disk deterministic.
	NoPageCleaner bool
	// Personality is that of the data directory.
	Personality personality.Personality
}

var systemFile = regexp.MustCompile(`(?i)^ibdata(\d+)$`)

// Open opens the InnoDB files of a data directory and, with Options.Write, runs crash recovery. Without ibdata1
// every table must have its own file.
func Open(folder dio.FS, pool *buffer.Pool, o Options) (e *Engine, err error) {
	var writes *tablespace.LastWrites
	if o.Write && o.Replicated {
		if writes, err = tablespace.OpenLastWrites(folder); err != nil {
			return nil, err
		}
	}
	if e, err = open(folder, pool, o, writes); err != nil {
		writes.Close()
		return nil, err
	}
	e.lastWrites = writes
	return e, nil
}

func open(folder dio.FS, pool *buffer.Pool, o Options, writes *tablespace.LastWrites) (*Engine, error) {
	e := &Engine{disk: folder, pool: pool, personality: o.Personality, onDamage: o.Damaged, syncKeepsName: o.SyncKeepsName, mode: dio.ReadOnly, spaces: map[string]*sharedSpace{}, states: map[string]*tableState{}, foreignKeyOrder: map[string]int{}}
	if o.Write {
		e.mode, e.onPurgeFailure = 0, o.PurgeFailed
	}
	names, err := SystemFiles(folder)
	if err != nil || len(names) == 0 {
		return e, err
	}
	crashed := false
	if o.Write {
		if crashed, err = recoverFiles(folder, names, o.LogSize, writes); err != nil {
			return nil, err
		}
	}
	if e.system, err = tablespace.Open(pool, folder, names, e.mode, false); err != nil {
		return nil, err
	}
	e.system.Files.LastWrites = writes
	canRollBack := func(log []byte) bool { return o.Write && undo.IsOurs(log) }
	if err = e.system.CheckClean(folder, canRollBack); err == nil || o.Damaged != nil {
		e.unclean = err
		e.tables, err = readDictionary(e.system)
		e.spaceIDAtOpen = e.tables.highestSpaceID()
	}
	if err == nil {
		e.hasIbuf, err = hasBufferedChanges(e.system)
	}
	if err == nil && o.Write {
		var s *store
		if s, err = openStore(e, folder); err == nil {
			e.store, s.MaxBytes, s.cleaner.stopped, s.onFailure = s, o.ChangesBytes, o.NoPageCleaner, o.Failed
			if s.keepsChangesInMemory.Store(o.Replicated); o.Budget != nil {
				o.Budget.join(s)
			}
			if !o.RollBackPrepared {
				s.setPreparedAside()
			}
			err = markInUse(folder)
		}
	}
	if err == nil && crashed {
		err = e.recoverFileNames()
	}
	if err != nil && crashed && e.store != nil {
		e.store.fail(err) // Close must not mark the files as clean
	}
	if err == nil && e.store != nil {
		err = e.rollBackRecovered()
	}
	if err == nil && o.Write {
		err = e.recoverBuilds()
	}
	if err == nil && o.Replicated && e.CountPrepared() > 0 {
		err = errPreparedReplica
	}
	if err != nil && o.Damaged != nil {
		o.Damaged(err) // .ibd files can be read without the dictionary
		err = nil
	}
	if err != nil {
		e.Close()
		return nil, err
	}
	return e, nil
}

// recoverFiles brings the files to the state of a clean shutdown. The result `crashed` reports whether recovery was
// needed.
func recoverFiles(folder dio.FS, names []string, size LogSize, writes *tablespace.LastWrites) (crashed bool, err error) {
	if err = tablespace.CheckSystemSize(folder, names); err != nil {
		return false, err
	}
	if err = replaceRemovedLog(folder, names, size); err == nil {
		err = tablespace.RecoverLarge(folder, names)
	}
	if err != nil {
		return false, err
	}
	crashed, err = tablespace.RecoverLog(folder, names, writes, func(skipped []uint32) error {
		if len(skipped) > 0 {
			if err := checkSkippedSpaces(folder, names, skipped); err != nil {
				return err
			}
		}
		return markInUse(folder) // the crashed server may not have left the file, and the empty log will not show the crash
	})
	if errors.Is(err, io.EOF) {
		err = fmt.Errorf("%s is cut short; put back the latest version of the whole file, or restore a backup", names[len(names)-1])
	}
	if f, failed := folder.Open(InUseFile, dio.ReadOnly); failed == nil { // the last start may have ended after it had emptied the log
		crashed = true
		f.Close()
	} else if err == nil && !errors.Is(failed, fs.ErrNotExist) {
		err = failed
	}
	return crashed, err
}

// Unclean returns the error that was ignored because of Options.Damaged: the reason why rows may be missing, stale
// or uncommitted.
func (e *Engine) Unclean() error { return e.unclean }

// SystemFiles returns the names of the system tablespace's files, in order.
func SystemFiles(folder dio.FS) (names []string, err error) {
	files, err := folder.List(".")
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if systemFile.MatchString(f.Name()) && f.Size() >= page.Size {
			names = append(names, f.Name())
		}
	}
	number := func(name string) int { n, _ := strconv.Atoi(name[len("ibdata"):]); return n }
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(number(a), number(b)) })
	return names, nil
}

// Close closes the system tablespace. All tables must be closed first.
func (e *Engine) Close() error {
	defer e.lastWrites.Close() // nothing depends on its last changes
	if e.system == nil {
		return nil
	}
	var err error
	if e.store != nil {
		err = e.store.close()
		for _, s := range e.spaces {
			err = errors.Join(err, s.Close())
		}
	}
	return errors.Join(err, e.system.Close())
}

// Abandon closes the files after a failed start. It leaves them as a crash does, so that the next start recovers them.
func (e *Engine) Abandon(cause error) {
	if e.store != nil {
		e.store.fail(cause)
	}
	e.Close() // it returns the cause
}

// Open opens a table.
func (e *Engine) Open(t *disk.Table) (disk.OpenTable, error) {
	r := &openTable{engine: e, table: t, file: t.Path + ".ibd"}
	entry := e.dictionaryEntry(t.Path)
	if e.store == nil && entry == nil { // MySQL on Windows lowercases names in the dictionary, but not always in file names
		entry = e.dictionaryEntry(strings.ToLower(t.Path))
	}
	var own *tablespace.Space
	err := fs.ErrNotExist
	if e.store == nil || entry == nil || entry.space != 0 { // a server ignores a stray file beside a table in the system tablespace
		own, err = e.acquire(r.file)
	}
	switch {
	case err == nil:
		r.space, r.ownsFile = own, true
	case e.system == nil && errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: %w", t, ErrNoSystemSpace)
	case e.system == nil:
		return nil, err
	case entry == nil:
		return nil, fmt.Errorf("%s: %w", t, ErrNotInDictionary)
	case entry.space != 0:
		return nil, fmt.Errorf("%s: %w: %w", t, ErrTablespaceMissing, err)
	default:
		r.space = e.system
	}
	if entry != nil && entry.space != r.space.ID {
		entry = nil // the file was copied from another server: ignore the dictionary
	}
	if err = r.open(entry); err == nil && entry != nil {
		if err = checkColumns(t, entry.columns); err != nil && e.onDamage != nil {
			e.onDamage(fmt.Errorf("%s: %w", t, err))
			err = nil
		}
	}
	if err != nil {
		r.Close()
		return nil, fmt.Errorf("%s: %w", t, err)
	}
	return r, nil
}

// acquire opens a table's .ibd file, or adds a reference if it is already open.
func (e *Engine) acquire(name string) (*tablespace.Space, error) {
	if s := e.acquireOpen(name); s != nil {
		return s, nil
	}
	e.opening.Lock()
	defer e.opening.Unlock()
	if s := e.acquireOpen(name); s != nil {
		return s, nil
	}
	s, err := tablespace.Open(e.pool, e.disk, []string{path.Clean(name)}, e.mode, false)
	if err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.spaces[name] = &sharedSpace{s, 1}
	return s, nil
}

// acquireOpen adds a reference to a file, or returns nil if the file is not open.
func (e *Engine) acquireOpen(name string) *tablespace.Space {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.spaces[name]
	if s == nil {
		return nil
	}
	s.users++
	return s.Space
}

func (e *Engine) release(name string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.spaces[name]
	if s.users--; s.users > 0 || e.store != nil { // dirty pages must be flushed first
		return nil
	}
	delete(e.spaces, name)
	return s.Close()
}
