package redis

import (
	"github.com/pandabeardb/panda/wire/redis/command"
)

// The function `of` returns the session that sent a command.
func of(c *command.Call) *session { return c.Session.(*session) }

// endsTransaction reports whether a command runs at once inside a MULTI block, instead of being queued.
func endsTransaction(r *command.Spec) bool {
	switch r.Name {
	case "exec", "discard", "multi", "watch", "quit", "reset":
		return true
	}
	return false
}

// whileSubscribed reports whether a subscribed RESP2 client may run a command.
func whileSubscribed(r *command.Spec) bool {
	switch r.Name {
	case "subscribe", "unsubscribe", "psubscribe", "punsubscribe", "ssubscribe", "sunsubscribe", "ping", "quit", "reset":
		return true
	}
	return false
}

func tableCommands(run func(*command.Table, *command.Call)) func(*command.Call) {
	return func(c *command.Call) { run(of(c).worker.server.table, c) }
}

// help lists a command's subcommands.
func help(c *command.Call) { of(c).worker.server.table.Help(c) }
