package redis

import (
	"slices"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// OpenTrusted is like Open for a session on which another node runs its clients' requests. No other session may have
// the same peer.FD. If it is negative, many clients share the session, so CLIENT LIST and CLIENT KILL do not see it.
func (s *Server) OpenTrusted(loop int, peer wire.Peer, resp3 bool) wire.Session {
	c := s.Open(loop, peer).(*session)
	c.user, c.authenticated, c.denied, c.resp3 = acl.New(s.table).Default(), true, false, resp3
	if c.trusted = true; peer.FD < 0 {
		s.clients.remove(c)
	}
	c.limits()
	return c
}

// CommandName applies rename-command to a command's original name. It returns "" if the command is disabled.
func (s *Server) CommandName(original string) string { return s.table.CurrentName(original) }

// Passwords returns a function that checks a user's password, or nil if clients need not authenticate.
func (s *Server) Passwords() func(name, password string) bool {
	if s.users.Default().Open() {
		return nil
	}
	return func(name, password string) bool { return s.users.Authenticate(name, password) != nil }
}

// May reports whether the client may run a request now. A node to which the request is forwarded does not
// check again. If May returns false, the session refuses the request even if the cause has gone meanwhile, since the
// keys may belong to another node.
func (s *session) May(args [][]byte) bool {
	row := s.worker.server.table.Find(args)
	if row == nil || row.Run == nil || !row.ArityOK(len(args)) {
		return false
	}
	if s.worker.current != nil && !whileBusy(row) { // feedBusy refuses the request; no reply of another node could arrive
		return false
	}
	s.refusal = s.refusalFor(row, args)
	if s.refusal == "" && s.db != 0 && (row.Flags&(command.Write|command.ReadOnly) != 0 || row.Scripts) && s.InCluster() {
		s.refusal = errOtherDatabase
	}
	return s.refusal == ""
}

// Transaction reports whether the client has sent MULTI, and whether it watches keys.
func (s *session) Transaction() (isOpen, watches bool) { return s.tx != nil, len(s.watched) > 0 }

// HasFailedTransaction reports whether a request since MULTI was refused.
func (s *session) HasFailedTransaction() bool { return s.tx != nil && s.tx.failed }

// Postponed returns the request that waits for the end of a pause, for flash or for the log, or nil.
func (s *session) Postponed() [][]byte { return s.postponed }

// Withdraw cancels and returns that request.
func (s *session) Withdraw() [][]byte {
	if s.postponed != nil {
		s.recalls = 0
	}
	return s.forgetPostponed()
}

// Blocked returns the arguments with which the blocked command would run again, or nil. Other loops may use them until
// GiveUp has succeeded.
func (s *session) Blocked() [][]byte {
	if s.waiter == nil {
		return nil
	}
	return s.waiter.args
}

// MayRunQueued reports whether the user's current rules allow all commands of the client's transaction.
func (s *session) MayRunQueued() bool {
	return s.tx == nil || s.user.Free() || !slices.ContainsFunc(s.tx.commands, func(q queued) bool { return s.forbidden(q.row, q.args, "multi") != "" })
}

// DropsReply reports whether CLIENT REPLY suppresses the reply to the next request.
func (s *session) DropsReply() bool { return s.replies != repliesOn }

// ReplyDropped records that such a request was handled elsewhere.
func (s *session) ReplyDropped() {
	if s.replies == repliesSkipping {
		s.replies = repliesOn
	}
}

// Modern reports whether the client speaks RESP3.
func (s *session) Modern() bool { return s.resp3 }

// Command returns the Spec of a request, with rename-command applied, or nil if the command is unknown.
func (s *session) Command(args [][]byte) *command.Spec { return s.worker.server.table.Find(args) }

// Restrictions returns the name and the rules of the client's user, for command.AsUser. `rules` is empty if the user
// may do everything.
func (s *session) Restrictions() (name, rules string) {
	if s.user.Free() {
		return "", ""
	}
	return s.user.Name, s.user.Selectors(s.worker.server.users)
}

// BeginRequest applies ACL changes that were made since the session's last turn, and forgets the last result of May.
func (s *session) BeginRequest() {
	if s.refusal = ""; s.newUser.Load() != nil {
		s.applyUserChange()
	}
}

// CacheScript caches a script that another node runs for the client. Reporting any errors is left to that node.
func (s *session) CacheScript(text []byte) { _, _ = s.worker.server.scripts.Get(text) }

// FindScript returns the text of a cached script, and how often the cache has been flushed.
func (s *session) FindScript(sha []byte) (text string, flushes int64, ok bool) {
	scripts := &s.worker.server.scripts
	flushes = scripts.Flushes()
	if found := scripts.Find(sha); found != nil {
		return found.Text, flushes, true
	}
	return "", flushes, false
}

// forwardedUsersMax bounds a loop's cache of parsed rules; a cluster has a few dozen users.
const forwardedUsersMax = 1024

// doAsUser answers command.AsUser: it runs a forwarded request under the ACL rules that came with the request.
func (s *session) doAsUser(args [][]byte) {
	w := s.worker
	user := w.forwardedUsers[string(args[2])]
	if user == nil || user.Name != string(args[1]) {
		var err error
		if user, err = w.server.users.Restricted(string(args[1]), string(args[2])); err != nil {
			s.refuse(nil, "ERR the node that has this key cannot apply the user's ACL: "+err.Error())
			return
		}
		if w.forwardedUsers == nil || len(w.forwardedUsers) >= forwardedUsersMax {
			w.forwardedUsers = map[string]*acl.User{}
		}
		w.forwardedUsers[string(args[2])] = user
	}
	own := s.user
	s.user, s.forwardedUser = user, user
	s.do(args[3:])
	s.user, s.forwardedUser = own, nil
	if s.postponed != nil { // the rules must hold for the next attempt, too
		s.postponed = resp.CloneArgs(args)
	}
}
