package redis

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// The variable `configuring` lists the commands that change the configuration. At the start of an upgrade, that
// configuration is passed to the next process.
var configuring = []string{"acl|deluser", "acl|load", "acl|setuser", "config|set", "failover", "replicaof", "slaveof"}

// freeze is locked for reading while a configuring command runs.
type freeze struct {
	sync.RWMutex
	frozen bool
}

// FreezeConfiguration waits until the current changes of parameters, users and the replication role are complete.
// Further changes are refused, because they would not reach the next process.
func (srv *Server) FreezeConfiguration(frozen bool) {
	srv.freeze.Lock()
	defer srv.freeze.Unlock()
	srv.freeze.frozen = frozen
}

// freezable returns a copy of the command table in which the configuring commands fail while the configuration is
// frozen.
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
