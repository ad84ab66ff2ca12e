package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// queueBytes limits the changes that are queued for the client. The queue holds two seconds of writes at a node's peak
	// rate.
	queueBytes = 256 << 20
	// longGroupBytes is the size of one group that may be queued on top of that. It covers Redis's longest value.
	longGroupBytes = 768 << 20
	drainEvery     = 10 * time.Millisecond
	// groupWaitMax limits how long the tables stay locked while the current group of effects closes.
	groupWaitMax = 100 * time.Millisecond
	// deliveryWaitMax limits the wait for a closed group to reach the queue. A script or a full disk can delay the group.
	deliveryWaitMax = time.Minute
)

var errTooSlow = errors.New("the keys change faster than the backup can be written; use a faster disk, or try again at a quieter time")

var errPartial = errors.New("a full synchronization with a Redis master has left the keys incomplete; try again when the node has loaded a whole dump, or pass --only tables")

// A sender performs a node's part of a backup.
type sender struct {
	service *Service
	request *request
	slots   *slotSet
	out     io.Writer

	queue        *timedQueue  // nil if no keys were requested
	table        *route.Table // the last routing table in which the node owned the slots
	databases    []uint16     // slab.Store.Databases after the groups that were sent; the store may be further
	cacheFlushes uint32       // the store's count of cache flushes before the scan
	loads        uint64       // the count of Keyspace.Loads before the scan
	buffer       []byte
	failure      error // of the scan's callbacks
}

// A moment is the result of freeze.
type moment struct {
	cut
	group    record.Group
	snapshot *mysqld.Snapshot // nil if no tables were requested
}

func (s *sender) run(ctx context.Context, in *frameReader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asked := awaitCut(in, cancel)
	if len(s.request.Slots) > 0 {
		if err := s.attach(); err != nil {
			return err
		}
		defer s.service.Keys.Stream.Detach(s.queue)
		if err := s.scan(ctx); err != nil {
			return err
		}
	}
	if err := writeMessage(s.out, report{Scanned: true}); err != nil {
		return err
	}
	m, err := s.awaitMoment(ctx, asked)
	if m.snapshot != nil {
		defer m.snapshot.Close()
	}
	if err != nil {
		return err
	}
	if err := s.finishKeys(ctx, &m); err != nil {
		return err
	}
	if err := writeMessage(s.out, report{Cut: &m.cut}); err != nil {
		return err
	}
	if m.snapshot != nil {
		if err := m.snapshot.CopyChecked(func(data []byte) error { return writeFrame(s.out, frameData, data) }); err != nil {
			if datadir.IsDamage(err) {
				err = fmt.Errorf("the server's data is damaged: %w; keep your older backups, and restore or drop that table", err)
			} else if errors.Is(err, datadir.ErrIncomplete) {
				err = fmt.Errorf("the server's data is incomplete: %w; keep your older backups. If the server still reads that table, dump it before any restart; "+
					"then restore or drop it", err)
			}
			return cmp.Or(m.snapshot.Check(), err)
		}
		if err := m.snapshot.Check(); err != nil {
			return err
		}
	}
	return writeMessage(s.out, report{Done: true})
}

// attach begins to queue the changes of the keys. Unless it fails, the caller must detach the queue.
func (s *sender) attach() error {
	keys := s.service.Keys
	loads, isPartial := keys.loads()
	if isPartial {
		return errPartial
	}
	s.loads, s.cacheFlushes, s.queue = loads, keys.Store.CacheMarkChanges(), newTimedQueue()
	keys.Stream.Follow(s.queue)
	s.databases = keys.Store.Databases() // any later change reaches the queue
	return nil
}

// checkSent fails if the node no longer owns the slots, or if its keys were incomplete at any time since attach.
func (s *sender) checkSent() error {
	if loads, _ := s.service.Keys.loads(); loads != s.loads {
		return errPartial
	}
	return s.service.checkSource(s.request.Slots)
}

// awaitCut returns a channel that is closed when the client asks for the cut. It calls the function `gone` when the
// client disconnects.
func awaitCut(in *frameReader, gone func()) <-chan struct{} {
	asked := make(chan struct{})
	go func() { // ends with the connection
		defer gone()
		var q request
		if in.readMessage(&q) == nil && q.Op == opCut {
			close(asked)
			in.next() // returns when the client has gone
		}
	}()
	return asked
}

func (s *sender) scan(ctx context.Context) error {
	s.table = s.service.table()
	if err := s.service.checkSource(s.request.Slots); err != nil {
		return err
	}
	keys := s.service.Keys
	err := persist.Scan(keys.Store, keys.Stream, keys.FetchTier, s, func() bool {
		s.failure = cmp.Or(ctx.Err(), s.sendChanges())
		return s.failure == nil
	})
	return cmp.Or(s.failure, err)
}

// AppendPieces implements persist.RecordWriter.
func (s *sender) AppendPieces(pieces [][]byte, _ int) error {
	s.buffer = s.buffer[:0]
	for _, piece := range pieces {
		s.buffer = append(s.buffer, piece...)
	}
	if err := s.sendRecords(frameScan, s.buffer); err != nil {
		return err
	}
	return s.sendChanges()
}

// sendRecords sends those records that concern the requested slots. It overwrites `records`.
func (s *sender) sendRecords(frame byte, records []byte) error {
	if records = s.slots.filter(records); len(records) == 0 {
		return nil
	}
	return writeFrame(s.out, frame, records)
}

// filter returns the records that concern the slots. It filters in place, overwriting `records`.
func (set *slotSet) filter(records []byte) []byte {
	kept := 0
	for at := 0; at < len(records); {
		kind, stamp, n := record.Peek(records[at:])
		if kind.HasMarks() || kind != record.KindState && set[slotOf(stamp)] {
			kept += copy(records[kept:], records[at:at+n])
		}
		at += n
	}
	return records[:kept]
}

// sendChanges sends the groups that are queued now, and no later ones, so that the scan advances under any load.
func (s *sender) sendChanges() error {
	if s.queue == nil {
		return nil
	}
	if t := s.service.table(); t != s.table {
		if err := s.service.checkSource(s.request.Slots); err != nil {
			return err
		}
		s.table = t
	}
	for last := s.service.Keys.Stream.Given(); ; {
		group, closed, records, lost := s.queue.next()
		if lost {
			return errTooSlow
		}
		if records == nil {
			return nil
		}
		s.noteDatabases(records)
		if err := s.sendGroup(closed, records); err != nil || group >= last {
			return err
		}
	}
}

// noteDatabases is called with each group before it is sent.
func (s *sender) noteDatabases(group []byte) {
	if databases := databasesAfter(group); databases != nil {
		s.databases = databases
	}
}

// awaitMoment sends changes until the client has asked for the cut and the tables have been locked.
func (s *sender) awaitMoment(ctx context.Context, asked <-chan struct{}) (m moment, err error) {
	ticks := time.NewTicker(drainEvery)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return m, ctx.Err()
		case <-asked:
			return s.freeze(ctx)
		case <-ticks.C:
			if err := s.sendChanges(); err != nil {
				return m, err
			}
		}
	}
}

// freeze establishes the backup's point in time, for tables and keys together.
func (s *sender) freeze(ctx context.Context) (m moment, err error) {
	mark := func() {
		m.Time = time.Now()
		if s.queue != nil {
			m.group = s.closeGroup()
			m.Functions, m.Users = s.service.Keys.functions(), s.service.Keys.users()
			if store := s.service.Keys.Store; store.CacheMarkChanges() != s.cacheFlushes {
				m.CacheMarks = store.CacheMarks()
			}
		}
	}
	if !s.request.Tables {
		mark()
		return m, writeMessage(s.out, report{Frozen: true})
	}
	noted := ""
	m.snapshot, err = s.service.Tables.Snapshot(ctx, s.request.Shard, s.request.AllowStale, mark, func(cause string) error {
		if cause != noted {
			noted = cause
			return writeMessage(s.out, report{Note: "waiting for " + cause})
		}
		return s.sendChanges()
	})
	if err != nil {
		return m, err
	}
	m.Files, m.State = m.snapshot.Files(), m.snapshot.SnapshotState
	return m, writeMessage(s.out, report{Frozen: true})
}

// closeGroup closes the open group of effects, and returns it. A script or a slow log may keep it open for longer.
func (s *sender) closeGroup() record.Group {
	stream := s.service.Keys.Stream
	group := stream.Open()
	for began := time.Now(); stream.Open() == group && time.Since(began) < groupWaitMax; time.Sleep(100 * time.Microsecond) {
		s.flush()
	}
	return group
}

// flush requests early delivery of the open group. It does not wait for a running script.
func (s *sender) flush() {
	if stream := s.service.Keys.Stream; stream.FlushEventually() {
		stream.Flush()
	}
}

// awaitGroup waits until the given group and all earlier ones have reached the queue.
func (s *sender) awaitGroup(ctx context.Context, group record.Group) error {
	for began := time.Now(); s.service.Keys.Stream.Given() < group; time.Sleep(time.Millisecond) {
		if ctx.Err() != nil || time.Since(began) > deliveryWaitMax {
			return cmp.Or(ctx.Err(), errors.New("the last changes to the keys have not arrived: a script is running, or the log's disk is full"))
		}
		s.flush()
	}
	return nil
}

// finishKeys sends the changes up to the moment's group, and then calls checkSent.
func (s *sender) finishKeys(ctx context.Context, m *moment) error {
	if s.queue == nil {
		return nil
	}
	stream := s.service.Keys.Stream
	if err := s.awaitGroup(ctx, m.group); err != nil {
		return err
	}
	stream.Detach(s.queue)
	for {
		group, _, records, lost := s.queue.next()
		if lost {
			return errTooSlow
		}
		if records == nil || group > m.group {
			s.queue, m.Databases, m.Unconfirmed = nil, s.databases, !s.service.refreshTable(ctx, s.request.Node)
			return s.checkSent()
		}
		s.noteDatabases(records)
		if err := s.sendRecords(frameChanges, records); err != nil {
			return err
		}
	}
}
