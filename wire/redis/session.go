package redis

import (
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/dump"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/resp"
	base "github.com/pandabeardb/panda/wire/worker"
)

// A session is the state of one client connection. Its loop owns all fields, unless a field's comment says otherwise.
type session struct {
	worker  *worker
	id      int64
	peer    wire.Peer
	sinceMS int64
	request resp.Request
	db      uint16
	resp3   bool

	user          *acl.User
	authenticated bool
	follows       bool      // the follower's session, which applies the master's changes
	trusted       bool      // another node's session, which runs the requests of that node's clients
	forwardedUser *acl.User // the user of the running forwarded request; nil: the request has all rights
	denied        bool      // protected mode: the client gets an error and is closed

	closing       bool // close the connection after writing the reply
	left          bool // input is left unprocessed because a command is waiting
	tx            *transaction
	watched       []watchedKey
	watchedIndex  map[waitKey]bool // see watchedScanMax
	waiter        *waiter          // the blocked command
	postponed     [][]byte         // a request that arrived while clients were paused
	fetches       base.Fetches
	deliveries    *deliveries        // nil: deliveries are not tracked
	relay         *replication.Relay // nil: the client sees this server's own role
	recalls       int                // how often the postponed request was tried, see ready.go
	needsFlash    bool               // that request lacks values from flash. Unlike fetches.Awaits, this does not change when a read finishes
	retries       bool               // see retrySoon
	replies       replies
	pushed        []byte // pushes that are sent although replies are off, or before a script's reply
	preceding     []byte // messages that go before the reply, see messageorder.go
	deferred      []byte // messages that the client sent to itself; they follow the reply
	halted        string // the error from a command of the master that could not be applied; no later command runs
	noTouch       bool   // CLIENT NO-TOUCH
	subs          subscriptions
	track         trackState
	relayedKeys   [][]byte // see NoteRelayed
	refusal       string   // see May
	monitors      bool
	syncing       dump.Syncing
	outputSinceMS int64                        // when the client's unread replies began to exceed the soft limit
	background    func(*waiter) (reply []byte) // the rest of the command that has just blocked; it runs on its own goroutine
	ackRequest    uint64                       // the acknowledgement that the last WAIT requested from the replicas
	lastWrite     record.Group                 // no write of the client is in a later group; see noteWrites

	shown shown // for other clients

	mailing sync.Mutex
	mail    []byte      // output that other clients wrote for this client; guarded by `mailing`
	hasMail atomic.Bool // there is mail, and the loop has been woken; written under `mailing`

	movedChannels    []string    // see movedchannels.go; guarded by `mailing`
	hasMovedChannels atomic.Bool // written under `mailing`

	fullSinceMS int64 // see conf.BufferLimit; guarded by `mailing`

	seenMS  atomic.Int64             // the time of the last command
	killed  atomic.Bool              // CLIENT KILL
	newUser atomic.Pointer[acl.User] // after ACL SETUSER
	noEvict atomic.Bool
}

// The type `replies` is the mode set by CLIENT REPLY.
type replies uint8

const (
	repliesOn replies = iota
	repliesOff
	repliesSkip     // skip the reply to the next command
	repliesSkipping // skip the reply to the current command
)

// Feed implements wire.Session.
func (s *session) Feed(in []byte, out *wire.Out) (used int, next wire.Next) {
	if s.killed.Load() {
		return len(in), wire.Cut
	}
	if x := s.deliveries; x != nil && !x.inTurn {
		return x.feed(s, in, out)
	}
	w := s.worker
	if w.current != nil {
		return s.feedBusy(in, out)
	}
	w.beginTurn(s, out)
	defer w.endTurn(out)
	if s.denied {
		w.call.Error(errProtected)
		return len(in), wire.Close
	}
	if s.hasMovedChannels.Load() {
		s.dropMovedChannels()
	}
	if s.hasMail.Load() {
		s.takeMail()
	}
	if s.subs.any() && !s.waits() {
		s.takeMessages()
	}
	if s.waits() {
		s.left = s.left || len(in) > 0
		return 0, s.rest(out)
	}
	for used < len(in) {
		s.fillBatch(in[used:])
		n := s.answerShort()
		if n == 0 {
			var err error
			if n, err = s.answerNext(in[used:]); err != nil {
				w.call.Error("ERR " + err.Error())
				w.server.errors.Note("ERR")
				return len(in), wire.Close
			}
			if n == 0 {
				break
			}
		}
		used += n
		out.Buf = w.call.Buf
		over := w.Done()
		switch {
		case s.closing:
			return len(in), wire.Close
		case s.waits():
			s.left = used < len(in)
			return used, s.rest(out)
		case out.Full(), w.pinnedBytes > 0 && used < len(in):
			return used, wire.Full
		case over && used < len(in):
			return used, wire.Yield
		}
	}
	return used, s.rest(out)
}

// answerNext answers the next request, if complete, by the general path. It returns the number of input bytes consumed.
func (s *session) answerNext(in []byte) (n int, err error) {
	s.worker.query = len(in)
	args, n, err := s.next(in)
	if err == nil && len(args) > 0 {
		s.answer(args)
		s.request.Done()
	}
	return n, err
}

// The method `answer` runs one request, and drops the reply if the client has turned replies off.
func (s *session) answer(args [][]byte) {
	w := s.worker
	before := len(w.call.Buf)
	s.pushed = nil
	s.do(args)
	if s.follows {
		s.haltIfLost(w.call.Buf[before:])
	}
	if w.call.Overflow {
		s.dropHugeReply(before)
	} else if s.replies != repliesOn && s.postponed == nil {
		s.skipReply(before)
	}
	if len(s.preceding) > 0 {
		s.sendPreceding(before)
	}
	s.sendDeferred()
}

// skipReply drops the reply that begins at the given offset, as CLIENT REPLY requires.
func (s *session) skipReply(before int) {
	switch s.replies {
	case repliesSkip:
		s.replies = repliesSkipping
	case repliesSkipping:
		s.replies = repliesOn
	}
	c := &s.worker.call
	c.Buf = append(c.Buf[:before], s.pushed...)
}

// The method `waits` reports whether a command is blocked or postponed, so that the next request must wait.
func (s *session) waits() bool { return s.waiter != nil || s.postponed != nil }

// The method `rest` returns the wire.Next value for a session that has no more work. Other clients may still send it
// output.
func (s *session) rest(out *wire.Out) wire.Next {
	if s.waits() {
		return s.sleep(out)
	}
	if s.syncing.Sends() {
		return wire.Park
	}
	if s.listens() || s.follows { // the idle timeout spares a sleeping session
		out.ResumeAtMS = s.syncing.ResumeAtMS()
		return wire.Sleep
	}
	return wire.More
}

// The method `listens` reports whether others may write to this client at any time.
func (s *session) listens() bool {
	return s.monitors || s.subs.any() || s.track.on || s.syncing.Follows()
}

// sleep returns the wire.Next value for a session whose command is blocked or postponed.
func (s *session) sleep(out *wire.Out) wire.Next {
	w := s.worker
	if s.retries {
		out.ResumeAtMS = out.NowMS + retrySoonMS
		return wire.Sleep
	}
	if s.postponed != nil && (s.needsFlash || !w.server.pause.active(w.SeenMS)) || s.waiter != nil && s.waiter.inBackground {
		return wire.Wait // fetches, the log and background commands finish on their own, even if the client has disconnected
	}
	if s.postponed != nil {
		out.ResumeAtMS = w.server.pause.untilMS.Load()
	} else {
		out.ResumeAtMS = s.waiter.untilMS
	}
	return wire.Sleep
}

// Killed implements wire.Killable.
func (s *session) Killed() bool { return s.killed.Load() }

// Resume implements wire.Parked.
func (s *session) Resume(out *wire.Out) wire.Next {
	if s.killed.Load() {
		return wire.Cut
	}
	if x := s.deliveries; x != nil && !x.inTurn {
		return x.resume(s, out)
	}
	w := s.worker
	if w.current != nil { // another session's script is busy on this loop
		return s.rest(out)
	}
	w.beginTurn(s, out)
	defer w.endTurn(out)
	if s.hasMovedChannels.Load() {
		s.dropMovedChannels()
	}
	s.takeMail()
	if s.syncing.Sends() || s.syncing.Follows() {
		s.closing = s.closing || !s.feedReplica()
	}
	s.resumeWaiter()
	s.resumePostponed()
	if s.closing {
		return wire.Close
	}
	if s.syncing.Sends() {
		return wire.Full // continue when the output has been written
	}
	if s.left && !s.waits() {
		s.left = false
		return wire.More // feed the remaining input, whatever else the session waits for
	}
	return s.rest(out)
}

// WriteMessages writes what others have sent to a client whose request waits on another node.
func (s *session) WriteMessages(out *wire.Out) {
	if w := s.worker; w.current == nil && s.hasMail.Load() {
		w.beginTurn(s, out)
		defer w.endTurn(out)
		s.takeMail()
	}
}

// Body implements wire.Session.
func (s *session) Body(dst [][]byte) [][]byte {
	if s.waits() {
		return dst
	}
	if room := s.request.Room(); len(room) > 0 && len(dst) < cap(dst) {
		dst = append(dst, room)
	}
	return dst
}

// Filled implements wire.Session. The line end after a bulk string arrives through Feed, so no request is completed
// here.
func (s *session) Filled(n int, _ *wire.Out) wire.Next {
	s.request.Filled(n)
	return wire.More
}

// Close implements wire.Session.
func (s *session) Close(why wire.Reason) {
	s.dropWaiter()
	if s.deliveries != nil {
		s.deliveries.close()
	}
	s.forgetPostponed()
	s.worker.Drop(&s.fetches)
	s.unwatch()
	s.unsubscribeAll()
	s.stopTracking()
	s.stopMonitor()
	s.unfollow()
	s.worker.server.clients.remove(s)
}

// The method `send` queues an unsolicited message for the client. The first argument is the calling worker, or nil if
// the caller is not an event loop. A client receives a message from itself after its reply, or before the reply in
// Redis 7.0.
func (s *session) send(from *worker, b []byte) {
	if from == s.worker && from.current == s {
		if !from.call.Redis70 {
			s.deferred = append(s.deferred, b...)
			return
		}
		if from.call.Scripted { // the script reads its replies from Buf; see runScript
			s.pushed = append(s.pushed, b...)
			return
		}
		if from.call.Buf = append(from.call.Buf, b...); s.replies != repliesOn {
			s.pushed = append(s.pushed, b...)
		}
		return
	}
	s.mailing.Lock()
	s.mail = append(s.mail, b...)
	n, limit := int64(len(s.mail)), s.worker.server.knobs.pubsub.Load()
	over := n > limit.Least && limit.Over(n, 1+sinceStart().Milliseconds(), &s.fullSinceMS)
	ask := !s.hasMail.Swap(true)
	s.mailing.Unlock()
	if over && !s.killed.Swap(true) {
		s.logOutputLimit(n)
	}
	if ask || over {
		s.nudge()
	}
}

// sendDeferred writes the messages that the client's command has sent to the client itself.
func (s *session) sendDeferred() {
	if s.deferred != nil {
		s.worker.call.Buf = append(s.worker.call.Buf, s.deferred...)
		s.deferred = nil
	}
}

func (s *session) nudge() {
	if f := s.worker.server.env.Nudge; f != nil {
		f(s.worker.Index, s.peer.FD)
	}
}

// takeMail writes the output that other clients have queued for this one.
func (s *session) takeMail() { s.worker.call.Buf = s.appendMail(s.worker.call.Buf) }

// appendMail takes the output that other clients have queued, and appends it to dst.
func (s *session) appendMail(dst []byte) []byte {
	s.mailing.Lock()
	defer s.mailing.Unlock()
	if len(s.mail) > 0 && s.waiter != nil {
		s.worker.ObserveAll() // the mail may be a reply that reveals another loop's changes
	}
	dst = append(dst, s.mail...)
	s.hasMail.Store(false)
	if s.mail, s.fullSinceMS = s.mail[:0], 0; cap(s.mail) > mailKept {
		s.mail = nil
	}
	return dst
}

// mailKept limits the mail buffer that a session keeps for reuse.
const mailKept = 4 << 10
