package appliance

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/aof"
)

// ErrDump means that a Redis dump or append-only file cannot be loaded.
var ErrDump = errors.New("[redis] the dump cannot be loaded")

// dumpFolder returns the directory of dump.rdb: redis-server's dir, or the data directory, or "" if there is none.
func (p *redisPart) dumpFolder() string {
	switch {
	case p.config.AsRedis:
		return p.config.Redis.Settings.Text("dir")
	case p.config.Persist.On():
		return p.config.Persist.Folder
	}
	return ""
}

// newSaver returns the writer of dump.rdb, or nil if there is no directory for it.
func (p *redisPart) newSaver() *rdb.Saver {
	if p.dumpFolder() == "" {
		return nil
	}
	var folder string // of the dump that is being written; dir may change meanwhile
	s := &rdb.Saver{
		File: func() (dio.FS, string, error) {
			folder = p.dumpFolder()
			disk, err := dio.Folder(folder)
			return disk, p.config.Redis.Settings.Text("dbfilename"), err
		},
		Ended: func(s rdb.State) {
			if s.Err != nil {
				p.log.Warn("Background saving error", "error", s.Err)
				return
			}
			p.log.Info("DB saved on disk", "keys", s.Keys, "took", s.Took.Round(time.Millisecond).String())
		},
	}
	if p.config.Persist.On() {
		s.Whole = func(disk dio.FS, temporary, name string) error {
			p.filesMu.Lock()
			defer p.filesMu.Unlock()
			return recordKnownDump(p.config.Persist.Folder, disk, filepath.Join(folder, name), temporary, name) // a crash may leave either file
		}
	} else {
		s.Whole = func(dio.FS, string, string) error { return p.retireEarlierLogs() }
	}
	return s
}

// supersedeDump is called when dir or dbfilename has changed. A file that already has the dump's new name is not a
// restored backup, and must not replace the log at the next start.
func (p *redisPart) supersedeDump() error {
	c := p.config
	if !c.AsRedis || !c.Persist.On() {
		return nil
	}
	p.filesMu.Lock()
	defer p.filesMu.Unlock()
	dump := filepath.Join(p.dumpFolder(), c.Redis.Settings.Text("dbfilename"))
	if !isThere(dump) || isKnownDump(c.Persist.Folder, dump) {
		return nil
	}
	return addKnownDump(c.Persist.Folder, dump)
}

// loadFiles loads the files chosen by findFiles, before clients are served.
func (p *redisPart) loadFiles() (err error) {
	if p.server != nil {
		defer p.config.Redis.Settings.CarryFiles(config.CarriedChanges().Redis)
	}
	s := &p.source
	if s.path == "" {
		return nil
	}
	defer p.answerLoadingSoon()()
	_, limit := p.node.store.MemoryBytes()
	if err := p.setLimit(0); err != nil { // as in Redis, maxmemory applies only after loading
		return err
	}
	defer func() { err = errors.Join(err, p.setLimit(limit)) }()
	names := []string{s.path}
	if info, statErr := os.Stat(s.path); statErr == nil && info.IsDir() {
		if names, err = p.appendOnlyFiles(s.path); err != nil {
			return fmt.Errorf("%w: %w", ErrDump, err)
		}
	}
	for i, name := range names {
		err := p.loadFile(name)
		if errors.Is(err, aof.ErrEnd) && i == len(names)-1 && p.config.Redis.Settings.On("aof-load-truncated") {
			p.log.Warn("[redis] the file ends in an incomplete command or transaction, which was not run", "file", name)
			err = nil
		}
		if err != nil {
			return fmt.Errorf("%w: %s: %w", ErrDump, name, err)
		}
	}
	return p.persistLoaded()
}

func (p *redisPart) appendOnlyFiles(folder string) (names []string, err error) {
	manifest, err := os.ReadFile(filepath.Join(folder, manifestName(p.config)))
	if err == nil {
		names, err = aof.Files(manifest)
	}
	for i := range names {
		names[i] = filepath.Join(folder, names[i])
	}
	return names, err
}

// loadFile loads a dump, an append-only file, or an append-only file that begins with a dump.
func (p *redisPart) loadFile(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	notify, end := p.loadProgress(name, info.Size())
	defer end()
	show := func(read int64) {
		p.percent.store(read, info.Size())
		if notify(read); p.config.Loading != nil {
			p.config.Loading()
		}
	}
	head := make([]byte, 16)
	m, _ := f.ReadAt(head, 0)
	rest := io.Reader(f)
	if rdb.IsDump(head[:m]) {
		left := false
		whole := name == p.config.Redis.Settings.Text("dbfilename") // no commands follow
		if rest, left, err = p.loadDump(f, whole, show); err != nil {
			return err
		}
		if left { // keep a copy of the file, because the next dump would replace it
			kept := unused(name + ".before")
			if err := os.Link(name, kept); err != nil {
				return err
			}
			p.log.Warn("[redis] the dump is kept as " + kept)
		}
	}
	began, read := time.Now(), &counted{in: rest, show: show}
	r := aof.NewReader(read)
	done, err := p.server.Replay(func() ([][]byte, error) {
		p.awaitLog()
		return r.Next()
	})
	if done.Failed > 0 {
		p.log.Warn("[redis] commands in the file have failed, so the data may differ from Redis's", "file", name, "failed", done.Failed, "first", done.FirstFailure)
	}
	if read.n > 0 {
		p.log.Info(fmt.Sprintf("DB loaded from append only file: %.3f seconds", time.Since(began).Seconds()), "commands", done.Commands)
	}
	return err
}

// counted is a reader that reports its progress.
type counted struct {
	in   io.Reader
	n    int64
	show func(int64)
}

func (c *counted) Read(b []byte) (int, error) {
	n, err := c.in.Read(b)
	c.n += int64(n)
	c.show(c.n)
	return n, err
}

// loadDump loads a dump. It returns the input that follows, and whether it skipped module data. Unless the dump is the
// whole data set, expired keys are loaded too, because later commands may extend their expiry.
func (p *redisPart) loadDump(f io.Reader, whole bool, show func(int64)) (rest io.Reader, left bool, err error) {
	began := time.Now()
	r, err := rdb.NewReader(f, show)
	if err != nil {
		return nil, false, err
	}
	l := loader{part: p, space: object.NewSpace(p.node.store, p.node.store.Handle(0), p.node.objects), nowMS: began.UnixMilli()}
	l.space.SetLate(!whole)
	if err := l.run(r); err != nil {
		return nil, false, err
	}
	if len(r.Functions) > 0 {
		if err := p.server.LoadFunctions(r.Functions); err != nil {
			return nil, false, fmt.Errorf("functions: %w", err)
		}
	}
	p.log.Info(fmt.Sprintf("DB loaded from disk: %.3f seconds", time.Since(began).Seconds()), "keys", l.loaded, "expired", l.expired)
	left = len(r.Modules) > 0
	if left {
		p.log.Warn("[redis] skipped the auxiliary module data in the dump", "modules", r.Modules)
	}
	return r.Rest(), left, nil
}

// loader puts the keys of a dump into the store.
type loader struct {
	part            *redisPart
	space           *object.Space
	nowMS           int64
	loaded, expired int64
}

func (l *loader) run(r *rdb.Reader) error {
	databases := l.part.config.Redis.Settings.Int("databases")
	for r.Next() {
		if int64(r.DB) >= databases {
			return fmt.Errorf("key %.100q is in database %d: raise databases, which is %d", r.Name, r.DB, databases)
		}
		l.space.Select(r.DB)
		l.space.Lock(r.Name, l.nowMS)
		if l.space.Over(r.ExpiresAtMS) {
			l.space.Unlock()
			l.expired++
			continue
		}
		err := r.Restore(l.space)
		l.space.Unlock()
		switch {
		case err == nil:
			l.loaded++
		case errors.Is(err, object.ErrTooLong):
			return fmt.Errorf("key %.100q (%d bytes) or its value is too long: keys and strings have at most %d bytes here; remove it in Redis and save again", r.Name, len(r.Name), slab.MaxKeyLen)
		case errors.Is(err, rdb.ErrModule):
			return fmt.Errorf("key %.100q: %w; remove it in Redis and save again, or copy the other keys with panda import", r.Name, err)
		case errors.Is(err, object.ErrMemory):
			return fmt.Errorf("%w after %d keys: it is larger than the memory of the machine or cgroup", err, l.loaded)
		default:
			return err
		}
		l.part.awaitLog()
	}
	return r.Err()
}

// checkDatabases looks for recovered keys in databases that clients cannot select. It refuses to start
// redis-server. Under panda serve it only warns, so that the other servers start.
func (p *redisPart) checkDatabases() error {
	if p.node.keyspace == nil {
		return nil
	}
	databases := min(p.config.Redis.Settings.Int("databases"), object.DatabasesMax)
	counts := make([]slab.KeyCount, object.DatabasesMax-databases)
	p.node.store.CountKeys(counts, uint16(databases), time.Now().UnixMilli(), nil)
	for i, count := range slices.Backward(counts) {
		if count.Keys == 0 {
			continue
		}
		cause := fmt.Sprintf("%s has keys in database %d: raise databases, which is %d", p.config.Persist.Folder, databases+int64(i), databases)
		if p.config.AsRedis {
			return fmt.Errorf("%w: %s", ErrPersist, cause)
		}
		p.log.Warn("[redis] " + cause)
		break
	}
	return nil
}

// awaitLog waits until the log has room for the first loop's changes.
func (p *redisPart) awaitLog() {
	if p.node.keyspace == nil || !p.node.keyspace.Logs() {
		return
	}
	for _, full := p.node.keyspace.Loop(0).Full(); full; _, full = p.node.keyspace.Loop(0).Full() {
		time.Sleep(time.Millisecond)
	}
}

// loadProgress returns functions that report a load's progress to the configured progress bar, or else to the log.
func (p *redisPart) loadProgress(name string, total int64) (show func(read int64), end func()) {
	if f := p.config.Redis.Progress; f != nil {
		return f("loading "+name, total)
	}
	said := time.Now()
	return func(read int64) {
		if time.Since(said) >= recoveryProgressEvery {
			said = time.Now()
			p.log.Info("Loading "+name, "bytes", read, "of", total, "percent", 100*read/max(total, 1))
		}
	}, func() {}
}

// unsavedField carries the number of changes that the last dump lacks through an upgrade or warm restart.
const unsavedField = "redis_unsaved_changes"

// inheritedChanges returns the number that appendUnsavedField added in the previous process.
func (p *redisPart) inheritedChanges() int64 {
	n, _ := strconv.ParseInt(fieldOf(p.node.store.Restart().State, unsavedField), 10, 64) // 0 without the field
	return n
}

// appendUnsavedField adds that number to the state that the next process gets.
func (p *redisPart) appendUnsavedField(state []slab.Field) []slab.Field {
	n := p.inheritedChanges()
	if p.server != nil && p.loaded {
		n = p.server.UnsavedChanges()
	}
	if n == 0 {
		return state
	}
	return setField(state, slab.Field{Name: unsavedField, Value: strconv.FormatInt(n, 10)})
}

// saveDump writes dump.rdb at shutdown if save points are configured. The loops have stopped.
func (p *redisPart) saveDump() error {
	s := p.saver
	if s == nil || p.server == nil || p.node.store == nil {
		return nil
	}
	s.Stop()
	if !p.savesAtShutdown() || p.saved && s.State().Changes == s.Keyspace.Changes() {
		return nil
	}
	p.log.Info("Saving the final RDB snapshot before exiting.")
	return s.Save(false)
}

// warnIfUnwritable reports at the start what the first save would find only after clients have written.
func (p *redisPart) warnIfUnwritable() {
	if p.server == nil || !p.server.SavesAtEnd() {
		return
	}
	if err := unix.Access(p.dumpFolder(), unix.W_OK); err != nil {
		p.log.Warn("[redis] the keys cannot be saved, because this user cannot write to dir", "dir", p.dumpFolder(), "uid", os.Getuid(), "error", err)
	}
}

func (p *redisPart) savesAtShutdown() bool {
	return p.config.AsRedis && p.node.next == nil && p.loaded && p.server.SavesAtEnd()
}

// saveBeforeShutdown writes the final dump while reads are still served. If that fails it returns false, and the node
// keeps running so that no data is lost.
func (p *redisPart) saveBeforeShutdown() bool {
	s, server := p.saver, p.server
	if s == nil || server == nil || !p.savesAtShutdown() || server.EndsAnyway() {
		return true
	}
	server.HoldWrites()
	s.Stop()
	p.log.Info("Saving the final RDB snapshot before exiting.")
	err := s.Save(false)
	if p.saved = err == nil; p.saved {
		return true
	}
	p.log.Error("Error trying to save the DB, can't exit.", "error", err)
	s.GoOn()
	server.GoOn()
	return false
}
