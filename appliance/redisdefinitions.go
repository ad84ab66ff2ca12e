package appliance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/wire/redis"
)

// queryDefinitions is the query by which two nodes exchange Redis's users and functions.
const queryDefinitions = "redis-definitions"

// definitionsTimeout bounds the wait for a node that has stalled and is not yet known to be dead.
const definitionsTimeout = 3 * time.Second

// An owner retries sharing its definitions for up to sharingMax, which is longer than it takes to detect an
// unresponsive host.
const sharingMax, sharingRetry = 10 * time.Second, 100 * time.Millisecond

// definitions is both the request and the reply of queryDefinitions.
type definitions struct {
	Users     []redis.UserVersion    `json:"users"`
	Libraries []redis.LibraryVersion `json:"libraries,omitempty"` // set by a restore, and by the one owner of a cluster, which executes all FUNCTION commands
	Save      bool                   `json:"save,omitempty"`      // write the ACL file
}

// answerDefinitions merges another node's definitions and returns this node's users.
func (p *redisPart) answerDefinitions(request []byte) ([]byte, error) {
	if !p.functionSync.started.Load() {
		return nil, errFunctionsNotLoaded
	}
	var theirs definitions
	if err := json.Unmarshal(request, &theirs); err != nil || p.server == nil {
		return []byte("{}"), err
	}
	_, err := p.server.MergeLibraries(theirs.Libraries, true)
	if err = errors.Join(err, p.server.MergeUsers(theirs.Users)); err == nil && theirs.Save {
		err = p.server.SaveUsers()
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(definitions{Users: p.server.UserVersions()})
}

func (p *redisPart) liveOthers() (others []route.NodeID) {
	for _, m := range p.node.member.State().Members {
		if !m.Down && m.ID != p.node.member.Self() {
			others = append(others, m.ID)
		}
	}
	return others
}

// exchangeDefinitions exchanges definitions with other nodes. Nodes of older releases keep their own users.
func (p *redisPart) exchangeDefinitions(ctx context.Context, own definitions, others []route.NodeID) (err error) {
	own.Users = p.server.UserVersions()
	request, err := json.Marshal(own)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, definitionsTimeout)
	defer cancel()
	failures := make([]error, len(others))
	var asking sync.WaitGroup
	for i, id := range others {
		asking.Go(func() {
			var theirs definitions
			reply, err := p.node.member.Query(ctx, id, queryDefinitions, request)
			if err == nil {
				err = errors.Join(json.Unmarshal(reply, &theirs), p.server.MergeUsers(theirs.Users))
			}
			if err != nil && !errors.Is(err, member.ErrUnknownQuery) {
				failures[i] = fmt.Errorf("node %d: %w", id, err)
			}
		})
	}
	asking.Wait()
	for _, err := range failures {
		if err != nil {
			return err
		}
	}
	return nil
}

// ShareDefinitions implements redis.Cluster. In a cluster with one owner it behaves like a write: it succeeds even if a
// replica dies.
func (m *redisMembership) ShareDefinitions(save bool) error {
	p, began := &m.node.redis, time.Now()
	for {
		err := p.exchangeDefinitions(context.Background(), p.ownDefinitions(save), p.liveOthers())
		if err == nil {
			return nil
		}
		if !mayPass(err) || !m.Whole() || !m.Owns(0) || time.Since(began) > sharingMax || p.functionSync.stopped.Load() {
			p.requestFunctionSync()
			return err
		}
		time.Sleep(sharingRetry)
	}
}

// loadEverywhere loads a backup's libraries on all live nodes.
func (p *redisPart) loadEverywhere(ctx context.Context, texts [][]byte) error {
	restored, err := p.server.RestoreFunctions(texts)
	if err != nil || p.node.member == nil {
		return err
	}
	for began := time.Now(); ; time.Sleep(sharingRetry) {
		err := p.exchangeDefinitions(ctx, definitions{Libraries: restored}, p.liveOthers())
		if !mayPass(err) || ctx.Err() != nil {
			return err
		}
		if time.Since(began) > sharingMax { // without a majority, a dead node is never marked as down
			p.requestFunctionSync()
			return fmt.Errorf("%w: %w", backup.ErrUnshared, err)
		}
	}
}

// mayPass reports whether an exchange failed temporarily, because a node is down or starting. A refusal is not
// temporary.
func mayPass(err error) bool {
	return err != nil && (member.IsUnanswered(err) || errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), errFunctionsNotLoaded.Error()))
}

// ownDefinitions returns what exchangeDefinitions sends besides the users.
func (p *redisPart) ownDefinitions(save bool) definitions {
	own := definitions{Save: save}
	if table := p.node.member.Router.Load(); table != nil && table.Owner(0) == p.node.member.Self() && p.node.replica.OneOwner() && p.node.redisEnv.Proxy() {
		own.Libraries = p.server.LibraryVersions()
		for i := range own.Libraries {
			own.Libraries[i].Unsettled = false
		}
	}
	return own
}

// reportSynced sends the owner's functions to a new replica, and then reports that the replica is in sync. Only then
// does the replica count as a copy that can become the owner.
func (p *redisPart) reportSynced(ctx context.Context, c *topology.Copy) error {
	if p.server != nil {
		if own := p.ownDefinitions(false); len(own.Libraries) > 0 {
			switch err := p.exchangeDefinitions(ctx, own, []route.NodeID{c.To}); {
			case mayPass(err):
				return err
			case err != nil: // reporting the copied keys would fail too
				p.log.Warn("a replica has refused the functions or users", "error", err)
			}
		}
	}
	return p.node.member.ReportSynced(ctx, c)
}
