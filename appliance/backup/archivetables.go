package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/durable"
)

// answerWaitMax is how long a node may be silent before a round goes on without that node's shard.
const answerWaitMax = 10 * time.Second

// A gapError means that a series cannot be continued.
type gapError struct{ error }

// A tableArchiver runs the jobs that write series of tables.
type tableArchiver struct {
	*Archiver
	resumed atomic.Bool // a job has tried to continue the newest series of an earlier process
}

// A tableSeries is a series of tables that is being written.
type tableSeries struct {
	*series
	archiver  *Archiver
	job       *job
	backup    *Backup
	journal   *journal
	shards    map[int]*shardCopy
	unchecked []File // the files of the full copy that checkCopy examines next
}

// A shardCopy is the copy of one shard's binary log.
type shardCopy struct {
	shard     int
	settings  string
	cursor    mysqld.LogCursor
	last      extent // the extent of the file that the cursor is in
	unlogging bool   // tables are being changed without the binary log
	call      *call  // nil: not connected

	recorded eventStates      // as in the journal
	reported []sql.EventState // as reported by the last pull
}

func (a *tableArchiver) run(ctx context.Context, j *job) error {
	var s *tableSeries
	var err error
	if !a.resumed.Swap(true) {
		if s, err = a.resume(j.era); err != nil {
			a.service.Log.Warn("[archive] the newest backup of the tables cannot be continued", "error", err)
		}
	}
	if s == nil {
		if s, err = a.begin(ctx, j); err != nil {
			return err
		}
	}
	s.job = j
	defer s.disconnect()
	j.progress(s.From, s.through, nil)
	for last := false; ; {
		more, err := s.round(ctx)
		if _, gap := errors.AsType[gapError](err); gap || ctx.Err() != nil || last && (!more || err != nil) {
			return err
		}
		if home := s.shard(topology.HomeShard); home.cursor.Inexact && !home.unlogging && j.hurry() {
			a.service.Log.Warn("[archive] the binary log lacks changes, for example after sql_log_bin = 0 or an edit of table files, so a new full copy is being taken; a restore to a time before that copy and after those changes needs --allow-inexact")
		}
		if j.progress(s.From, s.through, err); more && err == nil {
			continue
		}
		select {
		case <-j.finish:
			last = true
		case <-time.After(untilNextSecond()):
		}
	}
}

// resume returns the newest series, or nil.
func (a *tableArchiver) resume(current era) (*tableSeries, error) {
	l, err := listSeries(a.Dir, tablesPart)
	if err != nil || len(l.all) == 0 {
		return nil, err
	}
	newest := l.all[len(l.all)-1]
	if now := time.Now(); newest.Era.Number != current.Number || later(newest.From, newest.through).After(now) {
		return nil, errClockSetBack
	}
	return a.open(newest)
}

// begin takes a backup, and starts a series from it.
func (a *tableArchiver) begin(ctx context.Context, j *job) (*tableSeries, error) {
	if layout, _, err := a.locate(ctx); err != nil {
		return nil, err
	} else if layout != nil {
		if moving, err := a.service.Cluster.IsMoving(ctx); err != nil || moving { // the end of each move would make the copy useless
			return nil, cmp.Or(err, errors.New("a database has yet to move to its shard; wait for panda cluster spread, or cancel it"))
		}
	}
	s := &series{dir: a.newSeriesDir(tablesPart, 0), seriesHead: seriesHead{Slots: bitsOf([]uint16{0}), Era: j.era, Follows: j.follows}}
	if err := markUnfinished(s.dir); err != nil {
		return nil, err
	}
	m, err := take(ctx, a.dial, s.dir, Parts{Tables: true}, false, new(Progress), func(text string) { a.service.Log.Warn("[archive] " + text) })
	if err != nil {
		return nil, errors.Join(err, removeUnfinished(s.dir))
	}
	for _, shard := range m.allShards() {
		if shard.Time.After(s.From) {
			s.From = shard.Time
		}
		if reason := unlogged(&shard.SnapshotState); reason != "" {
			a.service.Log.Warn("[archive] a restore will need --allow-inexact: " + reason)
		}
	}
	if _, err = createJournal(s.dir, s.seriesHead); err != nil {
		return nil, errors.Join(err, removeUnfinished(s.dir))
	}
	a.service.Log.Info("[archive] a backup of the tables was taken", "in", s.dir)
	return a.open(s)
}

func (a *Archiver) open(stored *series) (*tableSeries, error) {
	b, err := Open(stored.dir)
	if err != nil {
		return nil, err
	}
	s := &tableSeries{series: stored, archiver: a, backup: b, shards: map[int]*shardCopy{}}
	for _, t := range b.allShards() {
		if t.Binlog == nil || !t.Settings.Complete {
			return nil, t.wrap(errors.New("the server has no binary log, or runs an older release"))
		}
		s.shards[t.Shard] = &shardCopy{shard: t.Shard, settings: t.Settings.Digest(), recorded: eventStates{},
			cursor: mysqld.LogCursor{Next: mysqld.Position{File: t.Binlog.File}, Marked: *t.Binlog, Mark: t.BinlogMark}}
	}
	s.journal, err = stored.eachEntry(func(e *entry) bool {
		s.advance(e)
		return true
	})
	if err == nil {
		err = os.Truncate(s.journal.name, s.journal.size)
	}
	return s, err
}

// shard returns the copy of a shard's log. If the shard is newer than the backup, the copy begins with the log's first
// event.
func (s *tableSeries) shard(number int) *shardCopy {
	if s.shards[number] == nil {
		s.shards[number] = &shardCopy{shard: number, recorded: eventStates{}}
	}
	return s.shards[number]
}

// advance applies a journal entry to the series.
func (s *tableSeries) advance(e *entry) {
	for shard, states := range e.Events {
		s.shard(shard).recorded.add(states, s.through, e.At, time.Time{})
	}
	s.through = e.Through
	for _, f := range e.Files {
		if f.Cursor != nil {
			s.shard(f.Shard).cursor, s.shard(f.Shard).last = *f.Cursor, f
		}
	}
}

func (s *tableSeries) disconnect() {
	for _, c := range s.shards {
		c.disconnect()
	}
}

func (c *shardCopy) disconnect() {
	if c.call != nil {
		c.call.close()
		c.call = nil
	}
}

// locate returns the cluster's layout and the nearest node of each shard. The layout is nil for a node's own tables.
func (a *Archiver) locate(ctx context.Context) (*topology.Layout, map[int]route.NodeID, error) {
	s := a.service
	if s.servesShards() {
		ctx, cancel := context.WithTimeout(ctx, answerWaitMax)
		defer cancel()
		if layout, nodes, err := s.Cluster.Holders(ctx); layout != nil {
			return layout, nodes, err
		}
	}
	if s.Tables.DataDir() == "" {
		return nil, nil, errors.New("the node serves no tables at the moment")
	}
	return nil, map[int]route.NodeID{topology.HomeShard: s.self()}, nil
}

// checkedFilesMax limits how many files are checked for existence in each round, so that a copy of many tables does not
// delay the log.
const checkedFilesMax = 100

// checkCopy checks that a subset of the full copy's files still exists. The log is useless without the full copy.
func (s *tableSeries) checkCopy() (err error) {
	if len(s.unchecked) == 0 {
		s.unchecked = s.backup.Files()
	}
	n := min(len(s.unchecked), checkedFilesMax)
	for _, f := range s.unchecked[:n] {
		err = cmp.Or(err, checkNotLost(filepath.Join(s.dir, f.Name), f.Size))
	}
	s.unchecked = s.unchecked[n:]
	return err
}

// round copies the new events from the logs of all shards, and adds a journal entry. The result `more` reports whether
// any log has more to copy.
func (s *tableSeries) round(ctx context.Context) (more bool, err error) {
	if err := s.checkCopy(); err != nil {
		return false, err
	}
	began := time.Now()
	layout, nodes, err := s.archiver.locate(ctx)
	switch {
	case nodes == nil:
		return false, err
	case (layout != nil) != s.backup.Tables.Replica:
		return false, gapError{errors.New("the node has started or stopped serving a cluster's tables")}
	case !placesAlike(layout, s.backup.Layout):
		return false, gapError{errors.New("databases are being spread")}
	}
	e := &entry{Through: s.through, Events: map[int][]sql.EventState{}}
	var mu sync.Mutex
	var pulling sync.WaitGroup
	for shard, node := range nodes {
		c := s.shard(shard)
		pulling.Go(func() {
			files, complete, failed := c.pull(ctx, s, request{Op: opBinlog, Node: node, Tables: true, Sharded: layout != nil, Shard: shard})
			mu.Lock()
			defer mu.Unlock()
			if failed != nil {
				err = errors.Join(err, (&ShardTables{Shard: shard}).wrap(failed))
				return
			}
			e.Files, more = append(e.Files, files...), more || !complete
			if changed := c.recorded.changes(c.reported); changed != nil {
				e.Events[shard] = changed
			}
		})
	}
	pulling.Wait()
	if e.At = time.Now(); err == nil && !more {
		e.Through = began
	} else if len(e.Files) == 0 {
		return more, err
	}
	if failed := s.job.checkClock(); failed != nil {
		return false, failed
	}
	if failed := s.journal.add(e); errors.Is(failed, fs.ErrNotExist) {
		return false, gapError{failed}
	} else if failed != nil {
		return false, errors.Join(err, failed)
	}
	s.advance(e)
	return more, err
}

// pull stores the events after the cursor, and returns the files that have grown. If only the archive's disk fails, the
// connection stays open, so that the server does not purge its log files.
func (c *shardCopy) pull(ctx context.Context, s *tableSeries, q request) (grown []extent, complete bool, err error) {
	if q.Sharded && q.Node == 0 {
		return nil, false, errors.New("no live node has the shard")
	}
	if c.call != nil && c.call.node != q.Node {
		c.disconnect()
	}
	if q.Cursor, q.Settings = c.cursor, c.settings; c.call == nil {
		c.call, err = s.archiver.dial.call(ctx, q)
	} else {
		c.call.conn.SetDeadline(time.Now().Add(answerWaitMax))
		err = c.call.wrap(writeMessage(c.call.conn, q))
	}
	w := &logWriter{dir: s.dir, shard: c.shard, last: c.last}
	defer w.closeFile()
	for err == nil {
		c.call.conn.SetDeadline(time.Now().Add(answerWaitMax))
		var r report
		switch kind, payload, failed := c.call.in.next(); {
		case failed != nil:
			err = c.call.wrap(failed)
		case kind == frameData && len(w.grown) > 0:
			w.write(payload)
		case kind != frameMessage || json.Unmarshal(payload, &r) != nil || r.File != "" && !filepath.IsLocal(r.File):
			err = errProtocol
		case r.Gap != "":
			err = gapError{errors.New(r.Gap)}
		case r.File != "":
			w.openFile(r.File)
		case r.Log != nil:
			if w.closeFile(); len(w.grown) > 0 {
				w.grown[len(w.grown)-1].Cursor = r.Log
			}
			c.unlogging, c.reported = r.Unlogging, r.Events
			return w.grown, r.Complete, w.failure
		}
	}
	c.disconnect()
	return nil, false, err
}

// A logWriter appends to the files of a shard's log. After a failure it does nothing.
type logWriter struct {
	dir     string
	shard   int
	last    extent // the newest file's extent, as recorded in the journal
	grown   []extent
	file    *os.File
	failure error
}

func (w *logWriter) openFile(name string) {
	w.closeFile()
	e, flags := extent{Name: path.Join(binlogDir, logFolder(w.shard), name), Shard: w.shard}, os.O_WRONLY|os.O_CREATE
	if e.Name == w.last.Name {
		e.Size, e.Sum, flags = w.last.Size, w.last.Sum, os.O_WRONLY
	}
	if w.grown = append(w.grown, e); w.failure != nil {
		return
	}
	name = filepath.Join(w.dir, e.Name)
	_, err := os.Stat(filepath.Join(w.dir, journalName))
	if err == nil && e.Size == 0 {
		err = durable.MkdirAll(filepath.Dir(name), dirMode)
	}
	if err == nil {
		w.file, err = os.OpenFile(name, flags, fileMode)
	}
	if err == nil && e.Size == 0 {
		err = durable.SyncDir(filepath.Dir(name))
	}
	if err == nil {
		err = w.cutBack(e.Size)
	}
	if w.failure = err; errors.Is(err, fs.ErrNotExist) {
		w.failure = gapError{err}
	}
}

// cutBack removes the data that the journal does not record.
func (w *logWriter) cutBack(size int64) error {
	info, err := w.file.Stat()
	switch {
	case err != nil || info.Size() == size:
		return err
	case info.Size() < size:
		return gapError{fmt.Errorf("%s was truncated", w.file.Name())}
	}
	return w.file.Truncate(size)
}

func (w *logWriter) write(data []byte) {
	if e := &w.grown[len(w.grown)-1]; w.failure == nil {
		_, w.failure = w.file.WriteAt(data, e.Size)
		e.add(data)
	}
}

func (w *logWriter) closeFile() {
	if w.file != nil {
		w.failure = cmp.Or(w.failure, w.file.Sync())
		w.failure, w.file = cmp.Or(w.failure, w.file.Close()), nil
	}
}
