package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/appliance/staging"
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
	// UsersFile is the ACL file with Redis's users in a restored data folder.
	UsersFile = "users.acl"
	// warningsMax bounds the warnings of one restore, since a log may have millions of inexact statements.
	warningsMax = 20
	// FunctionsState is the name under which a keyspace persists Redis's libraries.
	FunctionsState = "redis functions"
	// sequenceGap keeps a restored node from issuing CAS tokens that the original issued after the backup.
	sequenceGap = 1 << 36
	partBytes   = 4 << 20 // the maximum number of a container's bytes in one record
)

// A Destination says where and how a backup is restored into files.
type Destination struct {
	Dir string
	// TablesOnTop makes Dir a MySQL data directory. Otherwise Dir is a node's data folder, with the tables in mysql/.
	TablesOnTop bool
	Parts       Parts
	Replay      *Replay // nil: the tables stay as they were at the backup
	// Inexact allows a result that may differ from the server's data: the reasons become warnings instead of errors.
	Inexact bool
	// OwnerOfParent applies if root creates Dir. Dir then gets the owner of its parent directory, as a service's data
	// folder requires.
	OwnerOfParent bool
}

// Restored is the result of a restore.
type Restored struct {
	Keys, KeyBytes int64 // KeyBytes is the approximate memory that the keys need
	Evicted        int64 // keys that a running node evicted for lack of memory
	Tables         bool
	TableBytes     int64
	Shards         int // not counting the home shard
	FoldsNames     bool
	Replayed       Replayed
	Users          bool // UsersFile was written
	// Unprotected names the protocols that required a login when the backup was taken, but require none at the
	// destination.
	Unprotected          []string
	Warnings             []string
	KeysTime, TablesTime time.Time // of the data from an archive
	NodeBytes            int64     // the largest memory limit of the nodes that had the keys
}

const postponedWarning = "WARNING: some keys expire in about 206 years, because panda import had postponed their times; " +
	"run `panda import --restore-expiry --to URL` on the restored node"

// countKey records that an item is restored.
func (r *Restored) countKey(item *record.Record, nowMS int64) {
	if r.Keys++; migration.IsPostponed(item.ExpiryMS, nowMS) && !slices.Contains(r.Warnings, postponedWarning) {
		r.Warnings = append(r.Warnings, postponedWarning)
	}
}

// A restorer builds one restored directory.
type restorer struct {
	Restored
	ctx      context.Context
	to       Destination
	progress *Progress
	staging  string
	// onInexact is called with each problem that Destination.Inexact allows, and with the time of the last event. It
	// may be nil.
	onInexact func(reason string, at time.Time)
	eventTime time.Time
}

func (r *restorer) warn(text string) {
	switch {
	case slices.Contains(r.Warnings, text):
	case len(r.Warnings) < warningsMax:
		r.Warnings = append(r.Warnings, text)
	case len(r.Warnings) == warningsMax:
		r.Warnings = append(r.Warnings, "further warnings are left out")
	}
}

// inexact reports a reason why the result may differ from the server's data. It returns an error unless the operator
// has accepted inexact results.
func (r *restorer) inexact(reason string) error {
	if !r.to.Inexact {
		return fmt.Errorf("%s; --allow-inexact restores anyway", reason)
	}
	if r.onInexact != nil {
		r.onInexact(reason, r.eventTime)
	}
	r.warn("WARNING: " + reason)
	return nil
}

// Restore writes a backup into a new or empty directory. After an error the directory is as it was before.
func (b *Backup) Restore(ctx context.Context, to Destination, p *Progress) (_ Restored, err error) {
	r := &restorer{ctx: ctx, to: to, progress: p}
	keys, tables := to.Parts.Keys && b.Keys != nil && !to.TablesOnTop, to.Parts.Tables && b.Tables != nil
	var logs map[int]*shardLog
	switch {
	case !keys && !tables:
		err = errors.New("the backup does not have the requested part")
	case to.Replay != nil && !tables:
		err = errors.New("--until replays the binary log, but this restore includes no tables; to restore keys to a point in time, use an archive")
	case isWithin(to.Dir, b.Dir):
		err = fmt.Errorf("%s is inside the backup", to.Dir)
	case to.Replay == nil:
	case keys && (Size(b.Keys.files()) > 0 || len(b.Keys.Functions) > 0):
		r.warn("WARNING: the keys are restored as of the backup, not the --until time, since only an archive has their log. --only tables leaves them out")
	case keys:
		r.warn("the backup has no keys, and keys that were written later are not in the binary log")
	}
	if reason := b.Keys.doubt(); err == nil && keys && reason != "" {
		err = r.inexact(reason)
	}
	if reason := b.tablesDoubt(); err == nil && tables && reason != "" {
		err = r.inexact(reason)
	}
	if err == nil && to.Replay != nil {
		logs, err = r.findLogs(b)
	}
	if err != nil {
		return r.Restored, err
	}
	err = r.build(func() (err error) {
		if keys {
			err = r.restoreKeys(b)
		}
		if tables && err == nil {
			err = r.restoreShards(b, logs)
		}
		return err
	})
	return r.Restored, err
}

// build calls fill to write into the staging directory, and moves the result into the destination.
func (r *restorer) build(fill func() error) (err error) {
	dir, end, err := staging.Prepare(r.to.Dir, r.to.OwnerOfParent)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end(err)) }()
	r.staging = dir
	if err := cmp.Or(fill(), r.ctx.Err()); err != nil {
		return err
	}
	if r.to.TablesOnTop {
		dir = filepath.Join(dir, tablesDir)
	}
	return staging.Publish(dir, r.to.Dir)
}

// shardsOf returns the shards of a backup that are restored to the destination.
func (r *restorer) shardsOf(b *Backup) []ShardTables {
	all := b.allShards()
	if r.to.TablesOnTop && len(all) > 1 {
		r.warn("this is only the home shard; --data DIR also restores the spread databases")
		return all[:1]
	}
	return all
}

// restoreShards restores the home shard, and beside it the spread shards. `logs` is nil, or has one log per shard.
func (r *restorer) restoreShards(b *Backup, logs map[int]*shardLog) error {
	shards := r.shardsOf(b)
	r.Tables, r.Shards, r.FoldsNames = true, len(shards)-1, b.Tables.Settings.FoldsNames
	for i := range shards {
		s := &shards[i]
		r.TableBytes += Size(s.Files)
		err := r.restoreTables(b, s)
		if err == nil && logs != nil {
			err = r.replay(s, logs[s.Shard], b.Tables.Replica)
		} else if err == nil {
			err = r.storeGTIDs(s, s.GTIDs)
		}
		if err != nil {
			return s.wrap(err)
		}
	}
	if b.Layout == nil || r.to.TablesOnTop {
		return nil
	}
	return writeLayout(r.staging, *b.Layout, shards[1:])
}

func (s *ShardTables) wrap(err error) error {
	if s.Shard == topology.HomeShard {
		return err
	}
	return fmt.Errorf("shard %d: %w", s.Shard, err)
}

// restoreTables copies the files and runs crash recovery, so that the directory looks like that of a cleanly stopped
// server.
func (r *restorer) restoreTables(b *Backup, s *ShardTables) error {
	r.progress.begin("restoring tables", Size(s.Files))
	dir := filepath.Join(r.staging, folderOfShard(s.Shard))
	if err := durable.MkdirAll(dir, dirMode); err != nil || s.Files == nil { // if there are no files, the replay initializes the directory
		return err
	}
	buffer, pages := make([]byte, copyBytes), s.checkPages(b.Dir)
	for _, f := range s.Files {
		check := pages.file(f)
		err := r.restoreFile(b, f, check, buffer)
		if damage := check.damage(b.Dir); err == nil && damage != nil {
			err = r.inexact(damage.Error())
		}
		if err != nil {
			return err
		}
	}
	if err := syncDirs(r.staging, folderOfShard(s.Shard), s.Files); err != nil {
		return err
	}
	r.progress.begin("recovering tables", 0)
	if err := r.recoverTables(dir); err != nil {
		return fmt.Errorf("recovering the tables: %w", err)
	}
	return nil
}

func (r *restorer) recoverTables(dir string) error {
	folder, err := dio.Folder(dir)
	if err == nil { // the copy of a replica becomes an ordinary directory
		err = replicated.Disown(folder, sql.SharedStateFile)
	}
	if err != nil {
		return err
	}
	copies, err := datadir.WithoutCopies(folder, func() error { // earlier releases backed up such copies
		d, err := datadir.Open(dir, datadir.Options{Write: true, RollBackPrepared: true}) // the binary log has those that were committed later
		if err != nil {
			return err
		}
		checkMyISAM(d)
		return d.Close()
	})
	for _, file := range copies {
		r.warn("WARNING: " + file + " is a copy of another .ibd file. Until you move it out of the data directory, backups fail, and the server does not start after a crash")
	}
	return err
}

// checkMyISAM opens each MyISAM table. If a table was in use during the backup, opening it triggers a check and marks
// it as closed. A table that cannot be opened is left unchanged, since the original server could not have opened it
// either.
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

func (r *restorer) restoreFile(b *Backup, f File, check io.Writer, buffer []byte) error {
	name := filepath.Join(r.staging, f.Name)
	if f.isDir() {
		return os.Mkdir(name, dirMode)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	if err = b.copyFile(r.ctx, io.MultiWriter(file, check), f, buffer, r.progress); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

// restoreKeys writes all keys as one snapshot, which a node can load in any persistence mode.
func (r *restorer) restoreKeys(b *Backup) error {
	ctx, p := r.ctx, r.progress
	if err := b.verify(ctx, b.Keys.files(), p); err != nil {
		return err
	}
	for _, n := range b.Keys.Nodes {
		r.NodeBytes = max(r.NodeBytes, n.LimitBytes)
	}
	if r.Unprotected, r.Users = b.Keys.Logins, b.Keys.Users != nil; r.Users {
		if err := durable.WriteFile(filepath.Join(r.staging, UsersFile), []byte(strings.Join(b.Keys.Users, "\n")+"\n"), fileMode); err != nil {
			return err
		}
	}
	folder, err := dio.Folder(r.staging)
	if err != nil {
		return err
	}
	nowMS := time.Now().UnixMilli()
	file, err := snapshot.Create(folder, ".", snapshot.Options{CreatedMS: nowMS})
	if err != nil {
		return err
	}
	w := &snapshotWriter{file: file, sequences: make([]uint64, slab.Slots)}
	err = b.eachReplay(ctx, p, func(from *replay) error {
		for slot, sequence := range from.store.Sequences() {
			w.sequences[slot] = max(w.sequences[slot], sequence+sequenceGap)
		}
		return from.eachItem(func(item *record.Record, stored uint16) error {
			r.countKey(item, nowMS)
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
	if len(w.records)+len(r.Key)+len(r.Value) > copyBytes {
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
