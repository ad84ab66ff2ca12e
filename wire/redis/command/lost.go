package command

import (
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// ErrReplicaInCluster refuses REPLICAOF and a master's commands. A cluster could apply only some of those commands.
const ErrReplicaInCluster = "ERR REPLICAOF not allowed in a cluster: use panda import"

// lostWrites lists the prefixes of errors that indicate a lost write: the original server ran the command, but this
// server could not.
var lostWrites = []string{
	"OOM ", "EXECABORT ", ErrTooLong, ErrOldPeers, ErrReplicaInCluster, ErrSyntax, "ERR unknown command", "ERR unknown subcommand", "ERR wrong number of arguments",
	"ERR DB index is out of range", "ERR SELECT is not allowed", "ERR Bad data format", "ERR DUMP payload", "ERR Protocol error",
	"ERR Invalid stream ID", "ERR unknown argument", "ERR Unknown option", "ERR Unsupported option", "ERR Unrecognized XCLAIM option", // options that this server lacks
	"ERR Engine '", "ERR Error compiling function", "ERR Error registering functions", "NOSCRIPT ",
	"ERR bit offset is not", "ERR a value cannot be read from flash", "ERR SORT would read more than",
}

// LostWrite inspects the reply to a command from an append-only file or a master, including the replies inside EXEC. It
// returns the first error that shows a loss of data, or "". It ignores errors such as WRONGTYPE, which result from
// writes on a replica.
func LostWrite(reply resp.Value) string {
	if reply.Kind == '-' {
		for _, prefix := range lostWrites {
			if strings.HasPrefix(string(reply.Text), prefix) {
				return string(reply.Text)
			}
		}
	}
	for _, part := range reply.Values {
		if text := LostWrite(part); text != "" {
			return text
		}
	}
	return ""
}
