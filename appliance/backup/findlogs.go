package backup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
	"github.com/pandabeardb/panda/cluster/topology"
)

// A Replay says how far a restore applies the logs that were written after the backup.
type Replay struct {
	Dir string // holds the home shard's log files, and a subdirectory for each spread shard; "" means where the server kept them
	// The replay stops at the first transaction that either has a statement at or after Time or ends after Position.
	// If both are zero it applies the whole log.
	Time     time.Time
	Position mysqld.Position
}

// logFolder names the directory with a shard's log files, within Replay.Dir or an archive.
func logFolder(shard int) string { return "shard-" + strconv.Itoa(shard) }

// logNumber splits the name of a log's file.
func logNumber(name string) (base string, number int, ok bool) {
	extension := filepath.Ext(name)
	number, err := strconv.Atoi(strings.TrimPrefix(extension, "."))
	return strings.TrimSuffix(name, extension), number, err == nil
}

// isAfter reports whether a position comes after another position in the same log.
func isAfter(a, b mysqld.Position) bool {
	_, i, _ := logNumber(a.File)
	_, j, _ := logNumber(b.File)
	return i > j || i == j && a.Offset > b.Offset
}

func formatTime(t time.Time) string { return t.Local().Format(time.DateTime + " MST") }

// findLogs returns the log of each shard that is restored, and checks that each log continues from the backup.
func (r *restorer) findLogs(b *Backup) (map[int]*shardLog, error) {
	shards, logs := r.shardsOf(b), map[int]*shardLog{}
	if len(shards) > 1 && r.to.Replay.Position.File != "" {
		return nil, errors.New("each shard has its own log, so --until needs a time instead of a position")
	}
	for i := range shards {
		s := &shards[i]
		err := r.checkLogged(&s.SnapshotState)
		if err == nil {
			logs[s.Shard], err = r.to.Replay.find(b, s)
		}
		if err != nil {
			return nil, s.wrap(err)
		}
	}
	return logs, r.checkLayout(b)
}

// checkLogged returns an error if the server may have changed tables without logging the changes.
func (r *restorer) checkLogged(s *mysqld.SnapshotState) error {
	if s.Binlog == nil {
		return errors.New("the server had no binary log when the backup was taken")
	}
	if reason := unlogged(s); reason != "" {
		return r.inexact(reason)
	}
	return nil
}

// unlogged describes the changes that a server does not log, or returns "".
func unlogged(s *mysqld.SnapshotState) string {
	switch {
	case s.Settings.Filtered:
		return "the binary log lacks the changes that binlog-do-db or binlog-ignore-db has filtered out"
	case s.UnloggedSlave:
		return "the server was a slave without log-slave-updates, so its binary log lacks its master's changes"
	}
	return ""
}

// checkLayout returns an error if databases may have moved to shards that the backup lacks.
func (r *restorer) checkLayout(b *Backup) error {
	if b.Layout == nil && b.LayoutPath == "" {
		return nil
	}
	now, err := sqlcluster.ReadLayout(b.LayoutPath)
	switch {
	case err != nil && b.Layout == nil:
		r.warn("if you have run panda cluster spread since the backup, the spread databases are missing")
	case err != nil && (len(b.Shards) < b.Layout.SpreadShards || len(b.Layout.AtHome) > 0):
		return r.inexact("the cluster's present layout is unknown, and databases that went to a new shard after the backup would be missing")
	case err != nil:
	case !placesAlike(now, b.Layout):
		return r.inexact("databases were spread after the backup, and those that have moved would be missing")
	case len(now.Shards) > len(b.Shards) && !r.to.TablesOnTop:
		return r.inexact("the cluster has created a shard since the backup, and that shard's databases would be missing")
	}
	return nil
}

// moment returns an upper bound on the time of a shard's copy.
func (b *Backup) moment(s *ShardTables) time.Time {
	if !s.Time.IsZero() {
		return s.Time
	}
	if info, err := os.Stat(filepath.Join(b.Dir, manifestName)); err == nil && len(b.Shards) > 0 {
		return info.ModTime()
	}
	return b.Time
}

func (r *Replay) find(b *Backup, s *ShardTables) (*shardLog, error) {
	from := s.Binlog
	if moment := b.moment(s); !r.Time.IsZero() && r.Time.Before(moment) {
		return nil, fmt.Errorf("the backup was taken at %s, which is later than the --until time; use an earlier backup", formatTime(moment))
	}
	base, _, _ := logNumber(from.File)
	if stopBase, _, _ := logNumber(r.Position.File); r.Position.File != "" && (stopBase != base || isAfter(*from, r.Position)) {
		return nil, fmt.Errorf("the --until position must be at or after the backup's position (%s), in a log file with the same base name", from)
	}
	dir, advice := r.Dir, "use --binlog-dir to name the directory that holds the log"
	if s.Shard != topology.HomeShard {
		dir, advice = filepath.Join(dir, logFolder(s.Shard)), "use --binlog-dir to name a directory that holds the log in its subfolder "+logFolder(s.Shard)
	}
	if r.Dir == "" {
		dir = s.BinlogDir
	}
	mark, err := mysqld.MarkOfLog(filepath.Join(dir, from.File), from.Offset)
	if err != nil {
		return nil, fmt.Errorf("the binary log of the backup: %w; %s", err, advice)
	}
	if mark != s.BinlogMark {
		return nil, fmt.Errorf("%s is not the log that the backup belongs to: it is another server's, or RESET MASTER has replaced it", filepath.Join(dir, from.File))
	}
	log := &shardLog{dir: dir, from: *from, time: r.Time, stop: r.Position, original: isWithin(dir, s.BinlogDir) && isWithin(s.BinlogDir, dir)}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if b, _, ok := logNumber(e.Name()); ok && b == base && !isAfter(mysqld.Position{File: from.File}, mysqld.Position{File: e.Name()}) {
			log.files = append(log.files, e.Name())
		}
	}
	slices.SortFunc(log.files, func(a, b string) int {
		_, i, _ := logNumber(a)
		_, j, _ := logNumber(b)
		return i - j
	})
	return log, err
}
