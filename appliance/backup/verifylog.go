package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/durable"
)

// A logSurvey reads the binary logs of a series of tables without applying them, to find what would make a restore
// inexact.
type logSurvey struct {
	*series
	ctx         context.Context
	backup      *Backup
	entries     []surveyedEntry
	shards      map[int]*shardSurvey
	event       []byte
	needsReplay bool
	doubt       Gap // the first problem that makes the rest of the series inexact; its Reason is "" if there is none
}

// A surveyedEntry is a journal entry, together with those of its events that are turns (see the type `turn`).
type surveyedEntry struct {
	at, through time.Time
	turns       []turn
}

// A turn is an event at which logPlayer.unsure may change: the first change in an entry or a file, or a file's last event.
type turn struct {
	shard    int
	time     time.Time
	isChange bool
}

type shardSurvey struct {
	from     mysqld.Position // of the backup
	read     mysqld.Position
	settings string // the digest of the backup's settings
	format   binlog.Format
	file     *os.File
	in       *bufio.Reader
}

// findInexact returns the times for which a restore of a series of tables needs Destination.Inexact. The series' files
// must be intact.
func (s *series) findInexact(ctx context.Context, p *Progress) ([]Gap, error) {
	b, err := Open(s.dir)
	if err != nil || b.Tables == nil {
		return nil, cmp.Or(err, fmt.Errorf("%s has no tables", s.dir))
	} else if s.through.Before(s.From) {
		return nil, nil
	}
	v := &logSurvey{series: s, ctx: ctx, backup: b, shards: map[int]*shardSurvey{}}
	for _, t := range b.allShards() {
		if t.Binlog == nil {
			return nil, fmt.Errorf("%s has no binary log", s.dir)
		}
		v.shards[t.Shard] = &shardSurvey{from: *t.Binlog, settings: t.Settings.Digest()}
		if reason := unlogged(&t.SnapshotState); reason != "" {
			v.note(reason+needsInexact, time.Time{})
		}
	}
	p.begin("reading the binary log", 0)
	if err = v.readEntries(); err == nil && v.needsReplay {
		err = v.replay(p)
	}
	gaps := v.unsampled()
	if v.doubt.Through = s.through; v.doubt.Reason != "" {
		gaps = slices.Insert(gaps, 0, v.doubt)
	}
	return gaps, err
}

// note records a problem that makes a restore inexact for all times after the given event.
func (v *logSurvey) note(reason string, event time.Time) {
	if from := event.Add(time.Second); v.doubt.Reason == "" || from.Before(v.doubt.From) {
		v.doubt = Gap{Period{Part: tablesPart, From: from}, reason}
	}
}

func (v *logSurvey) readEntries() (err error) {
	_, failed := v.eachEntry(func(e *entry) bool {
		v.entries = append(v.entries, surveyedEntry{at: e.At, through: e.Through})
		for _, f := range e.Files {
			if err = cmp.Or(v.ctx.Err(), v.readExtent(f)); err != nil {
				err = fmt.Errorf("%s: %w", filepath.Join(v.dir, f.Name), err)
				return false
			}
		}
		return e.Through.Before(v.through)
	})
	for _, shard := range v.shards {
		shard.file.Close()
	}
	return errors.Join(err, failed)
}

// readExtent reads the events that an extent has added to a file.
func (v *logSurvey) readExtent(f extent) (err error) {
	if v.shards[f.Shard] == nil { // the shard is newer than the backup
		v.shards[f.Shard] = &shardSurvey{}
	}
	s := v.shards[f.Shard]
	if name := path.Base(f.Name); name != s.read.File {
		s.file.Close()
		if s.file, err = os.Open(filepath.Join(v.dir, f.Name)); err != nil {
			return err
		}
		s.in, s.read = bufio.NewReaderSize(s.file, bufferBytes), mysqld.Position{File: name, Offset: uint64(len(binlog.Magic))}
		s.in.Discard(len(binlog.Magic))
	}
	for int64(s.read.Offset) < f.Size {
		h, err := readEvent(s.in, s.read.Offset, &v.event)
		if err == io.EOF {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		if h.Type == binlog.FormatEvent {
			s.format, _ = binlog.ParseFormat(v.event) // a replay reports damage
		}
		v.event = s.format.Trim(v.event)
		if s.read.Offset += uint64(h.Size); isAfter(s.read, s.from) {
			v.examine(f.Shard, &h)
		}
	}
	return nil
}

func (v *logSurvey) examine(shard int, h *binlog.Header) {
	when := time.Unix(int64(h.Timestamp), 0)
	if note := sql.ReplayNote(*h, v.event); note != "" {
		v.note(note+needsInexact, when)
	}
	if h.Type == binlog.FormatEvent {
		format, err := binlog.ParseFormat(v.event)
		restartedOtherwise := format.Created != 0 && format.Origin.Settings != "" && format.Origin.Settings != v.shards[shard].settings
		v.needsReplay = v.needsReplay || err != nil || restartedOtherwise && !v.backup.Tables.Replica
		return
	}
	v.needsReplay = v.needsReplay || sql.MayBeInexact(*h, v.event)
	e, next := &v.entries[len(v.entries)-1], turn{shard, when, isChange(h)}
	if n := len(e.turns); n == 0 || e.turns[n-1].shard != shard || !e.turns[n-1].isChange || !next.isChange {
		e.turns = append(e.turns, next)
	}
}

// replay restores the whole series into a temporary directory.
func (v *logSurvey) replay(p *Progress) (err error) {
	parent := cmp.Or(os.Getenv("TMPDIR"), "/var/tmp")
	if !exists(parent) {
		parent = os.TempDir()
	}
	if err := durable.MkdirAll(parent, 0o700); err != nil {
		return fmt.Errorf("no place to replay the binary log; set TMPDIR: %w", err)
	}
	if free, _, err := dio.Space(parent); err == nil && free < 2*Size(v.backup.Files()) {
		v.note(fmt.Sprintf("not checked, since %s has no room to replay the logged statements; set TMPDIR", parent), time.Time{})
		return nil
	}
	r := &restorer{ctx: v.ctx, to: Destination{Replay: &Replay{}, Inexact: true}, progress: p}
	diverged := false
	r.TablesTime, r.onInexact = v.through, func(reason string, at time.Time) {
		diverged = true
		v.note(reason+needsInexact, at)
	}
	if r.staging, err = os.MkdirTemp(parent, "panda-verify-"); err != nil {
		return err
	}
	if err = r.restoreSeries(v.series); diverged && v.ctx.Err() == nil && sql.IsRejectedChange(err) { // the change may depend on unlogged data
		cause, _, _ := strings.Cut(err.Error(), "\n")
		v.doubt.Reason += fmt.Sprintf(", and even an inexact restore fails after %s: %s", formatTime(r.eventTime), cause)
		err = nil
	} else if err != nil {
		err = fmt.Errorf("a restore of %s in %s fails: %w", v.dir, parent, err)
	}
	return errors.Join(err, os.RemoveAll(r.staging))
}

// unsampled returns the periods in which journal entries are so far apart that restorer.restoreSeries could not rely on
// the events' timestamps.
func (v *logSurvey) unsampled() []Gap {
	var times []time.Time
	for _, e := range v.entries {
		times = append(times, e.at, e.through)
		for _, turn := range e.turns {
			times = append(times, turn.time)
		}
	}
	return findGaps(Period{tablesPart, v.From, v.through}, times, func(t time.Time) string {
		first := sort.Search(len(v.entries), func(i int) bool { return v.entries[i].at.After(t) })
		last := sort.Search(len(v.entries)-1, func(i int) bool { return !v.entries[i].through.Before(t) })
		known := v.From
		if first > 0 {
			known = v.entries[first-1].at
		}
		if first > last || v.entries[last].at.Sub(known) <= unsampledMax || !isUnsure(v.entries[first:last+1], t) {
			return ""
		}
		return "the archive has no commit times; this happens, for example, during the first copy of the tables, after a crash, or while the archive cannot be written" + needsInexact
	})
}

// isUnsure reports whether, in the given entries, some shard's last event before t is a change.
func isUnsure(entries []surveyedEntry, t time.Time) bool {
	unsure, passed := map[int]bool{}, false
	for i := 0; i < len(entries) && !(passed && len(unsure) > 0); i++ {
		for _, turn := range entries[i].turns {
			switch {
			case !turn.time.Before(t):
				passed = true
			case turn.isChange:
				unsure[turn.shard] = true
			default:
				delete(unsure, turn.shard)
			}
		}
	}
	return len(unsure) > 0
}
