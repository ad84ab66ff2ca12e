package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/durable"
)

// Parts selects what is backed up or restored. A selected part need not exist.
type Parts struct{ Keys, Tables bool }

// A taker writes one backup.
type taker struct {
	dir      string
	progress *Progress
	note     func(string)
	stale    bool           // as request.AllowStale
	scanning sync.WaitGroup // the nodes that have not finished their scans
	frozen   chan struct{}  // closed when the tables are frozen, or at once without tables
}

// A source is one node's part of a backup.
type source struct {
	*call
	description *description
	request     request
	keys        *keyWriter   // nil: the node owns no slots
	tables      *tableWriter // nil before the cut, and if the node sends no tables
	cut         *cut
}

// Take writes a backup of the dialled node, and of the keys and shards of its whole cluster, into dir, which must be
// new or empty. After an error Take removes everything that it wrote.
func Take(ctx context.Context, dial Dialer, dir string, parts Parts, p *Progress, note func(string)) (*Manifest, error) {
	return take(ctx, dial, dir, parts, true, p, note)
}

// take is like Take. Unless allowStale is set, it fails if a shard has no majority.
func take(ctx context.Context, dial Dialer, dir string, parts Parts, allowStale bool, p *Progress, note func(string)) (m *Manifest, err error) {
	local, err := dial.describe(ctx, 0)
	if err != nil {
		return nil, err
	}
	sources, err := plan(ctx, dial, local, parts, note)
	var shards []*source
	if err == nil && parts.Tables {
		shards, err = planShards(local, nil)
	}
	if err != nil {
		return nil, err
	}
	if len(sources)+len(shards) == 0 {
		return nil, errors.New("the node does not serve the part that --only selects")
	}
	undo, err := prepareTarget(dir, local.DataDir)
	if err != nil {
		return nil, err
	}
	t := &taker{dir: dir, progress: p, note: note, stale: allowStale, frozen: make(chan struct{})}
	if m = (&Manifest{Release: local.Release}); len(sources) > 0 {
		if err = t.receiveAll(ctx, dial, sources); err == nil {
			m = manifestOf(local, sources)
		}
	}
	if err == nil {
		err = t.receiveShards(ctx, dial, shards, local.Layout, m)
	}
	if err == nil && parts.Tables {
		err = t.receiveNewShards(ctx, dial, local, m)
	}
	if err == nil {
		m.LayoutPath = local.LayoutPath
		err = m.write(dir)
	}
	if err != nil {
		return nil, errors.Join(cmp.Or(ctx.Err(), err), undo())
	}
	for _, warning := range m.Warnings() {
		note(warning)
	}
	return m, nil
}

// plan decides what each node sends. The local node comes first, if it sends anything.
func plan(ctx context.Context, dial Dialer, local *description, parts Parts, note func(string)) (sources []*source, err error) {
	owners, slots := local.slotsByOwner()
	if !parts.Keys {
		owners, slots = nil, nil
	}
	hasHome := local.DataDir != ""
	if local.Layout != nil {
		hasHome = slices.Contains(local.Shards, ShardSource{Node: local.Node})
	}
	if parts.Tables && local.Outside {
		note("the cluster has MySQL tables, which this backup lacks; run panda backup on the host of a node that serves them")
	} else if parts.Tables && local.Refuses {
		note("this backup has no tables, because the node serves none at the moment; see panda status")
	} else if parts.Tables && local.Unsure != "" {
		note(unsureOfShards + local.Unsure)
	}
	if q := (request{Op: opBackup, Node: local.Node, Slots: slots[local.Node], Tables: parts.Tables && hasHome, Sharded: local.Layout != nil}); q.Tables || q.Slots != nil {
		sources = append(sources, &source{description: local, request: q})
	}
	for _, id := range owners {
		if id == local.Node {
			continue
		}
		if id == 0 {
			return nil, errors.New("some slots have no owner; see panda cluster status")
		}
		d, err := dial.describe(ctx, id)
		if err != nil && parts.Tables && hasHome {
			return nil, fmt.Errorf("%w; --only tables does not need that node's keys", err)
		} else if err != nil {
			return nil, err
		}
		if d.UserTables && parts.Tables {
			note(fmt.Sprintf("node %d has MySQL tables of its own, which this backup lacks; run panda backup --only tables on its host", id))
		}
		sources = append(sources, &source{description: d, request: request{Op: opBackup, Node: id, Slots: slots[id]}})
	}
	return sources, nil
}

// prepareTarget creates the backup's directory, and returns a function that removes what was written there.
func prepareTarget(dir, dataDir string) (undo func() error, err error) {
	if dataDir != "" && isWithin(dir, dataDir) {
		return nil, fmt.Errorf("%s is inside MySQL's data directory, where it would count as a database", dir)
	}
	entries, err := os.ReadDir(dir)
	created := errors.Is(err, fs.ErrNotExist)
	switch entries = slices.DeleteFunc(entries, isLostAndFound); {
	case err != nil && !created:
		return nil, err
	case slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == manifestName }):
		return nil, fmt.Errorf("%s already holds a backup; name a new directory", dir)
	case isUnfinished(dir):
		return nil, fmt.Errorf("%s holds an incomplete backup; remove it, or name a new directory", dir)
	case len(entries) > 0:
		return nil, fmt.Errorf("%s is not empty; name a new directory", dir)
	}
	if err := durable.MkdirAll(dir, dirMode); err != nil {
		return nil, err
	}
	if err := os.Mkdir(filepath.Join(dir, keysDir), dirMode); err != nil { // if two backups start at once, the second fails here
		return nil, err
	}
	return func() error {
		err := errors.Join(os.RemoveAll(filepath.Join(dir, tablesDir)), os.RemoveAll(filepath.Join(dir, shardsDir)), os.RemoveAll(filepath.Join(dir, keysDir)))
		if created && err == nil {
			err = os.Remove(dir)
		}
		return err
	}, nil
}

func isLostAndFound(e fs.DirEntry) bool { return e.Name() == "lost+found" }

// isWithin reports whether path, which need not exist, is dir or below it.
func isWithin(path, dir string) bool {
	outer, err := os.Stat(dir)
	if path, _ = filepath.Abs(path); err != nil {
		return false
	}
	for ; !strings.HasSuffix(path, "/") && path != ""; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && os.SameFile(info, outer) {
			return true
		}
	}
	return false
}

func (t *taker) receiveAll(ctx context.Context, dial Dialer, sources []*source) error {
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	total := int64(0)
	for _, s := range sources {
		if len(s.request.Slots) > 0 {
			total += s.description.ownedBytes()
		}
	}
	t.progress.begin("copying keys", total)
	t.scanning.Add(len(sources))
	if !sources[0].request.Tables {
		close(t.frozen)
	}
	return inParallel(sources, abort, func(s *source) (err error) {
		scanned := sync.OnceFunc(t.scanning.Done)
		defer scanned()
		s.request.AllowStale = t.stale
		if s.call, err = dial.call(ctx, s.request); err != nil {
			return err
		}
		defer s.close()
		if len(s.request.Slots) > 0 {
			if s.keys, err = newKeyWriter(t.dir, s.request.Node, s.description); err != nil {
				return err
			}
			defer s.keys.abandon()
		}
		defer func() { s.tables.abandon() }()
		return t.receive(ctx, s, scanned)
	})
}

// receive stores what a node sends.
func (t *taker) receive(ctx context.Context, s *source, scanned func()) error {
	for {
		kind, payload, err := s.in.next()
		if err != nil {
			return s.wrap(err)
		}
		var r report
		switch {
		case kind == frameScan && s.keys != nil:
			t.progress.Done.Add(int64(len(payload)))
			fallthrough
		case kind == frameChanges && s.keys != nil:
			err = s.keys.add(kind, payload)
		case kind == frameData && s.tables != nil:
			t.progress.Done.Add(int64(len(payload)))
			err = s.tables.add(payload)
		case kind != frameMessage || json.Unmarshal(payload, &r) != nil:
			err = s.wrap(errProtocol)
		case r.Note != "":
			t.note(r.Note)
		case r.Scanned:
			scanned()
			go t.askForCut(ctx, s)
		case r.Frozen && s.request.Tables:
			close(t.frozen)
		case r.Cut != nil:
			if s.cut = r.Cut; s.request.Tables {
				s.tables, err = newTableWriter(t.dir, folderOfShard(s.request.Shard), r.Cut.Files)
				t.progress.begin("copying tables", Size(s.tables.files))
			}
		case r.Done && s.cut != nil:
			return errors.Join(s.keys.finish(), s.tables.finish())
		}
		if err != nil {
			return err
		}
	}
}

// askForCut asks a node to end its stream of keys once all nodes have finished their scans. The node with the tables
// goes first, since it may have to wait.
func (t *taker) askForCut(ctx context.Context, s *source) {
	t.scanning.Wait()
	if !s.request.Tables {
		select {
		case <-t.frozen:
		case <-ctx.Done():
		}
	}
	writeMessage(s.conn, request{Op: opCut}) // receive reports a broken connection
}

// ownedBytes estimates the size of the items that a node owns, assuming that each key is stored twice.
func (d *description) ownedBytes() int64 {
	if slices.ContainsFunc(d.Owners, func(id route.NodeID) bool { return id != d.Node }) {
		return d.Bytes / 2
	}
	return d.Bytes
}

func manifestOf(local *description, sources []*source) *Manifest {
	first := sources[0]
	m := &Manifest{Release: local.Release, Time: first.cut.Time}
	if c := first.cut; first.tables != nil {
		m.Tables = &Tables{SnapshotState: c.State, Files: first.tables.files}
	}
	for _, s := range sources {
		if s.keys == nil {
			continue
		}
		if m.Keys == nil {
			m.Keys = &Keys{Functions: s.cut.Functions, Users: s.cut.Users, Logins: local.Logins}
		}
		m.Keys.Nodes = append(m.Keys.Nodes, s.keys.describe(s.cut))
	}
	return m
}
