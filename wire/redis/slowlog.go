package redis

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/stats"
)

// slowLogMax limits the entries of the slow log, regardless of slowlog-max-len.
const slowLogMax = 1 << 20

// noteSlow records a slow command in the slow log and the latency monitor.
func (w *worker) noteSlow(row *command.Spec, args [][]byte, took time.Duration) {
	srv := w.server
	if int64(took) >= srv.knobs.latencyNS.Load() {
		event := "command"
		if row.Flags&command.Fast != 0 {
			event = "fast-command"
		}
		srv.latency.Add(event, w.SeenUnixMS()/1000, took.Milliseconds())
	}
	if int64(took) < srv.knobs.slowNS.Load() || row.Flags&command.SkipSlowLog != 0 || w.current == nil {
		return
	}
	e := stats.SlowLogEntry{AtSeconds: w.SeenUnixMS() / 1000, Microseconds: took.Microseconds(), Client: w.current.address(), Name: w.current.shown.nameText()}
	slowWords, slowWordMax := int(srv.conf.Int("slowlog-entry-max-argc")), int(srv.conf.Int("slowlog-entry-max-string-len"))
	for i, a := range row.HideSecrets(args) {
		if i == slowWords-1 && len(args) > slowWords {
			e.Args = append(e.Args, fmt.Sprintf("... (%d more arguments)", len(args)-slowWords+1))
			break
		}
		text := string(a[:min(len(a), slowWordMax)])
		if len(a) > slowWordMax {
			text += fmt.Sprintf("... (%d more bytes)", len(a)-slowWordMax)
		}
		e.Args = append(e.Args, text)
	}
	srv.slow.Add(e)
}

func slowCommands(run func(*stats.SlowLog, *command.Call)) func(*command.Call) {
	return func(c *command.Call) { run(&of(c).worker.server.slow, c) }
}

func latencies(run func(*stats.LatencyMonitor, *command.Call)) func(*command.Call) {
	return func(c *command.Call) { run(&of(c).worker.server.latency, c) }
}
