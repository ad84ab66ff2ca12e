package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	base "github.com/pandabeardb/panda/wire/worker"
)

// Stat is one row of a statistics command.
type Stat struct{ Name, Value string }

// Snapshot holds the results of the stats commands, for callers without a connection. It is produced by running the
// commands themselves.
type Snapshot struct {
	General  []Stat // stats
	Items    []Stat // stats items; the names are items:CLASS:NAME
	Slabs    []Stat // stats slabs; CLASS:NAME, and totals without a class
	Settings []Stat // stats settings
}

// snapshotSteps limits the steps of one command. Listing all slab classes takes only a few.
const snapshotSteps = 1 << 12

// Snapshot runs the stats commands at the given loop time. Any goroutine may call it. It does not run on a loop. Like
// the commands, it locks one shard at a time.
func (s *Server) Snapshot(nowMS int64) Snapshot {
	return Snapshot{
		General:  s.statRows("stats", nowMS),
		Items:    s.statRows("stats items", nowMS),
		Slabs:    s.statRows("stats slabs", nowMS),
		Settings: s.statRows("stats settings", nowMS),
	}
}

// statRows runs a stats command on a temporary worker, which has no store handle of its own.
func (s *Server) statRows(command string, nowMS int64) []Stat {
	w := &worker{server: s, dialect: s.dialect}
	session := &session{worker: w}
	out := &wire.Out{NowMS: nowMS}
	w.Out, w.NowMS = out, s.now(nowMS)
	in := []byte(command + "\r\n")
	for range snapshotSteps {
		w.Work, w.requests, w.Start = base.TurnWork, 1, out.Len()
		n, p := session.step(in)
		if in = in[n:]; p == finished || p == wire.More || p == wire.Close || len(in) == 0 {
			break
		}
	}
	return parseRows(out.Buf)
}

// parseRows parses STAT lines. It ignores all others, such as the error for an unknown command.
func parseRows(text []byte) (rows []Stat) {
	for len(text) > 0 {
		line, n := ascii.Line(text)
		if n == 0 {
			return rows
		}
		text = text[n:]
		rest, ok := bytes.CutPrefix(line, []byte("STAT "))
		if name, v, cut := bytes.Cut(rest, []byte(" ")); ok && cut {
			rows = append(rows, Stat{string(name), string(v)})
		}
	}
	return rows
}
