package redis

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// BGREWRITEAOF takes a snapshot of the data folder, and then removes the log that precedes the snapshot.
// Without a data folder there is no log to shorten. If the server uses dumps instead of a log, it writes a dump.

// The type `rewrites` tracks the snapshots that BGREWRITEAOF has started.
type rewrites struct {
	beganMS  atomic.Int64 // the start of the running snapshot, or 0
	tookMS   atomic.Int64 // the duration of the last snapshot
	count    atomic.Int64
	failures atomic.Int64 // consecutive failures
}

func bgRewriteAOF(c *command.Call) {
	srv := of(c).worker.server
	if srv.env.Snapshot != nil {
		if err := srv.startRewrite(c.LoopMS()); err != nil {
			c.Error("ERR " + err.Error())
			return
		}
	}
	srv.requireDump()
	c.Simple("Background append only file rewriting started")
}

func (srv *Server) prepareMove() error {
	if srv.env.PrepareMove == nil {
		return nil
	}
	return srv.env.PrepareMove()
}

// ErrRewriting is the error of Env.Snapshot while a snapshot is being taken.
var ErrRewriting = errors.New("Background append only file rewriting already in progress") //lint:ignore ST1005 Redis's sentence

func (srv *Server) startRewrite(nowMS int64) error {
	if err := srv.prepareMove(); err != nil {
		return err
	}
	r := &srv.rewrites
	if !r.beganMS.CompareAndSwap(0, nowMS) {
		return ErrRewriting
	}
	result, err := srv.env.Snapshot()
	if err != nil {
		r.beganMS.Store(0)
		return err
	}
	r.count.Add(1)
	go func(began time.Time) { // ends with the snapshot
		if err := <-result; err != nil {
			r.failures.Add(1)
			srv.env.Logger.Warn("Background AOF rewrite terminated with error", "error", err)
		} else {
			r.failures.Store(0)
			srv.env.Logger.Info("Background AOF rewrite finished successfully")
		}
		r.tookMS.Store(time.Since(began).Milliseconds())
		r.beganMS.Store(0)
	}(time.Now())
	return nil
}

// info writes the fields of INFO persistence. A required dump counts as a rewrite, which is scheduled after a failure.
func (r *rewrites) info(i *infoWriter, nowMS int64, dumpRequired, dumpFailed bool) {
	scheduled := 0
	running, last, current, status := 0, int64(-1), int64(-1), "ok"
	if began := r.beganMS.Load(); began != 0 {
		running, current = 1, max(nowMS-began, 0)/1000
	}
	if r.count.Load() > int64(running) {
		last = r.tookMS.Load() / 1000
	}
	if r.failures.Load() > 0 {
		status = "err"
	}
	if dumpRequired && dumpFailed {
		scheduled, status = 1, "err"
	} else if dumpRequired {
		running = 1
	}
	i.lines("aof_rewrite_in_progress", running, "aof_rewrite_scheduled", scheduled, "aof_last_rewrite_time_sec", last, "aof_current_rewrite_time_sec", current,
		"aof_last_bgrewrite_status", status, "aof_rewrites", r.count.Load(), "aof_rewrites_consecutive_failures", r.failures.Load())
}
