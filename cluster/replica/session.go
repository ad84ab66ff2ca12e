package replica

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
)

// Answers to a frame.
const (
	replyApplied  = "ok"
	replyRejected = "ok, but for changes of slots that are this node's by now" // changes to slots that this node now owns were dropped
	replyLagging  = "this node has not received the sender's slot table, or its disk is full"
	replyUnknown  = "a frame of another version"
)

const (
	frameKept = 2 * frameBytes

	tableWaitMS  = 3000 // timeout for learning a frame's table; the sender would close the connection soon after
	purgeBuckets = 64
	playersAge   = 1000 // a loop's Players is replaced after this many ms, because it caches the time

	unloggedMax = 16 << 20 // limit on the applied bytes that a slow disk has not written yet
)

// loop holds the state shared by the sessions of one event loop.
type loop struct {
	waits   atomic.Bool // a session waits for the log
	players *effects.Players
	madeMS  int64
}

// A session applies the frames that another node sends.
type session struct {
	r     *Replicator
	loop  int
	frame []byte                      // the bytes received so far
	work  func(*wire.Out) (done bool) // an operation that takes many turns, or nil

	waits       bool // the session waits for the frame's table, or for the log
	waitUntilMS int64
	logged      int64  // bytes of replicated changes that must be logged before the frame is answered
	answer      string // the reply to an applied frame; empty if no frame was applied

	// The sender may have more frames in flight when one is refused. From then on, the session changes only slots whose
	// receiverState.copyNumber is at least needsCopy.
	needsCopy uint64
}

// Open creates the session for another node's stream.
func (r *Replicator) Open(loop int, _ wire.Peer) wire.Session { return &session{r: r, loop: loop} }

// Feed implements wire.Session. The input never extends past the end of a frame. A frame's last byte is consumed only
// when the frame has been processed.
func (s *session) Feed(in []byte, out *wire.Out) (n int, next wire.Next) {
	switch {
	case s.work != nil:
		return s.stepWork(in, out)
	case s.waits:
		return 0, s.wait(out)
	case len(s.frame) > 0 && s.isComplete():
		return s.dispatch(in, out)
	}
	s.frame = append(s.frame, in...)
	if len(s.frame) < frameHead {
		return len(in), wire.More
	}
	size := int64(binary.LittleEndian.Uint32(s.frame)) + 4
	if size < frameHead || size > frameMax || int64(len(s.frame)) > size {
		return len(in), wire.Close
	}
	if !s.isComplete() {
		return len(in), wire.More
	}
	if s.logged = 0; s.needsDurability() {
		s.logged, _ = s.r.env.Stream.Kept()
	}
	if !s.canApply() || !s.isLogged() {
		s.waits, s.waitUntilMS = true, out.NowMS+tableWaitMS
		return len(in) - 1, s.wait(out)
	}
	return s.dispatch(in, out)
}

// isComplete reports whether the whole frame has arrived.
func (s *session) isComplete() bool {
	return len(s.frame) >= frameHead && len(s.frame) == int(binary.LittleEndian.Uint32(s.frame))+4
}

// canApply reports whether this node uses the frame's table and its log has room. A frameQuery or frameReset also
// waits until sender.run has adopted that table and flushed this node's own changes. Otherwise, on a former owner,
// sender.run would mistake the reset's deletions for this node's own changes, and the deletions' sequences would hide
// the new owner's changes.
func (s *session) canApply() bool {
	epoch := frameEpoch(s.frame)
	given, logged := s.r.env.Stream.Kept()
	needsSender := s.frame[4] == frameQuery || s.frame[4] == frameReset
	return given-logged < unloggedMax && s.r.knowsEpoch(epoch) && (!needsSender || s.r.sender.adopted.Load() >= epoch)
}

// needsDurability reports whether the changes applied before this frame must be logged first. The end of a sync always
// requires that, because the replica then counts as in sync and the sending node may leave. Releases and queries require
// logging if replies wait for the disk.
func (s *session) needsDurability() bool {
	kind := s.frame[4]
	return kind == framePositions || s.r.env.Logged != nil && (kind == frameRelease || kind == frameQuery)
}

// isLogged reports whether the changes that the frame waits for have been logged.
func (s *session) isLogged() bool {
	if s.logged == 0 {
		return true
	}
	s.r.loops[s.loop].waits.Store(true) // set before the check: see Passed
	_, logged := s.r.env.Stream.Kept()
	return logged >= s.logged
}

func (s *session) wait(out *wire.Out) wire.Next {
	if s.Resume(out) == wire.Wait {
		return wire.Wait
	}
	return wire.Yield // the last byte is still unconsumed
}

// Resume implements wire.Parked. A frame waits until this node knows the frame's table; otherwise the node would discard
// changes of slots that it believes it still owns.
func (s *session) Resume(out *wire.Out) wire.Next {
	if s.waits = s.waits && !(s.canApply() && s.isLogged()) && out.NowMS < s.waitUntilMS; s.waits {
		return wire.Wait
	}
	return wire.More
}

// dispatch executes a frame, or starts executing it. The input ends with the frame's last byte.
func (s *session) dispatch(in []byte, out *wire.Out) (n int, next wire.Next) {
	switch b := s.frame[frameHead:]; {
	case s.answer != "" && s.isLogged():
		out.Buf = append(out.Buf, s.answer...)
		s.done()
		return len(in), wire.More
	case s.answer != "" || !s.canApply() || !s.isLogged():
		out.Buf, s.needsCopy = append(out.Buf, replyLagging...), s.r.copies.Load()+1
		s.done()
		return len(in), wire.More
	case s.frame[4] == frameReset:
		return s.reset(b, in, out)
	case (s.frame[4] == frameChecksum || s.frame[4] == frameMemorySum) && len(b) == 8+setBytes:
		slots := parseSet(b[8:])
		sums := s.r.newChecksummer(&slots, int64(binary.LittleEndian.Uint64(b)))
		sums.hasOldPeer = s.frame[4] == frameMemorySum
		s.work = func(out *wire.Out) (done bool) {
			if done = sums.walk(s.r.env.Store.Handle(s.loop)); done {
				out.Buf = sums.append(out.Buf)
			}
			return done
		}
	case s.frame[4] == framePurge && len(b) == setBytes:
		s.work = s.r.startPurge(b, s.loop)
	case s.frame[4] == frameReceipts && len(b)%8 == 0:
		out.Buf = s.r.appendReceipts(out.Buf, b)
		s.done()
		return len(in), wire.More
	case s.frame[4] == frameCount:
		s.work = s.r.newCount(s.loop)
	case s.frame[4] == frameHintsBegin || s.frame[4] == frameHints: // stored on disk, so applyMu is not needed
		return len(in), s.storeHints(b, out)
	case !s.r.applyMu.TryLock(): // another loop is applying changes; that takes under a millisecond unless a value is long
	default:
		defer s.r.applyMu.Unlock()
		return s.apply(in, out)
	}
	return len(in) - 1, wire.Yield
}

// reset handles a frameReset: it starts deleting this node's data for the round's slots.
func (s *session) reset(b, in []byte, out *wire.Out) (n int, next wire.Next) {
	if !s.r.applyMu.TryLock() {
		return len(in) - 1, wire.Yield
	}
	defer s.r.applyMu.Unlock()
	round := parseRound(b)
	if round == nil || s.r.adoptDatabases(s.loop, s.r.env.Store.NowMS()) != nil || !s.r.beginCopy(round) {
		out.Buf = append(out.Buf, errStaleRound.Error()...)
		s.done()
		return len(in), wire.More
	}
	s.work = s.r.newPurge(s.loop, func(slot uint16) bool { return round.slots.has(slot) && s.r.round[slot].Load() == round.number }, s.r.logDiscard)
	return len(in) - 1, wire.Yield
}

// CountRequest asks a node how many keys it owns.
var CountRequest = func() []byte {
	b := newFrame(frameCount)
	finishFrame(b, 0)
	return b
}()

// newCount returns a function that counts the owned keys, a few buckets per call.
func (r *Replicator) newCount(loop int) func(*wire.Out) (done bool) {
	var cursor slab.Cursor
	table, self, n := r.env.Router.Load(), r.env.Self(), 0
	return func(out *wire.Out) (done bool) {
		done = r.env.Store.Handle(loop).Walk(&cursor, r.env.Store.NowMS(), purgeBuckets, func(it slab.Item) bool {
			if it.DB() == 0 && table != nil && table.Owner(uint16(it.Stamp()&slotMask)) == self {
				n++
			}
			return true
		})
		if done {
			out.Buf = fmt.Appendf(out.Buf, ":%d\r\n", n)
		}
		return done
	}
}

// stepWork does one step of an operation that takes many turns.
func (s *session) stepWork(in []byte, out *wire.Out) (int, wire.Next) {
	if !s.work(out) {
		return 0, wire.Yield
	}
	s.work = nil
	s.done()
	return len(in), wire.More
}

// apply executes a frame and acknowledges it. If replies wait for the disk, the acknowledgement waits until the frame
// is logged. applyMu is held.
func (s *session) apply(in []byte, out *wire.Out) (n int, next wire.Next) {
	kind, b := s.frame[4], s.frame[frameHead:]
	answer := replyApplied
	s.r.needsCopy = s.needsCopy
	switch {
	case kind == frameRelease && len(b) > 8 && isPositions(b[8:]):
		slots, list := parsePositions(b[8:])
		s.r.ownership.acceptRelease(&slots, list, binary.LittleEndian.Uint64(b), &s.r.minEpoch)
		s.r.wakeAll()
	case kind == framePositions && isPositions(b):
		s.r.applyPositions(frameEpoch(s.frame), b)
	case kind == frameWatermark && len(b) == watermarkBytes:
		s.r.acceptWatermark(b)
	case kind == frameDeliveries && (s.r.ignoresDeliveries(frameEpoch(s.frame)) || s.r.deliveries.keep(frameEpoch(s.frame), b)):
	case kind == frameKeptQuery:
		out.Buf, answer = s.r.deliveries.appendKept(append(out.Buf, replyApplied...)), ""
	case kind == frameQuery:
		out.Buf = s.r.answerQuery(out.Buf, b)
		s.done()
		return len(in), wire.More
	case kind == frameRecords || kind == frameItems || kind == frameMissed:
		if lost, err := s.applyRecords(kind, b, s.r.env.Store.NowMS()); err != nil {
			answer, s.needsCopy = err.Error(), s.r.copies.Load()+1
		} else if lost > 0 {
			s.r.lost.Add(int64(lost))
			answer = replyRejected
		}
		if s.r.env.Logged != nil && kind != frameItems {
			s.answer, s.waits, s.waitUntilMS = answer, true, out.NowMS+tableWaitMS
			s.logged, _ = s.r.env.Stream.Kept()
			s.r.env.Stream.Flush()
			return len(in) - 1, s.wait(out)
		}
	default:
		answer = replyUnknown
	}
	out.Buf = append(out.Buf, answer...)
	s.done()
	return len(in), wire.More
}

// storeHints stores a backup of another owner's hints.
func (s *session) storeHints(b []byte, out *wire.Out) wire.Next {
	answer := replyApplied
	if err := s.r.storeHintBackup(s.frame[4], b); err != nil {
		answer = err.Error()
	}
	out.Buf = append(out.Buf, answer...)
	s.done()
	return wire.More
}

func (s *session) done() {
	s.answer, s.logged = "", 0
	if s.frame = s.frame[:0]; cap(s.frame) > frameKept {
		s.frame = nil
	}
}

// applyRecords applies complete records, except late ones. It returns how many changes were lost because their
// sender no longer owned the slots.
func (s *session) applyRecords(kind byte, b []byte, nowMS int64) (lost int, err error) {
	if s.r.OneOwner() {
		s.r.acceptsFrame = s.r.beginWhole()
		defer s.r.endWhole()
	}
	f, err := s.r.filterRecords(kind, frameEpoch(s.frame), b)
	if err != nil {
		return 0, err
	}
	l := &s.r.loops[s.loop]
	if age := nowMS - l.madeMS; l.players == nil || max(age, -age) > playersAge { // the clock may have been set back
		l.players, l.madeMS = effects.NewPlayers(s.r.env.Store, nowMS, s.r.env.Store.Handle(s.loop)), nowMS
	}
	s.r.env.Stream.BeginApply()
	defer s.r.env.Stream.EndApply()
	if err := l.players.Play(f.records, true); err != nil {
		failed := l.players.Failed(f.records)
		s.r.logRefused(s.loop, f.records, &failed)
		if failed.Kind == record.KindChange {
			s.r.ownership.halfApplied.add(uint16(failed.Stamp & slotMask))
		}
		if kind != frameItems {
			s.r.noteTorn(f.records, &failed)
		}
		return 0, err
	}
	if err := l.players.Play(f.flushes, true); err != nil {
		panic("BUG: replica: a flush has failed: " + err.Error())
	}
	s.r.applyCacheMarks(f.cacheMarks)
	s.r.logApplied(f.records, f.flushes)
	if kind != frameItems {
		s.r.advanceByRecords(f.records)
		s.r.repairTornBy(f.records)
	}
	return f.lost, nil
}

// Body implements wire.Session.
func (s *session) Body(dst [][]byte) [][]byte { return dst }

// Filled implements wire.Session.
func (s *session) Filled(int, *wire.Out) wire.Next { return wire.More }

// Close implements wire.Session.
func (s *session) Close(wire.Reason) { s.frame, s.work = nil, nil }
