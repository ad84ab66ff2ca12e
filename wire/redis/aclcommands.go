package redis

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/conf"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// openUsers loads the users from the ACL file, if there is one, or else from the configuration.
func (srv *Server) openUsers() error {
	srv.users = acl.New(srv.table)
	srv.users.OpenChannels = func() bool { return srv.conf.Text("acl-pubsub-default") == "allchannels" }
	if srv.conf.Text("aclfile") != "" {
		err := srv.loadUsers()
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("aclfile: %w; restore the file, or create an empty one to start without its users", err)
		}
		return err
	}
	for _, d := range srv.conf.Directives {
		if d.Name != "user" || len(d.Args) == 0 {
			continue
		}
		if err := srv.users.Set(d.Args[0], append([]string{"reset"}, d.Args[1:]...)); err != nil {
			return err
		}
	}
	srv.users.ChangeDefault(srv.resolvePassword)
	return nil
}

func (srv *Server) loadUsers() error {
	name := srv.conf.Text("aclfile")
	data, err := configfiles.ReadCurrent(name)
	if err != nil {
		return err
	}
	return srv.users.Load(name, conf.Text(data), srv.resolvePassword)
}

// usersChanged gives every client the current rules of its user. It disconnects a client if the client's user was
// deleted, or if that user may no longer access one of the client's subscribed channels.
func (srv *Server) usersChanged(by *session) {
	srv.reportLogin()
	srv.reporting.Lock() // older rules must not overwrite those of a concurrent change
	defer srv.reporting.Unlock()
	for _, s := range srv.clients.all() {
		u := srv.users.Find(s.shown.userText())
		if u == nil {
			s.kill(by)
			continue
		}
		s.newUser.Store(u)
		if t := s.shown.waiter.Load(); t != nil && !s.trusted {
			t.newUser.Store(u)
		}
		s.nudge()
	}
	if by != nil {
		by.applyUserChange()
	}
	srv.hub.Each(func(kind subscriptionKind, name string, s *session) {
		if u := srv.users.Find(s.shown.userText()); u != nil && !u.ChannelAllowed(name, kind == patternSubscription) {
			s.kill(by)
		}
	})
}

// reportLogin reports to the node what a client can do without authenticating.
func (srv *Server) reportLogin() {
	if srv.env.Logins == nil {
		return
	}
	srv.reporting.Lock() // the last report must reflect the last change
	defer srv.reporting.Unlock()
	srv.env.Logins(srv.users.Logins())
}

// applyUserChange applies a pending change of the user's rules to the session. If the rules changed in the middle of a
// turn, the session may have blocked or subscribed after usersChanged examined it.
func (s *session) applyUserChange() {
	u := s.newUser.Swap(nil)
	if u == nil || u == s.user || u.Name != s.user.Name || s.trusted || s.follows {
		return
	}
	if s.user = u; s.waiter != nil {
		s.waiter.newUser.CompareAndSwap(nil, u)
	}
	for kind, names := range s.subs {
		for name := range names {
			s.closing = s.closing || !u.ChannelAllowed(name, subscriptionKind(kind) == patternSubscription)
		}
	}
}

// setUser switches to the current rules of a user. It publishes the user's name in s.shown before it reads the rules,
// so that no concurrent change is missed. It returns false if the user has been deleted.
func (s *session) setUser(u *acl.User) bool {
	before := s.shown.user.Swap(&u.Name)
	if u = s.worker.server.users.Find(u.Name); u == nil {
		s.shown.user.Store(before)
		s.closing = true // every client of a deleted user is disconnected
		return false
	}
	s.user = u
	return true
}

func (s *session) logRefusal(why acl.Reason, object, context string) {
	srv := s.worker.server
	srv.counts.denied[why].Add(1)
	srv.refusals.Add(acl.Entry{Reason: why, Context: context, Object: object, User: s.user.Name, Client: s.line(s.worker.SeenMS, true)},
		s.worker.SeenUnixMS(), int(min(srv.conf.Int("acllog-max-len"), slowLogMax)))
}

func (s *session) logRefusalAs(name string) {
	srv := s.worker.server
	srv.counts.denied[acl.ByAuth].Add(1)
	srv.refusals.Add(acl.Entry{Reason: acl.ByAuth, Context: "toplevel", Object: "AUTH", User: name, Client: s.line(s.worker.SeenMS, true)},
		s.worker.SeenUnixMS(), int(min(srv.conf.Int("acllog-max-len"), slowLogMax)))
}

func aclWhoAmI(c *command.Call) { c.BulkString(of(c).user.Name) }

func aclSetUser(c *command.Call) {
	s := of(c)
	name := string(c.Args[2])
	if !acl.IsWord(name) {
		c.Error("ERR Usernames can't contain spaces or null characters")
		return
	}
	var rules []string
	for _, a := range c.Args[3:] {
		rules = append(rules, string(a))
	}
	srv := s.worker.server
	if err := srv.changeUsers(c.Args[2:3], func() error { return srv.users.Set(name, rules) }); err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	srv.usersChanged(s)
	replyWhenShared(c, false, (*resp.Writer).OK)
}

func aclDelUser(c *command.Call) {
	s := of(c)
	srv, n := s.worker.server, int64(0)
	for _, a := range c.Args[2:] {
		if string(a) == "default" {
			c.Error("ERR The 'default' user cannot be removed")
			return
		}
	}
	_ = srv.changeUsers(c.Args[2:], func() error {
		for _, a := range c.Args[2:] {
			if srv.users.Delete(string(a)) {
				n++
			}
		}
		return nil
	})
	if n > 0 {
		srv.usersChanged(s)
	}
	replyWhenShared(c, false, func(w *resp.Writer) { w.Int(n) })
}

func (srv *Server) reloadUsers() error {
	srv.password.mu.Lock()
	defer srv.password.mu.Unlock()
	err := srv.changeUsers(nil, srv.loadUsers)
	if err == nil {
		srv.noteUsersInFiles()
	}
	return err
}

func aclLoad(c *command.Call) {
	s := of(c)
	if s.worker.server.conf.Text("aclfile") == "" {
		c.Error(errNoFile)
		return
	}
	if err := s.worker.server.reloadUsers(); err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	for _, other := range s.worker.server.clients.all() { // their users may have been redefined
		if other.shown.userText() != "default" {
			other.kill(s)
		}
	}
	s.worker.server.usersChanged(s)
	replyWhenShared(c, false, (*resp.Writer).OK)
}

func aclSave(c *command.Call) {
	srv := of(c).worker.server
	name := srv.conf.Text("aclfile")
	if name == "" {
		c.Error(errNoFile)
		return
	}
	if err := saveUsers(name, srv.users); err != nil {
		srv.env.Logger.Warn("ACL SAVE has failed", "error", err)
		c.Error("ERR There was an error trying to save the ACLs. Please check the server logs for more information")
		return
	}
	srv.noteUsersInFiles()
	replyWhenShared(c, true, (*resp.Writer).OK)
}

func saveUsers(file string, users *acl.Users) error {
	return writeACLFile(file, strings.Join(users.Lines(), "\n")+"\n")
}

func writeACLFile(file, text string) error {
	if err := conf.WriteFile(file, text); err != nil {
		return err
	}
	configfiles.Replace(file, []byte(text))
	return nil
}

func usersCommands(run func(*acl.Users, *command.Call)) func(*command.Call) {
	return func(c *command.Call) { run(of(c).worker.server.users, c) }
}
