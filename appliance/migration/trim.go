package migration

import (
	"slices"
	"strings"
)

// withoutExactLimit removes LIMIT from an XADD or XTRIM that trims exactly. Redis replicates an approximate trim as an
// exact one and keeps its LIMIT, which a server ignores in its master's commands but refuses from a client.
func withoutExactLimit(args [][]byte) [][]byte {
	var kept [][]byte
	from := 0
options:
	for i := 2; i+1 < len(args); i++ {
		switch strings.ToUpper(string(args[i])) {
		case "NOMKSTREAM", "KEEPREF", "DELREF", "ACKED":
		case "MAXLEN", "MINID":
			if i++; string(args[i]) == "~" {
				return args
			} else if string(args[i]) == "=" {
				i++
			}
		case "LIMIT":
			kept, from = append(kept, args[from:i]...), i+2
			i++
		default: // the entry's ID
			break options
		}
	}
	if kept == nil {
		return args
	}
	return slices.Concat(kept, args[from:])
}
