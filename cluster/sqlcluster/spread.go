package sqlcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

// QueryDatabases is the key of Node.AnswerDatabases in member.Config.Queries.
const QueryDatabases = "mysql-databases"

const (
	confirmMax     = 3 * time.Second
	namesShownMax  = 5
	homeRetryEvery = 200 * time.Millisecond
	homeWaitMax    = 10 * time.Second
)

var (
	errNotServing = errors.New("this node does not serve the cluster's tables; run the command on one that does")
	errNoHome     = errors.New("the home shard has no leader; see `panda cluster status`")
)

// spread adds a pattern, unless it matches a database of the home shard, which would become unreachable.
func (n *Node) spread(ctx context.Context, o *Order) (note string, err error) {
	t := n.tenure.Load()
	if err := topology.CheckPattern(o.Pattern); err != nil {
		return "", err
	} else if n.member.Load().State().MySQL == nil {
		return "", topology.ErrNoMySQL
	} else if t == nil {
		return "", errNotServing
	}
	matches, err := t.matchAtHome(ctx, o.Pattern)
	if err != nil {
		return "", err
	}
	if len(matches) > 0 && !slices.Contains(t.member.State().MySQL.Patterns, o.Pattern) {
		return "", fmt.Errorf("the pattern matches databases that exist in the home shard: %s; choose another, or dump and drop them first", listNames(matches))
	}
	if err := t.member.ChangeMySQL(ctx, &topology.MySQLChange{Spread: &topology.Spreading{Pattern: o.Pattern, Shards: o.Shards}}); err != nil {
		return "", err
	}
	t.member.AwaitPropagation(ctx)
	if matches, err = t.matchAtHome(ctx, o.Pattern); err != nil {
		return "", fmt.Errorf("the pattern is added, but repeat the command, which could not finish: %w", err)
	} else if len(matches) == 0 {
		return "", nil
	}
	note = "These databases were created meanwhile, and stay in the home shard: " + listNames(matches)
	return note, t.member.ChangeMySQL(ctx, &topology.MySQLChange{KeepHome: matches})
}

func listNames(names []string) string {
	text := fmt.Sprintf("%q", names[:min(len(names), namesShownMax)])
	if text = strings.ReplaceAll(text[1:len(text)-1], `" "`, `", "`); len(names) > namesShownMax {
		return fmt.Sprintf("%s and %d more", text, len(names)-namesShownMax)
	}
	return text
}

// matchAtHome asks the home shard's leader for its databases, and returns those that a pattern would spread.
func (t *tenure) matchAtHome(ctx context.Context, pattern string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, homeWaitMax)
	defer cancel()
	for {
		for _, id := range (directory{t}).Replicas(topology.HomeShard) {
			var names []string
			if reply, err := t.member.Query(ctx, id, QueryDatabases, nil); err == nil && json.Unmarshal(reply, &names) == nil {
				m := t.view.Load().state.MySQL
				return slices.DeleteFunc(names, func(name string) bool { return !m.Spreads(pattern, name) }), nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, errNoHome
		case <-time.After(homeRetryEvery):
		}
	}
}

// AnswerDatabases lists the databases of the home shard for another member, if this node leads it.
func (n *Node) AnswerDatabases([]byte) ([]byte, error) {
	t := n.tenure.Load()
	if t == nil {
		return nil, errNotServing
	}
	r := t.readyReplica(topology.HomeShard)
	if r == nil {
		return nil, errNoHome
	}
	ctx, cancel := context.WithTimeout(t.ctx, confirmMax)
	defer cancel()
	_, err := r.Confirm(ctx)
	dir := r.Dir()
	if err != nil || dir == nil {
		return nil, errNoHome
	}
	schemas, err := dir.SchemaNames()
	if err != nil {
		return nil, err
	}
	names := make([]string, len(schemas))
	for i, s := range schemas {
		names[i] = s.Schema
	}
	return json.Marshal(names)
}
