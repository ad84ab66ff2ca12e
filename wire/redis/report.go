package redis

import (
	"strings"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire/redis/stats"
)

// A Report holds the contents of INFO and SLOWLOG for the node's own monitoring.
type Report struct {
	Info      map[string]string // the fields of INFO's default sections, except Keyspace
	Commands  []CommandReport   // the commands that have been called
	Databases []DatabaseReport
	SlowLog   stats.SlowLogSummary

	// LacksReplicas and Unsaved report that all writes are blocked, by min-replicas-to-write and by
	// stop-writes-on-bgsave-error respectively.
	LacksReplicas, Unsaved bool
}

// A CommandReport holds the counters of one command.
type CommandReport struct {
	Name string
	stats.CommandStat
}

// A DatabaseReport counts the keys of a database.
type DatabaseReport struct{ Keys, Expiring, MeanTTLMS int64 }

// Report returns the server's statistics at the given loop time, without running a command. Any goroutine may call it.
func (srv *Server) Report(loopMS int64) *Report {
	w, nowMS := &worker{server: srv}, srv.env.UnixMS(loopMS)
	w.SeenMS, w.call.NowMS = loopMS, nowMS
	var text infoWriter
	for _, s := range infoSections {
		if s.initial && s.name != "Keyspace" {
			s.write(w, &text)
		}
	}
	r := &Report{Info: make(map[string]string, 256), Databases: srv.reportDatabases(nowMS), SlowLog: srv.slow.Summary()}
	r.LacksReplicas, r.Unsaved = srv.lacksReplicas(), srv.saving.failed.Load()
	for line := range strings.SplitSeq(string(text.text), "\r\n") {
		if name, value, ok := strings.Cut(line, ":"); ok {
			r.Info[name] = value
		}
	}
	sum := srv.commandStats()
	for _, row := range srv.table.Rows() {
		if s := sum[row.ID]; s.Calls > 0 || s.Rejected > 0 {
			r.Commands = append(r.Commands, CommandReport{row.Name, s})
		}
	}
	return r
}

// CommandsDone returns INFO's total_commands_processed.
func (srv *Server) CommandsDone() int64 { return srv.commandsDone() }

func (srv *Server) reportDatabases(nowMS int64) []DatabaseReport {
	counts, out := make([]slab.KeyCount, srv.databases), make([]DatabaseReport, srv.databases)
	srv.env.Store.CountKeys(counts, 0, nowMS, nil)
	for db, n := range counts {
		out[db] = DatabaseReport{n.Keys, n.Expiring, n.MeanTTLMS(nowMS)}
	}
	return out
}
