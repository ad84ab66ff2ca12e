package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/durable"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// stagingName is where a restore builds its result, inside the destination, which may be a mount point.
	stagingName = ".panda-restore"
	// FunctionsState is the name under which a keyspace persists Redis's libraries.
	FunctionsState = "redis functions"
	// sequenceGap keeps a restored node from issuing CAS tokens that the original issued after the backup.
	sequenceGap = 1 << 36
	partBytes   = 4 << 20 // of a container in one record
)

// A Destination says where and how a backup is restored into files.
type Destination struct {
	Dir string
	// TablesOnTop makes Dir a MySQL data directory. Otherwise it is a node's data folder, with the tables in mysql/.
	TablesOnTop bool
	Parts       Parts
	Replay      *Replay // nil: the tables stay as they were at the backup
}

// Restored is what a restore has done.
type Restored struct {
	Keys, KeyBytes int64 // KeyBytes is about the memory that they need
	Evicted        int64 // by a running node, for lack of memory
	Tables         bool
	Replayed       Replayed
	// Unprotected names the protocols that needed a login at the backup, and need none at the destination.
	Unprotected []string
}

// Restore writes a backup into a new or empty directory, which stays so after an error.
func (b *Backup) Restore(ctx context.Context, to Destination, p *Progress) (r Restored, err error) {
	keys, tables := to.Parts.Keys && b.Keys != nil && !to.TablesOnTop, to.Parts.Tables && b.Tables != nil
	switch {
	case !keys && !tables:
		return r, errors.New("the backup does not have the part that is asked for")
	case to.Replay != nil && !tables:
		return r, errors.New("the binary log applies to tables, and none are restored")
	case isWithin(to.Dir, b.Dir):
		return r, fmt.Errorf("%s is inside the backup", to.Dir)
	}
	var logs []string
	if to.Replay != nil {
		if logs, err = to.Replay.find(&b.Manifest); err != nil {
			return r, err
		}
	}
	staging, end, err := prepareDestination(to.Dir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, end(err != nil)) }()
	if keys {
		r.Unprotected = b.Keys.Logins
		if err := b.restoreKeys(ctx, staging, p, &r); err != nil {
			return r, err
		}
	}
	if r.Tables = tables; tables {
		if err := b.restoreTables(ctx, staging, topology.HomeShard, b.Tables, p); err != nil {
			return r, err
		}
		if !to.TablesOnTop {
			if err := b.restoreShards(ctx, staging, p); err != nil {
				return r, err
			}
		}
	}
	if to.Replay != nil {
		if r.Replayed, err = to.Replay.run(ctx, filepath.Join(staging, tablesDir), b.Tables, logs, p); err != nil {
			return r, err
		}
	}
	if to.TablesOnTop {
		staging = filepath.Join(staging, tablesDir)
	}
	if ctx.Err() != nil {
		return r, ctx.Err()
	}
	return r, publish(staging, to.Dir)
}

// prepareDestination creates and locks the staging directory. end removes it, and with failed also a directory that was new.
func prepareDestination(dir string) (staging string, end func(failed bool) error, err error) {
	entries, err := os.ReadDir(dir)
	created := errors.Is(err, fs.ErrNotExist)
	if err != nil && !created {
		return "", nil, err
	}
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return isLostAndFound(e) || e.Name() == stagingName })
	if len(entries) > 0 {
		return "", nil, fmt.Errorf("%s is not empty: it has %s. A restore replaces nothing; name a new directory, or move this one away", dir, entries[0].Name())
	}
	if err := durable.MkdirAll(dir, 0o750); err != nil {
		return "", nil, err
	}
	lock, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return "", nil, errors.Join(fmt.Errorf("another restore is writing to %s", dir), lock.Close())
	}
	staging = filepath.Join(dir, stagingName)
	if err := cmp.Or(os.RemoveAll(staging), os.Mkdir(staging, dirMode)); err != nil { // a killed restore leaves one
		return "", nil, errors.Join(err, lock.Close())
	}
	return staging, func(failed bool) error {
		defer lock.Close()
		err := os.RemoveAll(staging)
		if failed && created {
			os.Remove(dir) // it stays if something is in it
		}
		return err
	}, nil
}

// publish moves the result into dir. Under root, the files get the owner of dir.
func publish(staging, dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 && owner.Uid != 0 {
		err := filepath.WalkDir(staging, func(name string, _ fs.DirEntry, err error) error {
			return cmp.Or(err, os.Lchown(name, int(owner.Uid), int(owner.Gid)))
		})
		if err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(staging)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if _, err := os.Lstat(filepath.Join(dir, e.Name())); err == nil {
			return fmt.Errorf("%s appeared during the restore; has a server started there?", filepath.Join(dir, e.Name()))
		}
	}
	for _, e := range entries {
		if err := durable.Rename(filepath.Join(staging, e.Name()), filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// restoreTables copies the files and runs crash recovery, so that the directory is that of a stopped server.
func (b *Backup) restoreTables(ctx context.Context, staging string, shard int, t *Tables, p *Progress) error {
	p.begin("restoring tables", Size(t.Files))
	dir := filepath.Join(staging, folderOfShard(shard))
	if err := os.Mkdir(dir, dirMode); err != nil {
		return err
	}
	buffer := make([]byte, copyBytes)
	for _, f := range t.Files {
		if err := b.restoreFile(ctx, f, filepath.Join(staging, f.Name), buffer, p); err != nil {
			return err
		}
	}
	if err := syncDirs(staging, folderOfShard(shard), t.Files); err != nil {
		return err
	}
	p.begin("recovering tables", 0)
	folder, err := dio.Folder(dir)
	if err == nil { // the copy of a replica becomes an ordinary directory
		_, err = replicated.Disown(folder, sql.SharedStateFile)
	}
	if err != nil {
		return fmt.Errorf("recovering the tables: %w", err)
	}
	d, err := datadir.Open(dir, datadir.Options{Write: true})
	if err != nil {
		return fmt.Errorf("recovering the tables: %w", err)
	}
	checkMyISAM(d)
	return d.Close()
}

// checkMyISAM opens each MyISAM table, which checks one that was in use during the backup and marks it as closed. A table
// that the server could not open either stays as it is.
func checkMyISAM(d *datadir.Dir) {
	names, _ := d.Tables("")
	for _, name := range names {
		t, err := d.Definition(name)
		if err != nil || strings.EqualFold(t.Engine, "InnoDB") {
			continue
		}
		if rows, err := d.Open(t); err == nil {
			rows.Close()
		}
	}
}

func (b *Backup) restoreFile(ctx context.Context, f File, name string, buffer []byte, p *Progress) error {
	if f.isDir() {
		return os.Mkdir(name, dirMode)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	if err = b.copyFile(ctx, file, f, buffer, p); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

// restoreKeys writes all keys as one snapshot, from which a node starts in any mode of persistence.
func (b *Backup) restoreKeys(ctx context.Context, staging string, p *Progress, r *Restored) error {
	if err := b.verify(ctx, b.Keys.files(), p); err != nil {
		return err
	}
	folder, err := dio.Folder(staging)
	if err != nil {
		return err
	}
	file, err := snapshot.Create(folder, ".", snapshot.Options{CreatedMS: time.Now().UnixMilli()})
	if err != nil {
		return err
	}
	w := &snapshotWriter{file: file, sequences: make([]uint64, slab.Slots)}
	err = b.eachReplay(ctx, p, func(from *replay) error {
		for slot, sequence := range from.store.Sequences() {
			w.sequences[slot] = max(w.sequences[slot], sequence+sequenceGap)
		}
		return from.eachItem(func(item *record.Record, stored uint16) error {
			r.Keys++
			from.look(item, stored, func(it slab.Item) {
				r.KeyBytes += int64(it.Weight())
				w.addItem(item, it)
			})
			return cmp.Or(w.failure, ctx.Err())
		})
	})
	if err == nil {
		err = w.finish(b.Keys.Functions)
	}
	if err != nil {
		return errors.Join(err, file.Abandon())
	}
	return nil
}

// A snapshotWriter collects records into the frames of a snapshot.
type snapshotWriter struct {
	file      *snapshot.Writer
	sequences []uint64
	value     []byte
	records   []byte
	count     int
	failure   error
}

func (w *snapshotWriter) addItem(r *record.Record, it slab.Item) {
	if !it.IsObject() {
		w.value = it.AppendValue(w.value[:0])
		r.Value = w.value
		w.add(r)
		return
	}
	for from := []byte(nil); ; r.Kind = record.KindPart {
		w.value, from = it.AppendPacked(w.value[:0], from, partBytes)
		r.Value = w.value
		if w.add(r); from == nil {
			return
		}
	}
}

func (w *snapshotWriter) add(r *record.Record) {
	if len(w.records)+len(r.Value) > copyBytes {
		w.flush()
	}
	w.records = record.Append(w.records, r)
	w.count++
}

func (w *snapshotWriter) flush() {
	if w.count > 0 && w.failure == nil {
		w.failure = w.file.Append(w.records, w.count)
	}
	w.records, w.count = w.records[:0], 0
}

func (w *snapshotWriter) finish(functions [][]byte) error {
	if len(functions) > 0 {
		w.add(&record.Record{Kind: record.KindState, Key: []byte(FunctionsState), Value: new(rdb.Encoder).AppendFunctions(nil, functions)})
	}
	if w.flush(); w.failure != nil {
		return w.failure
	}
	if err := w.file.Finish(0, w.sequences); err != nil {
		return err
	}
	return w.file.Publish()
}
