package redis

import (
	"errors"
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// In a cluster, when a client changes or deletes a user, the change is applied on all nodes. For each user, the last
// change wins.
// Users that are defined only in a node's files have no version and stay local to that node.

// UserVersion is the information that a node reports to other nodes about one user.
type UserVersion struct {
	Name    []byte `json:"name"`
	Version int64  `json:"version"` // Unix nanoseconds of the change; see nextUserVersion
	Rules   []byte `json:"rules"`   // as in ACL LIST; empty: the user was deleted
}

// userVersions records when each user was last changed.
type userVersions struct {
	mu     sync.Mutex // held during every change that gets a version
	byName map[string]int64
}

// changeUsers calls the given function. In a cluster it then gives a new version to the named users, and to all users
// that the function has changed.
func (srv *Server) changeUsers(named [][]byte, change func() error) error {
	if !srv.isMember() {
		return change()
	}
	v := &srv.userVersions
	v.mu.Lock()
	defer v.mu.Unlock()
	before := srv.userRules()
	if err := change(); err != nil {
		return err
	}
	after, now := srv.userRules(), time.Now().UnixNano()
	for _, set := range []map[string]string{before, after} {
		for name := range set {
			if before[name] != after[name] {
				named = append(named[:len(named):len(named)], []byte(name))
			}
		}
	}
	for _, name := range named {
		v.set(string(name), nextUserVersion(v.byName[string(name)], now, srv.env.Cluster.NodeID()))
	}
	return nil
}

// nextUserVersion returns a version above the previous one. Its low 16 bits are the node's ID, so that concurrent
// changes get different versions even if the previous version is ahead of the clocks.
func nextUserVersion(previous, now int64, node uint16) int64 {
	const step = 1 << 16
	return max(now, previous+step)&^(step-1) | int64(node)
}

func (v *userVersions) set(name string, version int64) {
	if v.byName == nil {
		v.byName = map[string]int64{}
	}
	v.byName[name] = version
}

func (srv *Server) userRules() map[string]string {
	all := map[string]string{}
	for _, u := range srv.users.All() {
		all[u.Name] = u.Text(srv.users)
	}
	return all
}

// UserVersions lists the users that clients have changed, including deleted ones.
func (srv *Server) UserVersions() (list []UserVersion) {
	v := &srv.userVersions
	v.mu.Lock()
	defer v.mu.Unlock()
	rules := srv.userRules()
	for name, version := range v.byName {
		list = append(list, UserVersion{Name: []byte(name), Version: version, Rules: []byte(rules[name])})
	}
	return list
}

// MergeUsers copies another node's users if they are newer than this node's versions. A user whose rules this node
// cannot parse is switched off.
func (srv *Server) MergeUsers(theirs []UserVersion) (err error) {
	v, changed := &srv.userVersions, false
	v.mu.Lock()
	for _, u := range theirs {
		name := string(u.Name)
		if u.Version <= v.byName[name] || len(u.Rules) == 0 && name == "default" {
			continue
		}
		if len(u.Rules) == 0 {
			srv.users.Delete(name)
		} else if failed := srv.users.Replace(name, string(u.Rules)); failed != nil {
			err = errors.Join(err, failed, srv.users.Set(name, []string{"reset"}))
		}
		v.set(name, u.Version)
		changed = true
	}
	v.mu.Unlock()
	if changed {
		srv.usersChanged(nil)
	}
	return err
}

// SaveUsers writes the ACL file, if the node has one.
func (srv *Server) SaveUsers() error {
	if name := srv.conf.Text("aclfile"); name != "" {
		return saveUsers(name, srv.users)
	}
	return nil
}

// replyWhenShared answers a command that has changed users or functions, or has saved users. The reply waits until the
// other live nodes have done the same.
func replyWhenShared(c *command.Call, save bool, reply func(*resp.Writer)) {
	s := of(c)
	if !s.worker.server.isMember() {
		reply(&c.Writer)
		return
	}
	cluster := s.worker.server.env.Cluster
	if s.closing || !c.Wait(0) {
		go cluster.ShareDefinitions(save)
		reply(&c.Writer)
		return
	}
	s.background = func(*waiter) []byte {
		var w resp.Writer
		if err := cluster.ShareDefinitions(save); err != nil {
			w.Error("ERR the command succeeded on this node, but has not yet reached all other nodes: " + err.Error())
		} else {
			reply(&w)
		}
		return w.Buf
	}
}
