package redis

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// trackState holds a client's CLIENT TRACKING options. The client's loop owns it; other loops read the copy in
// session.shown.
type trackState struct {
	on, broadcast, optIn, optOut, noLoop bool
	caching                              int8 // CLIENT CACHING for the next command: 1 yes, -1 no, 0 not given
	redirect                             int64
	prefixes                             []string
}

// invalidations is the channel on which RESP2 clients receive invalidation messages.
const invalidations = "__redis__:invalidate"

func clientTracking(c *command.Call) {
	s := of(c)
	on := c.Is(2, "on")
	if !on && !c.Is(2, "off") {
		c.Syntax()
		return
	}
	t := trackState{on: true}
	for i := 3; i < len(c.Args); i++ {
		more := i+1 < len(c.Args)
		switch {
		case c.Is(i, "redirect") && more:
			i++
			id, ok := c.IntArg(i)
			if !ok {
				return
			}
			if t.redirect != 0 {
				c.Error("ERR A client can only redirect to a single other client")
				return
			}
			if t.redirect = id; s.worker.server.clients.find(id) == nil {
				c.Error("ERR The client ID you want redirect to does not exist")
				return
			}
		case c.Is(i, "bcast"):
			t.broadcast = true
		case c.Is(i, "optin"):
			t.optIn = true
		case c.Is(i, "optout"):
			t.optOut = true
		case c.Is(i, "noloop"):
			t.noLoop = true
		case c.Is(i, "prefix") && more:
			i++
			t.prefixes = append(t.prefixes, string(c.Args[i]))
		default:
			c.Syntax()
			return
		}
	}
	if !on {
		s.stopTracking()
		c.OK()
		return
	}
	if text := s.trackingProblem(&t); text != "" {
		c.Error(text)
		return
	}
	s.startTracking(t)
	c.OK()
}

// trackingProblem returns the error if the requested tracking options are invalid, or else "".
func (s *session) trackingProblem(t *trackState) string {
	switch {
	case !t.broadcast && len(t.prefixes) > 0:
		return "ERR PREFIX option requires BCAST mode to be enabled"
	case s.track.on && s.track.broadcast != t.broadcast:
		return "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode."
	case t.broadcast && (t.optIn || t.optOut):
		return "ERR OPTIN and OPTOUT are not compatible with BCAST"
	case t.broadcast && s.HasPartialKeyspace():
		return "ERR BCAST is not allowed in a cluster with several owners: it would report only the keys of one node"
	case t.optIn && t.optOut:
		return "ERR You can't specify both OPTIN mode and OPTOUT mode"
	case s.track.on && (t.optIn && s.track.optOut || t.optOut && s.track.optIn):
		return "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode."
	}
	for i, p := range t.prefixes {
		for _, old := range s.track.prefixes {
			if p != old && (strings.HasPrefix(p, old) || strings.HasPrefix(old, p)) {
				return "ERR Prefix '" + p + "' overlaps with an existing prefix '" + old + "'. Prefixes for a single client must not overlap."
			}
		}
		for _, other := range t.prefixes[i+1:] {
			if strings.HasPrefix(p, other) || strings.HasPrefix(other, p) {
				return "ERR Prefix '" + p + "' overlaps with another provided prefix '" + other + "'. Prefixes for a single client must not overlap."
			}
		}
	}
	return ""
}

func (s *session) startTracking(t trackState) {
	x := s.worker.server.tracking
	if !x.Any() {
		s.worker.server.haveSlotsMoved() // earlier moves concern no client
	}
	if !s.track.on {
		x.Begin()
		s.worker.server.foreignWrites.observe()
	}
	if t.broadcast && len(t.prefixes) == 0 {
		t.prefixes = []string{""}
	}
	for _, p := range t.prefixes {
		x.AddPrefix(p, s.id)
	}
	for _, p := range s.track.prefixes {
		if !slices.Contains(t.prefixes, p) {
			t.prefixes = append(t.prefixes, p)
		}
	}
	s.track = t
	s.shown.tracking.Store(&t)
	s.worker.server.watchEnds()
}

func (s *session) stopTracking() {
	if !s.track.on {
		return
	}
	x := s.worker.server.tracking
	for _, p := range s.track.prefixes {
		x.RemovePrefix(p, s.id)
	}
	x.End()
	s.worker.server.foreignWrites.observe()
	s.track = trackState{}
	s.shown.tracking.Store(nil)
}

func clientCaching(c *command.Call) {
	s := of(c)
	t := &s.track
	switch {
	case !t.on || !t.optIn && !t.optOut:
		c.Error("ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")
	case c.Is(2, "yes"):
		if !t.optIn {
			c.Error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
			return
		}
		t.caching = 1
		c.OK()
	case c.Is(2, "no"):
		if !t.optOut {
			c.Error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.")
			return
		}
		t.caching = -1
		c.OK()
	default:
		c.Syntax()
	}
}

func clientGetRedirect(c *command.Call) {
	t := &of(c).track
	switch {
	case !t.on:
		c.Int(-1)
	default:
		c.Int(t.redirect)
	}
}

func clientTrackingInfo(c *command.Call) {
	s := of(c)
	t := &s.track
	flags := []string{"off"}
	redirect := int64(-1)
	if t.on {
		flags[0], redirect = "on", t.redirect
		for _, f := range []struct {
			on   bool
			name string
		}{{t.broadcast, "bcast"}, {t.optIn, "optin"}, {t.caching > 0, "caching-yes"}, {t.optOut, "optout"}, {t.caching < 0, "caching-no"}, {t.noLoop, "noloop"}} {
			if f.on {
				flags = append(flags, f.name)
			}
		}
		if t.redirect != 0 && s.worker.server.clients.find(t.redirect) == nil {
			flags = append(flags, "broken_redirect")
		}
	}
	c.Map(3)
	c.BulkString("flags")
	c.Set(len(flags))
	for _, f := range flags {
		c.BulkString(f)
	}
	c.BulkString("redirect")
	c.Int(redirect)
	c.BulkString("prefixes")
	c.Array(len(t.prefixes))
	for _, p := range t.prefixes {
		c.BulkString(p)
	}
}

// The method `records` reports whether the keys of the client's current command belong in the tracking table.
func (t *trackState) records(row *command.Spec) bool {
	return row.Flags&command.ReadOnly != 0 && !row.Scripts && !t.broadcast && (!t.optIn || t.caching > 0) && (!t.optOut || t.caching == 0)
}

// noteRead records the keys that the client has read, so that it receives invalidations for them. For a script in Redis
// 7.0, it records the declared keys.
func (w *worker) noteRead(row *command.Spec, args [][]byte) {
	t := &w.current.track
	if t.records(row) {
		if r := w.running.Load(); w.call.Scripted && w.call.Redis70 && r != nil { // the script's declared keys
			row, args = w.server.table.Find(r.args), r.args
		}
		w.keys, _ = row.AppendKeys(w.keys[:0], args)
		for _, k := range w.keys {
			if k.Access&command.NotKey == 0 {
				w.server.tracking.Read(string(args[k.Arg]), w.current.id)
			}
		}
	}
	if !w.locked && w.current.tx == nil && !strings.HasPrefix(row.Name, "client|") { // CLIENT CACHING covers a whole transaction
		t.caching = 0
	}
}

// NoteRelayed records that another node runs a request of this client. That node does not track the keys, so
// InvalidateRelayed must follow the reply.
func (s *session) NoteRelayed(row *command.Spec, args [][]byte) {
	t := &s.track
	if !t.on {
		return
	}
	if (row.Flags&command.ReadOnly != 0 || row.Scripts) && (!t.optIn || t.caching > 0) && (!t.optOut || t.caching == 0) {
		keys, _ := row.AppendKeys(nil, args)
		for _, k := range keys {
			s.relayedKeys = append(s.relayedKeys, bytes.Clone(args[k.Arg]))
		}
	}
	s.NoteAnswered()
}

// NoteAnswered ends CLIENT CACHING after a request that this session has not run.
func (s *session) NoteAnswered() {
	if s.tx == nil {
		s.track.caching = 0
	}
}

// InvalidateRelayed tells the client not to cache the keys that it has read from other nodes.
func (s *session) InvalidateRelayed() {
	for i := range s.relayedKeys {
		s.worker.sendInvalidation(s.id, s.relayedKeys[i:i+1])
	}
	s.ForgetRelayed()
}

// ForgetRelayed undoes the calls of NoteRelayed.
func (s *session) ForgetRelayed() { s.relayedKeys = nil }

// haveSlotsMoved reports whether the slot table has changed since the last call. The node may then no longer see the
// writes to keys that its clients have cached.
func (s *Server) haveSlotsMoved() bool {
	if s.env.Cluster == nil {
		return false
	}
	epoch := s.env.Cluster.TableEpoch()
	return s.trackedEpoch.Swap(epoch) != epoch
}

// limitTracking evicts keys from the tracking table when the table exceeds tracking-table-max-keys, and sends
// invalidations for those keys.
func (w *worker) limitTracking() {
	x, most := w.server.tracking, w.server.knobs.tracked.Load()
	if most == 0 || x.Size() <= most {
		return
	}
	for key, clients := range x.Evict(int(most)) {
		for _, id := range clients {
			w.sendInvalidation(id, [][]byte{[]byte(key)})
		}
	}
}

// The type `stale` is a pending invalidation message: for one key that a client has read, or for all changed keys with a
// prefix that the client tracks.
type stale struct {
	watch  trackedPrefix[int64]
	prefix bool
	keys   [][]byte
}

// noteChanges collects the invalidations for changed keys, before the command's client can read the new values. The
// messages are sent after that client's reply.
func (w *worker) noteChanges(changes []object.Change) {
	for _, change := range changes {
		readers, watches := w.server.tracking.Changed(string(change.Name))
		if len(readers)+len(watches) == 0 {
			continue
		}
		name := bytes.Clone(change.Name)
		for _, id := range readers {
			if w.server.wantsInvalidation(w.current, id, false) {
				w.stale = append(w.stale, stale{trackedPrefix[int64]{Client: id}, false, [][]byte{name}})
			}
		}
		for _, x := range watches {
			if w.server.wantsInvalidation(w.current, x.Client, true) {
				w.noteWatch(x, name)
			}
		}
	}
}

// wantsInvalidation reports whether a client is still tracking a key that it has read or, if `prefix` is set, a prefix.
// Disconnected clients stay in the table until the key changes. The writer is nil if it is not a Redis client.
func (srv *Server) wantsInvalidation(writer *session, id int64, prefix bool) bool {
	s := srv.clients.find(id)
	if s == nil {
		return false
	}
	t := s.shown.tracking.Load()
	return t != nil && t.broadcast == prefix && !(t.noLoop && s == writer)
}

// noteWatch adds a key to a client's invalidation message for a prefix. The client gets one message per prefix.
func (w *worker) noteWatch(x trackedPrefix[int64], name []byte) {
	i := slices.IndexFunc(w.stale, func(o stale) bool { return o.prefix && o.watch == x })
	if i < 0 {
		w.stale = append(w.stale, stale{x, true, [][]byte{name}})
	} else {
		w.stale[i].keys = append(w.stale[i].keys, name)
	}
}

// sendInvalidations sends the pending invalidation messages.
func (w *worker) sendInvalidations() {
	list := w.stale
	w.stale = nil
	if w.emptied {
		w.emptied = false
		w.server.invalidateAll(w)
		return
	}
	for _, x := range list {
		slices.SortFunc(x.keys, bytes.Compare)
		w.sendInvalidation(x.watch.Client, slices.CompactFunc(x.keys, bytes.Equal))
	}
}

// invalidateAll invalidates all keys of all tracking clients, as FLUSHALL requires.
func (srv *Server) invalidateAll(w *worker) {
	srv.tracking.Forget()
	for _, s := range srv.clients.all() {
		if s.shown.tracking.Load() != nil {
			srv.invalidate(w, s.id, nil)
		}
	}
}

// sendInvalidation sends an invalidation message to a client, or to the client that it redirects to. If keys is nil, the
// message covers all keys.
func (w *worker) sendInvalidation(id int64, keys [][]byte) { w.server.invalidate(w, id, keys) }

// invalidate is like sendInvalidation, but any goroutine may call it with a nil worker.
func (srv *Server) invalidate(w *worker, id int64, keys [][]byte) {
	s := srv.clients.find(id)
	if s == nil {
		return
	}
	t := s.shown.tracking.Load()
	if t == nil {
		return
	}
	to := s
	if t.redirect != 0 {
		if to = srv.clients.find(t.redirect); to == nil {
			if s.shown.resp3.Load() {
				out := resp.Writer{RESP3: true}
				out.Push(2)
				out.BulkString("tracking-redir-broken")
				out.Int(t.redirect)
				s.send(w, out.Buf)
			}
			return
		}
	}
	out := resp.Writer{RESP3: to.shown.resp3.Load()}
	switch {
	case out.RESP3:
		out.Push(2)
		out.BulkString("invalidate")
	case t.redirect != 0 && to.shown.subscribed.Load():
		out.Push(3)
		out.BulkString(messageWords[channelSubscription])
		out.BulkString(invalidations)
	default:
		return
	}
	if keys == nil {
		out.NullArray()
	} else {
		out.Array(len(keys))
		for _, k := range keys {
			out.Bulk(k)
		}
	}
	to.send(w, out.Buf)
}
