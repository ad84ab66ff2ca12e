package backup

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"reflect"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	// groupEvery is how often a group of changes is closed for an archive. It determines the precision of a restore of
	// keys.
	groupEvery = 20 * time.Millisecond
	// stateCostShare limits the time spent reading functions and users to 1% of a core.
	stateCostShare = 100
	timeBytes      = 8
)

// untilNextSecond returns the time left in the current second. A restore stops at whole seconds, so an archive records
// its progress right after each second ends.
func untilNextSecond() time.Duration {
	return time.Until(time.Now().Truncate(time.Second).Add(time.Second))
}

// A timedQueue is an effects.Queue that notes when each group was closed.
type timedQueue struct {
	mu     sync.Mutex
	queue  *effects.Queue
	closed []time.Time
	sent   record.Group // this group and those before it are dropped
}

func newTimedQueue() *timedQueue {
	q := &timedQueue{queue: effects.NewQueue(queueBytes, nil)}
	q.queue.AllowLongGroup(longGroupBytes)
	return q
}

// Take implements effects.Reader.
func (q *timedQueue) Take(group record.Group, chunks []record.Chunk) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = append(q.closed, time.Now())
	q.queue.Take(group, chunks)
}

// next is effects.Queue.Next. It must not be called again after a loss.
func (q *timedQueue) next() (group record.Group, closed time.Time, records []byte, lost bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for {
		if group, records, lost = q.queue.Next(); records == nil {
			return group, closed, nil, lost
		}
		if closed, q.closed = q.closed[0], q.closed[1:]; q.sent == 0 || group > q.sent {
			return group, closed, records, lost
		}
	}
}

func (s *sender) sendGroup(closed time.Time, records []byte) error {
	if s.request.Op != opKeyLog {
		return s.sendRecords(frameChanges, records)
	}
	if records = s.slots.filter(records); len(records) == 0 {
		return nil
	}
	return writeFrame(s.out, frameGroup, append(binary.LittleEndian.AppendUint64(make([]byte, 0, timeBytes+len(records)), uint64(closed.UnixNano())), records...))
}

// follow sends a scan of the requested slots and then their changes, until the client asks for the cut or a slot moves
// to another node.
func (s *sender) follow(ctx context.Context, in *frameReader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asked, keys := awaitCut(in, cancel), s.service.Keys
	if err := s.attach(); err != nil {
		return err
	}
	defer keys.Stream.Detach(s.queue)
	states := &stateWatch{sender: s}
	if err := s.sendCopy(ctx, states); err != nil {
		return err
	}
	ticks, second := time.NewTicker(groupEvery), time.NewTimer(0)
	defer ticks.Stop()
	defer second.Stop()
	for err := states.send(); ; {
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-asked:
			if err = s.sendThrough(ctx, states); err == nil {
				return writeMessage(s.out, report{Done: true})
			}
		case <-second.C:
			second.Reset(untilNextSecond())
			err = s.sendThrough(ctx, states)
		case <-ticks.C:
			keys.Stream.FlushEventually()
			if err = s.sendChanges(); err == nil && time.Now().After(states.due) {
				err = states.send()
			}
		}
	}
}

// sendCopy sends the full copy with which a series begins.
func (s *sender) sendCopy(ctx context.Context, states *stateWatch) error {
	if !s.request.Since.IsZero() && s.service.Keys.ReadHistory != nil && s.service.table() == nil {
		return s.sendHistory(ctx, states)
	}
	if err := s.scan(ctx); err != nil {
		return err
	}
	return s.sendOpenGroup(ctx) // the scan may have seen some of the open group's changes
}

// sendOpenGroup sends all changes that were made before the call.
func (s *sender) sendOpenGroup(ctx context.Context) error {
	if err := s.awaitGroup(ctx, s.service.Keys.Stream.Open()); err != nil {
		return err
	}
	return s.sendChanges()
}

// sendThrough tells the client that it has received all changes up to now.
func (s *sender) sendThrough(ctx context.Context, states *stateWatch) error {
	now := time.Now()
	err := states.send()
	if err == nil {
		err = s.sendOpenGroup(ctx)
	}
	if err == nil {
		err = s.checkSent()
	}
	if err != nil {
		return err
	}
	return writeMessage(s.out, report{Through: now})
}

// A stateWatch sends the keyState whenever it has changed.
type stateWatch struct {
	*sender
	last *keyState // without its time
	due  time.Time
}

func (w *stateWatch) read() keyState {
	keys := w.service.Keys
	state := keyState{Databases: w.databases, Functions: keys.functions(), Users: keys.users(), Logins: keys.Logins()}
	if w.last == nil {
		state.LimitBytes = keys.Store.Stats().LimitBytes
	} else {
		state.LimitBytes, state.CacheMarks = w.last.LimitBytes, w.last.CacheMarks
	}
	if flushes := keys.Store.CacheMarkChanges(); flushes != w.cacheFlushes {
		w.cacheFlushes, state.CacheMarks = flushes, keys.Store.CacheMarks()
	}
	return state
}

func (w *stateWatch) send() error {
	began := time.Now()
	state := w.read()
	unchanged := reflect.DeepEqual(&state, w.last)
	if w.due = began.Add(stateCostShare * time.Since(began)); unchanged {
		return nil
	}
	w.last = new(state)
	state.Time = time.Now()
	return writeMessage(w.out, report{Keys: &state})
}

// sendBinlog answers requests for a shard's binary log. While the client is connected, the server keeps the files that
// the client has not yet received.
func (s *Service) sendBinlog(ctx context.Context, q *request, in *frameReader, out io.Writer) error {
	tail, err := s.TailLog(q.Shard, q.Settings)
	if err == nil {
		defer tail.Close()
	}
	for next := *q; err == nil; {
		if err = sendTail(ctx, tail, next.Cursor, out); err == nil {
			next = request{}
			err = in.readMessage(&next)
		}
	}
	if errors.Is(err, mysqld.ErrLogGap) {
		return writeMessage(out, report{Gap: err.Error()})
	}
	return err
}

func sendTail(ctx context.Context, tail *mysqld.LogTail, from mysqld.LogCursor, out io.Writer) error {
	data, current := bufio.NewWriterSize(dataFrames{out}, 2*bufferBytes), ""
	next, complete, err := tail.Read(ctx, from, func(file string, events []byte) error {
		if file != current {
			if err := errors.Join(data.Flush(), writeMessage(out, report{File: file})); err != nil {
				return err
			}
			current = file
		}
		_, err := data.Write(events)
		return err
	})
	if err == nil {
		err = data.Flush()
	}
	if err != nil {
		return err
	}
	return writeMessage(out, report{Log: &next, Complete: complete, Unlogging: tail.IsUnlogging(), Events: tail.EventStates})
}

// dataFrames is an io.Writer that sends each piece as a frame of data.
type dataFrames struct{ out io.Writer }

func (w dataFrames) Write(p []byte) (int, error) { return len(p), writeFrame(w.out, frameData, p) }
