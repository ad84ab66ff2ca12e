package accounts

import (
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A UsageTracker counts the resource usage of accounts that have limits.
type UsageTracker struct {
	mu  sync.Mutex
	all map[[2]string]*Usage
}

// A Usage holds one account's open connections and its counts for the current hour.
type Usage struct {
	mu                              sync.Mutex
	openConnections                 uint32
	connections, questions, updates uint32
	since                           time.Time
}

// Account returns the account with exactly this user and host, or nil.
func (a *Accounts) Account(name, host string) *Login {
	if u := a.findUser(name, host); u != nil {
		return &u.Login
	}
	return nil
}

// Limits returns the account, which holds its resource limits.
func (r *SecurityContext) Limits() *Login { return r.accounts.Account(r.name, r.host) }

// An Arrival is the way in which a connection gets a session.
type Arrival uint8

const (
	ByLogin Arrival = iota
	ByReset         // the session replaces one on this server, so no limit refuses it
	ByMove          // the connection comes from another server of a cluster, which has counted its login
)

// Connect counts a connection or refuses it. openMax is max_user_connections, which applies to accounts without
// their own limit; 0 means unlimited. If no limit applies, the connection is not counted and the result is nil.
func (u *UsageTracker) Connect(l *Login, openMax uint32, how Arrival, now time.Time) (*Usage, error) {
	if openMax|l.UserConnectionsMax|l.ConnectionsMax|l.QuestionsMax|l.UpdatesMax == 0 {
		return nil, nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	key := [2]string{l.User, l.Host}
	one := u.all[key]
	if one == nil {
		if u.all == nil {
			u.all = map[[2]string]*Usage{}
		}
		one = &Usage{since: now}
		u.all[key] = one
	}
	one.mu.Lock()
	defer one.mu.Unlock()
	one.resetIfHourPassed(now)
	switch {
	case how == ByReset:
		one.openConnections++
		return one, nil
	case l.UserConnectionsMax == 0 && openMax > 0 && one.openConnections >= openMax:
		return nil, errno.New(errno.TooManyUserConnections, l.User)
	case l.UserConnectionsMax > 0 && one.openConnections >= l.UserConnectionsMax:
		return nil, l.limitError("max_user_connections", l.UserConnectionsMax)
	case how == ByMove:
		one.openConnections++
		return one, nil
	case l.ConnectionsMax > 0 && one.connections >= l.ConnectionsMax:
		return nil, l.limitError("max_connections_per_hour", l.ConnectionsMax)
	}
	one.openConnections++
	one.connections++
	return one, nil
}

// Reset restarts the hourly counts of all accounts.
func (u *UsageTracker) Reset() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, one := range u.all {
		one.mu.Lock()
		one.since = time.Time{}
		one.mu.Unlock()
	}
}

// resetIfHourPassed restarts the counts once their hour is over.
func (u *Usage) resetIfHourPassed(now time.Time) {
	if now.Sub(u.since) >= time.Hour {
		u.connections, u.questions, u.updates, u.since = 0, 0, 0, now
	}
}

// Disconnect counts the end of a connection.
func (u *Usage) Disconnect() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.openConnections--
}

// CountStatement counts a statement, or refuses it if a limit is reached.
func (u *Usage) CountStatement(l *Login, changes bool, now time.Time) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.resetIfHourPassed(now)
	if l.QuestionsMax > 0 {
		if u.questions++; u.questions > l.QuestionsMax {
			return l.limitError("max_questions", l.QuestionsMax)
		}
	}
	if l.UpdatesMax > 0 && changes {
		if u.updates++; u.updates > l.UpdatesMax {
			return l.limitError("max_updates", l.UpdatesMax)
		}
	}
	return nil
}

func (l *Login) limitError(what string, most uint32) error {
	return errno.New(errno.UserLimitReached, l.User, what, most)
}
