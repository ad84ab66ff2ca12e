package redis

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// ownCommands are the administrative commands that do not affect the node's other servers. An entry also covers the
// command's subcommands. CLUSTER's subcommands change nothing, and the node itself checks the parameters of CONFIG SET.
var ownCommands = strings.Fields(`acl bgrewriteaof bgsave client cluster config failover lastsave latency module monitor pfdebug pfselftest psync
	replconf replicaof role save slaveof slowlog sync`)

// guardNodeCommands adds an Env.MayControlNode check before each administrative command that is not in ownCommands.
func guardNodeCommands(t *command.Table) *command.Table {
	for _, row := range t.Rows() {
		name, _, _ := strings.Cut(row.Name, "|")
		if run := row.Run; run != nil && row.Flags&command.Admin != 0 && !slices.Contains(ownCommands, name) {
			row.Run = func(c *command.Call) {
				if err := of(c).worker.server.mayControlNode(); err != nil {
					c.Error("NOPERM " + err.Error())
					return
				}
				run(c)
			}
		}
	}
	return t
}

func (srv *Server) mayControlNode() error {
	if srv.env.MayControlNode == nil {
		return nil
	}
	return srv.env.MayControlNode()
}
