package backup

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// unsampledMax is the longest gap between two journal entries within which a restore can rely on the events' own
// timestamps.
const unsampledMax = 5 * time.Second

// readUpTo verifies the files needed for a restore to time t, and calls visit with their journal entries.
func (r *restorer) readUpTo(s *series, t time.Time, visit func(*entry)) (files map[string]extent, err error) {
	files = map[string]extent{}
	reached := false
	_, err = s.eachEntry(func(e *entry) bool {
		e.addTo(files)
		visit(e)
		reached = !later(e.Through, e.Unconfirmed).Before(t)
		return !reached
	})
	if err == nil && !reached {
		err = fmt.Errorf("the journal of %s has become shorter", s.dir)
	}
	if err != nil {
		return nil, err
	}
	return files, s.verifyLogs(r.ctx, files, r.progress)
}

// restoreSeries restores the tables as of r.TablesTime.
func (r *restorer) restoreSeries(s *series) error {
	b, err := Open(s.dir)
	if err != nil || b.Tables == nil {
		return cmp.Or(err, fmt.Errorf("%s has no tables", s.dir))
	}
	t, logs, seen := r.TablesTime, map[int]*shardLog{}, time.Time{}
	known := s.From // the last entry before t
	events, through := map[int]eventStates{}, s.From
	_, err = r.readUpTo(s, t, func(e *entry) {
		if seen = e.At; !seen.After(t) {
			known = seen
		}
		for shard, states := range e.Events {
			if events[shard] == nil {
				events[shard] = eventStates{}
			}
			events[shard].add(states, through, e.At, r.to.Replay.Time)
		}
		through = later(through, e.Through)
		for _, f := range e.Files {
			name := path.Base(f.Name)
			if logs[f.Shard] == nil {
				logs[f.Shard] = &shardLog{dir: filepath.Join(s.dir, path.Dir(f.Name)), from: mysqld.Position{File: name}, time: r.to.Replay.Time, archived: true}
			}
			log := logs[f.Shard]
			if name != log.stop.File {
				log.files = append(log.files, name)
			}
			if log.stop = (mysqld.Position{File: name, Offset: uint64(f.Size)}); !e.At.After(t) {
				log.committed = log.stop
			}
		}
	})
	if err != nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(logs)) {
		if logs[number].seen, logs[number].events = seen, events[number]; !slices.ContainsFunc(b.allShards(), func(t ShardTables) bool { return t.Shard == number }) {
			initial := mysqld.SnapshotState{Binlog: &logs[number].from, Settings: b.Tables.Settings}
			b.Shards = append(b.Shards, ShardTables{number, Tables{SnapshotState: initial}})
		}
	}
	for _, shard := range b.allShards() {
		log := logs[shard.Shard]
		if err := r.checkLogged(&shard.SnapshotState); err != nil || log == nil {
			return shard.wrap(cmp.Or(err, fmt.Errorf("the journal of %s names no binary log", s.dir)))
		}
		if log.from = *shard.Binlog; !log.time.IsZero() && seen.Sub(known) > unsampledMax {
			log.unsampled = fmt.Sprintf("the archive has no commit times from %s to %s, so a transaction that began before the --until time may have ended after it",
				formatTime(known), formatTime(seen))
		}
	}
	return r.restoreShards(b, logs)
}

// withKeys builds a temporary backup of the keys as of r.KeysTime in a directory below `parent`, and passes it to
// `use`.
func (r *restorer) withKeys(chosen map[*series][]uint16, parent string, use func(*Backup) error) (err error) {
	b := &Backup{Manifest: Manifest{Time: r.KeysTime, Keys: &Keys{}}}
	if b.Dir, err = os.MkdirTemp(parent, "panda-keys-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.Dir)) }()
	if err := os.Mkdir(filepath.Join(b.Dir, keysDir), dirMode); err != nil {
		return err
	}
	for s, slots := range chosen {
		node, state, err := r.splitKeys(s, newSlotSet(slots), b.Dir, len(b.Keys.Nodes))
		if err != nil {
			return err
		}
		if b.Keys.Nodes = append(b.Keys.Nodes, node); slots[0] == 0 { // functions, users and logins are the same on all nodes
			b.Keys.Functions, b.Keys.Users, b.Keys.Logins = state.Functions, state.Users, state.Logins
		}
	}
	return use(b)
}

// splitKeys writes a series' records for the given slots, up to r.KeysTime, into the key files of a backup.
func (r *restorer) splitKeys(s *series, slots *slotSet, dir string, number int) (node NodeKeys, state keyState, err error) {
	files, err := r.readUpTo(s, r.KeysTime, func(*entry) {})
	if err != nil {
		return node, state, err
	}
	size := files[changesName].Size
	file, err := os.Open(filepath.Join(s.dir, changesName))
	if err != nil {
		return node, state, err
	}
	defer file.Close()
	w, err := newKeyWriter(dir, route.NodeID(number), &description{Bytes: size})
	if err != nil {
		return node, state, err
	}
	defer w.abandon()
	r.progress.begin("reading the log of the keys", size)
	k := &keyReader{until: r.KeysTime, slots: slots, out: w}
	for in := newFrameReader(io.LimitReader(file, size)); err == nil; {
		kind, payload, failed := in.next()
		if r.progress.Done.Add(int64(frameHeaderBytes + len(payload))); failed == nil {
			failed = k.add(kind, payload)
		}
		err = cmp.Or(failed, r.ctx.Err())
	}
	if err != io.EOF {
		return node, state, fmt.Errorf("%s: %w", file.Name(), err)
	}
	if err := w.finish(); err != nil {
		return node, state, err
	}
	if k.databases != nil {
		k.state.Databases = k.databases
	}
	w.node.LimitBytes = k.state.LimitBytes
	return w.describe(&cut{Databases: k.state.Databases, CacheMarks: k.state.CacheMarks}), k.state, nil
}

// A keyReader reads the frames of a series of keys up to a time limit.
type keyReader struct {
	until time.Time
	slots *slotSet
	out   *keyWriter
	state keyState
	ended bool // a group was past the time limit; later groups are dropped even if their times are earlier
	// databases is slab.Store.Databases as derived from the records. Unlike the copy in keyState, this field is updated at
	// exactly the group that made the change.
	databases []uint16
}

func (k *keyReader) add(kind byte, payload []byte) error {
	switch {
	case kind == frameMessage:
		var r report
		err := json.Unmarshal(payload, &r)
		if err == nil && r.Keys != nil && !r.Keys.Time.After(k.until) {
			k.state = *r.Keys
		}
		return err
	case kind == frameGroup && len(payload) >= timeBytes:
		if k.ended = k.ended || time.Unix(0, int64(binary.LittleEndian.Uint64(payload))).After(k.until); k.ended {
			return nil
		}
		kind, payload = frameChanges, payload[timeBytes:]
	case kind != frameScan:
		return errors.New("it has a frame of an unknown kind")
	}
	if err := eachRecord(payload, func(*record.Record, []byte) error { return nil }); err != nil {
		return err
	}
	if databases := databasesAfter(payload); databases != nil && kind == frameChanges {
		k.databases = databases
	}
	return k.out.add(kind, k.slots.filter(payload))
}
