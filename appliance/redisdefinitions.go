package appliance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire/redis"
)

// queryDefinitions is the query by which two nodes exchange Redis's users and functions.
const queryDefinitions = "redis-definitions"

// definitionsTimeout bounds the wait for a node that has stalled and is not yet known as dead.
const definitionsTimeout = 3 * time.Second

// definitions is that query's request and its reply.
type definitions struct {
	Users     []redis.UserVersion    `json:"users"`
	Libraries []redis.LibraryVersion `json:"libraries,omitempty"` // only where one owner executes all FUNCTION commands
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
	_, err := p.server.MergeLibraries(theirs.Libraries, false)
	if err = errors.Join(err, p.server.MergeUsers(theirs.Users)); err == nil && theirs.Save {
		err = p.server.SaveUsers()
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(definitions{Users: p.server.UserVersions()})
}

// exchangeDefinitions exchanges definitions with all live nodes. Nodes of older releases keep their own users.
func (p *redisPart) exchangeDefinitions(ctx context.Context, own definitions) (err error) {
	own.Users = p.server.UserVersions()
	request, err := json.Marshal(own)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, definitionsTimeout)
	defer cancel()
	var others []route.NodeID
	for _, m := range p.node.member.State().Members {
		if !m.Down && m.ID != p.node.member.Self() {
			others = append(others, m.ID)
		}
	}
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

// ShareDefinitions implements redis.Cluster.
func (m *redisMembership) ShareDefinitions(save bool) error {
	p, own := &m.node.redis, definitions{Save: save}
	if m.Whole() {
		own.Libraries = p.server.LibraryVersions()
		for i := range own.Libraries {
			own.Libraries[i].Unsettled = false
		}
	}
	err := p.exchangeDefinitions(context.Background(), own)
	if err != nil {
		p.requestFunctionSync()
	}
	return err
}
