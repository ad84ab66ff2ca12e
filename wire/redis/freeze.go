package redis

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// configuring are the commands whose effects an upgrade passes on when it begins.
var configuring = []string{"acl|deluser", "acl|load", "acl|setuser", "config|set", "failover", "replicaof", "slaveof"}

// freeze is held for reading while one of them runs.
type freeze struct {
	sync.RWMutex
	frozen bool
}

// FreezeConfiguration waits for running changes of parameters, users and the role, and refuses further ones, which
// the next process would not get.
func (srv *Server) FreezeConfiguration(frozen bool) {
	srv.freeze.Lock()
	defer srv.freeze.Unlock()
	srv.freeze.frozen = frozen
}

// freezable returns rows whose configuring commands obey FreezeConfiguration.
func freezable(rows []command.Spec) []command.Spec {
	rows = slices.Clone(rows)
	for i, row := range rows {
		if !slices.Contains(configuring, row.Name) {
			continue
		}
		rows[i].Run = func(c *command.Call) {
			f := &of(c).worker.server.freeze
			entered := f.TryRLock() // an event loop must not wait
			if entered {
				defer f.RUnlock()
			}
			if !entered || f.frozen {
				c.Error("ERR The server is being upgraded; connect again and repeat the command")
				return
			}
			row.Run(c)
		}
	}
	return rows
}
