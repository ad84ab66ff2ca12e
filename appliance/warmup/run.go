package warmup

import (
	"context"
	"fmt"
	"net"
	"sync"
)

// batchMax is the number of requests that a worker sends at once. Values of 100 bytes then fit in one read, and
// little is in flight when the import is canceled.
const batchMax = 128

// Dial opens a connection.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// Config says what to import.
type Config struct {
	Source, Target string // host:port, or the path of a unix socket
	Connections    int    // the number of connections to each side
	Overwrite      bool   // the source's value wins
	PerSecond      int    // items per second; 0: no limit
	SpoolDir       string // "": the system's folder for temporary files
	Dial           Dial   // nil: the network
	Note           func(text string)
}

// A run is an import in progress.
type run struct {
	Config
	progress *Progress
	spool    *spool
	pace     pace
	mode     byte // the mode flag of the ms command
	tasks    sync.WaitGroup
	cancel   context.CancelCauseFunc

	sourceBefore, targetBefore counters
}

// Run imports until it has finished, an error occurs, or ctx ends. It returns nil only if it finished.
func Run(ctx context.Context, c Config, p *Progress) error {
	if c.Dial == nil {
		c.Dial = new(net.Dialer).DialContext
	}
	if c.Note == nil {
		c.Note = func(string) {}
	}
	r := &run{Config: c, progress: p, spool: newSpool(c.SpoolDir), pace: pace{perSecond: c.PerSecond}, mode: 'E'}
	if c.Overwrite {
		r.mode = 'S'
	}
	defer r.spool.remove()
	ctx, r.cancel = context.WithCancelCause(ctx)
	defer r.cancel(nil) // closes the connections
	context.AfterFunc(ctx, r.spool.stop)

	workers, err := r.connect(ctx)
	if err != nil {
		return reason(ctx, err)
	}
	r.noteNodes(ctx)
	r.start(ctx, r.listKeys)
	for _, w := range workers {
		r.start(ctx, w.ask)
		r.start(ctx, w.carry)
		r.start(ctx, w.confirm)
	}
	r.tasks.Wait()
	if err := r.spool.failure(); err != nil {
		p.spill.Store(&err)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return reason(ctx, r.checkTarget(ctx, workers[0].target))
}

// checkTarget counts the target's evictions during the import, and fails if the target was flushed.
func (r *run) checkTarget(ctx context.Context, target *peer) error {
	after, err := target.counters()
	if err != nil { // the connection may have been idle during the last dumps
		if target, err = r.open(ctx, "target", r.Target); err == nil {
			r.Note("WARNING: the target has closed an idle connection; if the cause was a restart, run the import again")
			after, err = target.counters()
		}
	}
	if err != nil {
		return err
	}
	if before := r.targetBefore; after.pid != before.pid || after.uptime < before.uptime || after.writes < before.writes {
		return fmt.Errorf("%s has restarted during the import, or its statistics were reset; run the import again", target.name)
	}
	r.progress.evicted.Store(max(0, after.evictions-r.targetBefore.evictions))
	if after.flushes > r.targetBefore.flushes {
		return fmt.Errorf("%s: %w", target.name, ErrFlushed)
	}
	return nil
}

// reason returns the cause of ctx's cancellation, if any, which is more informative than err.
func reason(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

// start runs a task in a goroutine. The first task that fails cancels all others.
func (r *run) start(ctx context.Context, task func(context.Context) error) {
	r.tasks.Go(func() {
		if err := task(ctx); err != nil {
			r.cancel(err) // has no effect when ctx has ended already
		}
	})
}

// connect opens all connections of the workers, so that connection errors occur before the source starts a dump.
func (r *run) connect(ctx context.Context) ([]*worker, error) {
	workers := make([]*worker, r.Connections)
	for i := range workers {
		source, err := r.open(ctx, "source", r.Source)
		if err != nil {
			return nil, err
		}
		target, err := r.open(ctx, "target", r.Target)
		if err != nil {
			return nil, err
		}
		workers[i] = newWorker(r, source, target)
	}
	var err error
	if r.sourceBefore, err = workers[0].source.counters(); err != nil {
		return nil, err
	}
	r.progress.expected.Store(r.sourceBefore.items)
	r.targetBefore, err = workers[0].target.counters()
	return workers, err
}

func (r *run) open(ctx context.Context, side, address string) (*peer, error) {
	p, err := connect(ctx, r.Dial, side, address)
	if err != nil {
		return nil, err
	}
	return p, p.greet()
}
