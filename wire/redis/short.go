package redis

import (
	"time"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The short path runs commands that have one key and never wait (command.Spec.Short). It performs the checks of
// session.do and worker.run once per batch instead of once per command. It falls back to the general path as soon as
// anything is unusual: a restricted user, a transaction, a monitor, a busy shard, a full log. Everything that depends
// on the key, such as WATCH, blocked clients and notifications, still goes through unlock.
// TestShortPathEqualsGeneralPath compares the two paths.

// shortReplyBytes is the output size at which a run of short commands stops, so that the turn's limits are checked.
const shortReplyBytes = 64 << 10

// isUnobserved reports whether nothing restricts, delays or watches this client's commands.
func (s *session) isUnobserved() bool {
	w := s.worker
	srv := w.server
	return s.isUnrestricted() && s.replies == repliesOn && !s.track.on && !s.noTouch && !w.Observes && !srv.generalPathOnly &&
		srv.env.Tier == nil && srv.running.Load() == nil && srv.busy.Load() == nil && srv.pause.untilMS.Load() == 0 &&
		!srv.tracking.Any() && !srv.monitors.any() && !srv.debug.passive.Load()
}

// answerShort answers the short commands at the start of the batch, and returns their length in the input.
func (s *session) answerShort() (used int) {
	w := s.worker
	b, c := &w.ahead, &w.call
	if i := b.Next(); i < 0 || w.rows[i] == nil || !w.rows[i].Short || !s.isUnobserved() {
		return 0
	}
	// Consecutive calls of one constant-time command share a clock reading, unless the slow log has a low threshold.
	var timed timedCalls
	start, sharesClock := len(c.Buf), w.slowNS >= int64(sharedClockMin)
	for i := b.Next(); i >= 0 && len(c.Buf)-start < shortReplyBytes; i = b.Next() {
		row, args := w.rows[i], b.Request(i)
		if row == nil || !row.Short || !row.ArityOK(len(args)) {
			break
		}
		if row != timed.row {
			w.countCalls(&timed)
		}
		before, failures := len(c.Buf), c.Errors
		if key := w.prefetched[i]; !w.runInPlace(row, args, key) && !w.runShort(row, args, key) {
			break
		}
		w.SampleName(s.db, args[1])
		used += b.Skip()
		w.Work--
		if failed := c.Errors != failures; failed || !sharesClock || !row.ConstantTime || len(args) > sharedClockArgs {
			w.countCalls(&timed)
			from := w.clock
			w.done(row, args, failed)
			w.Handle.NoteHold(w.clock - from)
		} else {
			timed = timedCalls{row, args, timed.count + 1}
		}
		if len(w.stale) > 0 {
			w.sendInvalidations()
		}
		if c.Overflow {
			s.dropHugeReply(before)
			break
		}
	}
	w.countCalls(&timed)
	return used
}

const (
	// sharedClockMin is the lowest slow-log threshold at which calls share a clock reading. A batch of constant-time
	// commands takes less time than this.
	sharedClockMin = time.Millisecond
	// sharedClockArgs limits the arguments of a call that shares a clock reading, because a command's time is constant
	// only per argument.
	sharedClockArgs = 8
)

// timedCalls are successful calls of one command since the last clock reading.
type timedCalls struct {
	row   *command.Spec
	last  [][]byte
	count int
}

// countCalls attributes an equal share of the elapsed time to each call. The slow log gets the last call, with the
// total time.
func (w *worker) countCalls(t *timedCalls) {
	if t.count == 0 {
		return
	}
	now := sinceStart()
	took := now - w.clock
	w.clock = now
	w.stats.NoteMany(t.row.ID, t.count, took)
	w.Handle.NoteHold(took)
	if int64(took) >= w.slowNS {
		w.noteSlow(t.row, t.last, took)
	}
	t.count = 0
}

// runShort is the short path's version of worker.run. It returns false, without any effect, if the command needs the
// general path, or must wait until pinned values are written.
func (w *worker) runShort(row *command.Spec, args [][]byte, key int) bool {
	c := &w.call
	if w.pinnedBytes > 0 && (row != w.server.get || w.pinnedBytes >= pinnedOutputMax) {
		return false
	}
	if row.Flags&command.Write != 0 && w.Full() || row.Flags&command.DenyOOM != 0 && !w.Handle.HasRoom() ||
		!w.space.TryLock(key, c.NowMS) {
		return false
	}
	if w.server.waiters.Move() { // serving a blocked client may change other keys
		w.space.Unlock()
		return false
	}
	c.Begin(row, args)
	if row != w.server.get || !w.getPinned() {
		row.Run(c)
	}
	switch {
	case row.Flags&command.ReadOnly == 0:
		w.endCommand()
	case resp.FoundAll(c.Buf[c.Start:], 1):
		w.stats.Hits++
	default:
		w.keys, _ = row.AppendKeys(w.keys[:0], args)
		w.countReads(row, args)
	}
	w.unlock(c.Events)
	return true
}

// runInPlace answers the usual case of GET, SET and INCR without their handlers, and reports whether it succeeded. SET
// and INCR reuse the key's memory here, so they create no key and wake no client.
func (w *worker) runInPlace(row *command.Spec, args [][]byte, key int) bool {
	c, srv := &w.call, w.server
	switch {
	case row == srv.get:
		if !w.peek(key) {
			return false
		}
	case row != srv.incr && (row != srv.set || len(args) != 3), srv.knobs.events.Load() != 0, w.Full(), !w.Handle.HasRoom():
		return false
	case row == srv.set:
		if w.rewriteSkips > 0 {
			w.rewriteSkips--
			return false
		}
		if !w.space.Rewrite(key, args[2], c.NowMS) {
			w.rewriteSkips = rewriteSkips
			return false
		}
		c.OK()
		w.noteInPlace(args[1])
	default:
		text, ok := w.space.Increment(key, c.NowMS)
		if !ok {
			return false
		}
		c.IntText(text)
		w.noteInPlace(args[1])
	}
	c.Row, c.Waits = row, false
	return true
}

// rewriteSkips is how many SETs skip the in-place attempt after such an attempt has failed.
const rewriteSkips = 63

// noteInPlace counts a change. A client may have begun to track the key since the batch was checked.
func (w *worker) noteInPlace(name []byte) {
	w.made.Add(1)
	if w.server.tracking.Any() {
		w.noteChanges([]object.Change{{Name: name}})
	}
}

// The method `peek` answers a GET without a lock, and reports whether it succeeded.
func (w *worker) peek(key int) bool {
	c, p := &w.call, &w.peeked
	found, ok := w.space.Peek(key, c.NowMS, p)
	switch {
	case !ok, !found && w.server.knobs.events.Load()&uint32(command.ClassKeyMiss) != 0:
		return false
	case !found:
		c.Null()
		w.stats.Misses++
	default:
		before := len(c.Buf)
		if c.Bulk(p.Value); !p.IsValid() {
			c.Buf, c.Overflow = c.Buf[:before], false
			return false
		}
		w.stats.Hits++
	}
	return true
}
