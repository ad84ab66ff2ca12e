package redis

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The type `shown` is the part of a session's state that other clients may read from any goroutine.
type shown struct {
	name       atomic.Pointer[string]
	user       atomic.Pointer[string]
	row        atomic.Pointer[command.Spec] // the last command
	waiter     atomic.Pointer[waiter]
	tracking   atomic.Pointer[trackState]
	copy       atomic.Pointer[replication.Replica] // nil unless the client is a replica
	output     atomic.Int64                        // bytes of replies that wait for the socket
	db         atomic.Int32
	queued     atomic.Int32 // commands queued since MULTI; -1 outside a transaction
	resp3      atomic.Bool
	subscribed atomic.Bool
	monitors   atomic.Bool
	follows    atomic.Bool
	noTouch    atomic.Bool

	libraryName, libraryVersion atomic.Pointer[string] // CLIENT SETINFO

	subs [3]atomic.Int32
}

func (x *shown) nameText() string { return textOf(&x.name) }

func textOf(text *atomic.Pointer[string]) string {
	if p := text.Load(); p != nil {
		return *p
	}
	return ""
}

// show updates s.shown at the end of a turn.
func (s *session) show(row *command.Spec) {
	x := &s.shown
	if row != nil && x.row.Load() != row {
		x.row.Store(row)
	}
	if x.db.Load() != int32(s.db) {
		x.db.Store(int32(s.db))
	}
	queued := int32(-1)
	if s.tx != nil {
		queued = int32(len(s.tx.commands))
	}
	if x.queued.Load() != queued {
		x.queued.Store(queued)
	}
	if x.resp3.Load() != s.resp3 {
		x.resp3.Store(s.resp3)
	}
	if x.waiter.Load() != s.waiter {
		x.waiter.Store(s.waiter)
	}
	if any := s.subs.any(); any || x.subscribed.Load() {
		x.subscribed.Store(any)
		for kind := range s.subs {
			x.subs[kind].Store(int32(len(s.subs[kind])))
		}
	}
}

func sortSessions(list []*session) {
	slices.SortFunc(list, func(a, b *session) int { return cmp.Compare(a.id, b.id) })
}

// address returns the client's address as CLIENT LIST and the logs show it.
func (s *session) address() string {
	if s.peer.Network == "unix" {
		return s.peer.Local + ":0"
	}
	return s.peer.Remote
}

func (s *session) localAddress() string {
	if s.peer.Network == "unix" {
		return s.peer.Local + ":0"
	}
	return s.peer.Local
}

// Setting returns the value of a configuration parameter.
func (s *session) Setting(name string) string { return s.worker.server.conf.Text(name) }

// ReadsAll reports whether the client may run a command regardless of which keys the command reads.
func (s *session) ReadsAll(row *command.Spec, args [][]byte) bool { return s.user.ReadsAll(row, args) }

// DB returns the database that the client has selected.
func (s *session) DB() uint16 { return s.db }

// The method `local` reports whether the client is on this host.
func (s *session) local() bool {
	at, err := netip.ParseAddrPort(s.peer.Remote)
	return s.peer.Network == "unix" || err == nil && at.Addr().Unmap().IsLoopback()
}

// flags returns the client's flags for CLIENT LIST.
func (s *session) flags() string {
	x, out := &s.shown, ""
	if x.copy.Load() != nil {
		out += "S"
	}
	if x.follows.Load() {
		out += "M"
	}
	if x.monitors.Load() {
		out += "O"
	}
	if x.subscribed.Load() {
		out += "P"
	}
	if x.queued.Load() >= 0 {
		out += "x"
	}
	if x.waiter.Load() != nil {
		out += "b"
	}
	if t := x.tracking.Load(); t != nil {
		out += "t"
		if t.redirect != 0 && s.worker.server.clients.find(t.redirect) == nil {
			out += "R"
		}
		if t.broadcast {
			out += "B"
		}
	}
	if s.killed.Load() {
		out += "c"
	}
	if s.peer.Network == "unix" {
		out += "U"
	}
	if s.noEvict.Load() {
		out += "e"
	}
	if x.noTouch.Load() {
		out += "T"
	}
	if out == "" {
		return "N"
	}
	return out
}

// line returns the client's line in CLIENT LIST. The argument `asks` is true for the client that runs the command.
func (s *session) line(nowMS int64, asks bool) string {
	x, cmd, redirect, dialect, user := &s.shown, "NULL", int64(-1), 2, "default"
	query, output := 0, x.output.Load()
	if asks {
		query = s.worker.query
	}
	if r := x.row.Load(); r != nil {
		cmd = r.Name
	}
	if t := x.tracking.Load(); t != nil {
		redirect = t.redirect
	}
	if x.resp3.Load() {
		dialect = 3
	}
	if p := x.user.Load(); p != nil {
		user = *p
	}
	library := ""
	if !s.worker.server.knobs.redis70.Load() {
		library = " lib-name=" + textOf(&x.libraryName) + " lib-ver=" + textOf(&x.libraryVersion)
	}
	return fmt.Sprintf("id=%d addr=%s laddr=%s fd=%d name=%s age=%d idle=%d flags=%s db=%d sub=%d psub=%d ssub=%d multi=%d "+
		"qbuf=%d qbuf-free=0 argv-mem=0 multi-mem=0 rbs=1024 rbp=0 obl=0 oll=0 omem=%d tot-mem=%d events=r cmd=%s user=%s redir=%d resp=%d%s",
		s.id, s.address(), s.localAddress(), s.peer.FD, x.nameText(), (nowMS-s.sinceMS)/1000, (nowMS-s.seenMS.Load())/1000, s.flags(), x.db.Load(),
		x.subs[0].Load(), x.subs[1].Load(), x.subs[2].Load(), x.queued.Load(), query, output, 1024+output, cmd, user, redirect, dialect, library)
}

// kind returns the client's type: normal, pubsub, master or replica.
func (s *session) kind() string {
	if s.shown.follows.Load() {
		return "master"
	}
	if s.shown.copy.Load() != nil {
		return "replica"
	}
	if s.shown.subscribed.Load() {
		return "pubsub"
	}
	return "normal"
}

func clientType(name string) (kind string, ok bool) {
	switch name = strings.ToLower(name); name {
	case "normal", "pubsub", "master":
		return name, true
	case "slave", "replica":
		return "replica", true
	}
	return "", false
}

func clientList(c *command.Call) {
	s := of(c)
	s.show(c.Row)
	var f clientFilter
	if !f.parse(c) {
		return
	}
	var text strings.Builder
	for _, other := range s.worker.server.clients.all() {
		if other.killed.Load() && other != s || !f.matches(other, s) { // a killed client stays in server.clients until its loop closes it
			continue
		}
		text.WriteString(other.line(c.LoopMS(), other == s) + "\n")
	}
	c.Verbatim("txt", text.String())
}

func clientInfo(c *command.Call) {
	s := of(c)
	s.show(c.Row)
	c.Verbatim("txt", s.line(c.LoopMS(), true)+"\n")
}

func clientID(c *command.Call) { c.Int(of(c).id) }

func clientGetName(c *command.Call) {
	if name := of(c).shown.nameText(); name != "" {
		c.BulkString(name)
	} else {
		c.Null()
	}
}

const errName = "ERR Client names cannot contain spaces, newlines or special characters."

func nameOK(name []byte) bool {
	return !slices.ContainsFunc(name, func(b byte) bool { return b < '!' || b > '~' })
}

func clientSetName(c *command.Call) {
	if !nameOK(c.Args[2]) {
		c.Error(errName)
		return
	}
	name := string(c.Args[2])
	of(c).shown.name.Store(&name)
	c.OK()
}

// libraryTextMax limits the length of a CLIENT SETINFO value.
const libraryTextMax = 64 << 10

func clientSetInfo(c *command.Call) {
	x := &of(c).shown
	field := &x.libraryName
	if c.Is(2, "lib-ver") {
		field = &x.libraryVersion
	}
	switch text := string(c.Args[3]); {
	case !c.Is(2, "lib-name") && !c.Is(2, "lib-ver"):
		c.Error("ERR Unrecognized option '" + c.Word(2) + "'")
	case !nameOK(c.Args[3]):
		c.Error("ERR " + c.Word(2) + " cannot contain spaces, newlines or special characters.")
	case len(text) > libraryTextMax:
		c.Error("ERR " + c.Word(2) + " is too long")
	default:
		field.Store(&text)
		c.OK()
	}
}

func clientNoTouch(c *command.Call) {
	if !c.Is(2, "on") && !c.Is(2, "off") {
		c.Syntax()
		return
	}
	of(c).setNoTouch(c.Is(2, "on"))
	c.OK()
}

func (s *session) setNoTouch(on bool) {
	s.noTouch = on
	s.shown.noTouch.Store(on)
	s.worker.space.SetNoTouch(on)
}

func clientReply(c *command.Call) {
	s := of(c)
	switch {
	case c.Is(2, "on"):
		s.replies = repliesOn
		c.OK()
	case c.Is(2, "off"):
		s.replies = repliesOff
	case c.Is(2, "skip"):
		if s.replies != repliesOff {
			s.replies = repliesSkip
		}
	default:
		c.Syntax()
	}
}

func clientNoEvict(c *command.Call) {
	switch {
	case c.Is(2, "on"):
		of(c).noEvict.Store(true)
	case c.Is(2, "off"):
		of(c).noEvict.Store(false)
	default:
		c.Syntax()
		return
	}
	c.OK()
}

func clientUnblock(c *command.Call) {
	withError := false
	if len(c.Args) > 3 {
		switch {
		case c.Is(3, "error"):
			withError = true
		case !c.Is(3, "timeout"):
			c.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
			return
		}
	}
	id, ok := c.IntArg(2)
	if !ok {
		return
	}
	if s := of(c).worker.server.clients.find(id); s != nil && s.unblock(withError) {
		c.Int(1)
	} else {
		c.Int(0)
	}
}

func (x *shown) userText() string {
	if p := x.user.Load(); p != nil {
		return *p
	}
	return "default"
}

func clientKill(c *command.Call) {
	s, f := of(c), clientFilter{sparesOwn: len(c.Args) > 3}
	if len(c.Args) == 3 {
		f.tests = map[string]func(*session) bool{"addr": func(s *session) bool { return s.address() == string(c.Args[2]) }}
	} else if !f.parse(c) {
		return
	}
	n := 0
	for _, other := range s.worker.server.clients.all() {
		if f.matches(other, s) && !other.shown.follows.Load() { // the follower would lose changes that it has acknowledged
			other.kill(s)
			n++
		}
	}
	switch {
	case len(c.Args) > 3:
		c.Int(int64(n))
	case n == 0:
		c.Error("ERR No such client")
	default:
		c.OK()
	}
}

// kill closes the client s on behalf of another client, or of s itself. A client that kills itself gets its reply
// first.
func (s *session) kill(by *session) {
	if s == by {
		s.closing = true
		return
	}
	s.killed.Store(true)
	s.nudge()
}

// pause is the state of CLIENT PAUSE.
type pause struct {
	untilMS    atomic.Int64
	writesOnly atomic.Bool
}

func (p *pause) active(nowMS int64) bool { return p.untilMS.Load() > nowMS }

// The method `holds` reports whether a request has to wait until the end of a pause.
func (srv *Server) holds(row *command.Spec, args [][]byte, tx *transaction, nowMS int64) bool {
	p := &srv.pause
	if p.untilMS.Load() == 0 || !p.active(nowMS) || row.Name == "client|unpause" || row.Name == "client|pause" {
		return false
	}
	if !p.writesOnly.Load() {
		return true
	}
	if row.Name == "exec" {
		return tx != nil && tx.writes
	}
	return tx == nil && srv.writes(row, args)
}

// The method `writes` reports whether a request may change data, and may therefore be sent to replicas. Some such
// commands lack the Write flag, and a script may declare that it does not write.
func (srv *Server) writes(r *command.Spec, args [][]byte) bool {
	switch r.Name {
	case "publish", "spublish", "pfcount":
		return true
	case "eval", "evalsha", "fcall":
		flags, found := srv.declaredFlags(r, args)
		return found && !flags.NoWrites
	}
	return r.Flags&command.Write != 0
}

func clientPause(c *command.Call) {
	writesOnly := false
	if len(c.Args) == 4 {
		if writesOnly = c.Is(3, "write"); !writesOnly && !c.Is(3, "all") {
			c.Error("ERR CLIENT PAUSE mode must be WRITE or ALL")
			return
		}
	}
	ms, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		c.Error("ERR timeout is not an integer or out of range")
		return
	case ms < 0:
		c.Error("ERR timeout is negative")
		return
	}
	p := &of(c).worker.server.pause
	if p.active(c.LoopMS()) { // an active pause can only be extended or made stricter
		writesOnly = writesOnly && p.writesOnly.Load()
	}
	p.writesOnly.Store(writesOnly)
	p.untilMS.Store(max(p.untilMS.Load(), of(c).worker.SeenMS+min(ms, int64(time.Hour*24*365*100/time.Millisecond))))
	c.OK()
}

// endPause ends the pause and resumes the paused clients. Any goroutine may call it.
func (srv *Server) endPause() {
	srv.pause.untilMS.Store(0)
	for _, s := range srv.clients.all() {
		s.nudge()
	}
}

func clientUnpause(c *command.Call) {
	of(c).worker.server.endPause()
	c.OK()
}
