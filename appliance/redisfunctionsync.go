package appliance

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/wire/redis"
)

const (
	// functionSyncPause is the minimum time between two rounds. During rebalancing, the cluster's state changes many
	// times a second.
	functionSyncPause = time.Second
	// functionSyncRetry is the first pause after an incomplete round; it doubles.
	functionSyncRetry = 50 * time.Millisecond
	// functionSyncTries bounds the rounds after one change: a node of version 0.3.0 never answers.
	functionSyncTries = 30
)

// functionSync is the goroutine that copies function libraries and users from other nodes.
type functionSync struct {
	wake    chan struct{}
	started atomic.Bool // the node has loaded its own libraries
	stopped atomic.Bool
	cancel  context.CancelFunc
	running sync.WaitGroup
}

var errFunctionsNotLoaded = errors.New("the node has not loaded its functions yet")

// reportFunctions answers member.ReportFunctions.
func (p *redisPart) reportFunctions(context.Context) (any, error) {
	if !p.functionSync.started.Load() {
		return nil, errFunctionsNotLoaded
	}
	if p.server == nil {
		return nil, nil
	}
	return p.server.LibraryVersions(), nil
}

// requestFunctionSync asks for a round, without waiting for it.
func (p *redisPart) requestFunctionSync() {
	select {
	case p.functionSync.wake <- struct{}{}:
	default:
	}
}

// startFunctionSync makes the node copy newer function libraries from the other nodes, now and
// whenever the cluster's state changes.
func (p *redisPart) startFunctionSync() {
	f := &p.functionSync
	f.started.Store(true)
	if p.node.member == nil || p.server == nil {
		return
	}
	var ctx context.Context
	ctx, f.cancel = context.WithCancel(context.Background())
	p.requestFunctionSync()
	f.running.Go(func() { p.runFunctionSync(ctx) })
}

func (p *redisPart) stopFunctionSync() {
	p.functionSync.stopped.Store(true)
	if f := &p.functionSync; f.cancel != nil {
		f.cancel()
		f.running.Wait()
	}
}

func (p *redisPart) runFunctionSync(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.functionSync.wake:
		}
		for try, again := 0, true; again && try < functionSyncTries; try++ {
			if p.node.member.Self() == 0 {
				break
			}
			pause := functionSyncPause
			if again = p.syncFunctions(ctx); again {
				pause = min(pause, functionSyncRetry<<try)
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			}
		}
	}
}

// syncFunctions runs one round, and reports whether another one is needed.
func (p *redisPart) syncFunctions(ctx context.Context) (again bool) {
	self, replies := p.node.member.Self(), p.node.member.CollectReports(ctx, member.ReportFunctions)
	again = len(replies) <= len(p.node.member.Serving()) // gossip has not discovered all nodes yet
	again = p.exchangeDefinitions(ctx, definitions{}, p.liveOthers()) != nil || again
	for _, report := range replies {
		if report.Node == self {
			continue
		}
		var theirs []redis.LibraryVersion
		if json.Unmarshal(report.Reply, &theirs) != nil {
			again = true
			continue
		}
		unsettled, err := p.server.MergeLibraries(theirs, report.Node < self)
		if err != nil {
			p.log.Warn("cannot copy the functions of another node", "node", report.Node, "error", err)
		}
		again = again || unsettled
	}
	return again
}
