package sqlcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/sql"
)

// QueryDatabases is the key of Node.AnswerDatabases in member.Config.Queries.
const QueryDatabases = "mysql-databases"

const (
	confirmMax     = 3 * time.Second
	namesShownMax  = 5
	homeRetryEvery = 200 * time.Millisecond
	homeWaitMax    = 10 * time.Second
	// checkWaitMax is long enough to read the definitions of all tables.
	checkWaitMax = 10 * time.Minute
	// movesMax bounds the databases that one command moves. The topology and the home shard store their names.
	movesMax = 20_000
)

var (
	errNotServing = errors.New("this node does not serve the cluster's tables; run the command on a node that serves them")
	errNoLeader   = errors.New("a shard has no leader; see `panda cluster status`")
	errOlderNode  = errors.New("a node runs an older version of panda, or has not been heard from; upgrade, start or remove it first")
)

// spread adds a pattern, and moves the matching databases out of the home shard. It returns when they have moved.
func (n *Node) spread(ctx context.Context, o *Order) (note string, err error) {
	t := n.membership.Load()
	if err := topology.CheckPattern(o.Pattern); err != nil {
		return "", err
	} else if n.member.Load().State().MySQL == nil {
		return "", topology.ErrNoMySQL
	} else if t == nil {
		return "", errNotServing
	}
	if err := t.addPattern(ctx, o); err != nil {
		return "", err
	}
	hidden, err := t.keepLatecomers(ctx, o.Pattern)
	if err != nil {
		return "", fmt.Errorf("the pattern was added, but the command could not finish; run it again: %w", err)
	}
	m := t.member.State().MySQL
	names := slices.DeleteFunc(slices.Clone(m.AtHome), func(name string) bool { return !m.Spreads(o.Pattern, name) })
	switch {
	case len(names) == 0:
		return describeHidden(hidden), nil
	case !t.member.AllReadResults():
		return "", fmt.Errorf("%s cannot be moved out of the home shard: %w", listNames(names), errOlderNode)
	}
	note, err = t.moveAll(ctx, names, o.Force)
	return strings.TrimSpace(note + "\n" + describeHidden(hidden)), err
}

// describeHidden warns of databases that exist both in the home shard and in their own shard. That can happen after a
// recovery.
func describeHidden(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("CHECK %s: these databases are served by their own shards. The home shard's directory still has the originals, "+
		"which MAY BE NEWER. This node's log lists all such databases", listNames(names))
}

// addPattern adds a pattern if all matching databases can be moved. They stay in the home shard until their move.
func (t *membership) addPattern(ctx context.Context, o *Order) error {
	if err := t.member.Refresh(ctx); err != nil {
		return err
	}
	m := t.member.State().MySQL
	names, err := t.listDatabases(ctx, topology.HomeShard)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return !m.Spreads(o.Pattern, name) || m.Destination(name) != topology.HomeShard
	})
	if len(names) > 0 {
		if err := t.checkMovable(ctx, names, o.Force); err != nil {
			return fmt.Errorf("nothing has been changed: %w", err)
		}
		if err := t.member.ChangeMySQL(ctx, &topology.MySQLChange{KeepHome: names}); err != nil {
			return err
		}
	}
	if err := t.member.ChangeMySQL(ctx, &topology.MySQLChange{Spread: &topology.Spreading{Pattern: o.Pattern, Shards: o.Shards}}); err != nil {
		return err
	}
	t.member.AwaitPropagation(ctx)
	return nil
}

func (t *membership) checkMovable(ctx context.Context, names []string, despiteSlaves bool) error {
	switch {
	case len(names) > movesMax:
		return fmt.Errorf("the pattern matches %d databases, and one command moves at most %d", len(names), movesMax)
	case !t.member.AllReadResults():
		return fmt.Errorf("the pattern matches %s, which cannot be moved: %w", listNames(names), errOlderNode)
	}
	var reply movesReply
	switch err := t.askLeader(ctx, checkWaitMax, databasesRequest{Check: names}, &reply); {
	case err != nil:
		return err
	case len(reply.Obstacles) > 0:
		return fmt.Errorf("a spread database is independent of all others, so the following databases cannot be moved:%s", listReasons(reply.Obstacles))
	case reply.Slaves > 0 && !despiteSlaves:
		return slavesError(reply.Slaves, names)
	}
	return nil
}

func slavesError(slaves int, names []string) error {
	return fmt.Errorf("the home shard's binary log has slaves or other consumers (%d). They would keep their copies of %s, "+
		"but get no further changes to them; pass --force to proceed anyway", slaves, listNames(names))
}

// keepLatecomers handles databases that were created in the home shard while their pattern was being added, so that
// they stay reachable. If the target shard also has a complete database of that name, the target shard's database is
// served, because the one in the home shard is left over from a move. keepLatecomers returns the names of these hidden
// originals.
func (t *membership) keepLatecomers(ctx context.Context, pattern string) (hidden []string, err error) {
	names, err := t.listDatabases(ctx, topology.HomeShard)
	if err == nil {
		err = t.member.Refresh(ctx)
	}
	if err != nil {
		return nil, err
	}
	m := t.member.State().MySQL
	var late []string
	for _, name := range names {
		if !m.Spreads(pattern, name) || m.IsAtHome(name) {
			continue
		}
		var there []string
		switch shard := m.Shard(m.ShardOf(name)); {
		case shard == nil || !shard.Ready && shard.Bootstrap.Origin == topology.Empty:
		case !shard.Ready: // the shard may have a newer version
			return nil, errNoLeader
		case !t.member.AllReadResults():
			return nil, errOlderNode
		default:
			if there, err = t.listDatabases(ctx, shard.Number); err != nil {
				return nil, err
			}
		}
		if slices.Contains(there, name) {
			hidden = append(hidden, name)
			t.node.config.Log.Warn("[mysql] the home shard has a database that another shard serves", "database", name)
		} else {
			late = append(late, name)
		}
	}
	if len(late) == 0 {
		return hidden, nil
	}
	return hidden, t.member.ChangeMySQL(ctx, &topology.MySQLChange{KeepHome: late})
}

// moveAll asks the home shard to move databases, and waits until each has moved or failed.
func (t *membership) moveAll(ctx context.Context, names []string, despiteSlaves bool) (note string, err error) {
	var reply movesReply
	for q := (databasesRequest{Start: names, DespiteSlaves: despiteSlaves}); ; q = (databasesRequest{Watch: names}) {
		reply = movesReply{}
		err := t.askLeader(ctx, member.QueryTimeout, q, &reply)
		switch {
		case ctx.Err() != nil:
			return "", ctx.Err()
		case err != nil && q.Start != nil:
			return "", fmt.Errorf("the pattern was added, but the moves could not start; repeat the command: %w", err)
		case reply.Slaves > 0:
			return "", slavesError(reply.Slaves, names)
		case err != nil || reply.Unfinished > 0:
		case len(reply.Obstacles) > 0:
			return "", fmt.Errorf("%d databases were moved, but the following stay in the home shard until you repeat the command:%s",
				len(names)-len(reply.Obstacles), listReasons(reply.Obstacles))
		default:
			return "These databases were moved to their shards: " + listNames(names), nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(homeRetryEvery):
		}
	}
}

// cancelMoves cancels the moves of the databases that match a pattern and have not switched shards yet. It waits until
// the moves have stopped.
func (n *Node) cancelMoves(ctx context.Context, pattern string) (note string, err error) {
	t := n.membership.Load()
	if t == nil {
		return "", errNotServing
	}
	if err := t.member.Refresh(ctx); err != nil {
		return "", err
	}
	m := t.member.State().MySQL
	names := slices.DeleteFunc(slices.Clone(m.AtHome), func(name string) bool { return !m.Spreads(pattern, name) })
	if len(names) == 0 {
		return "No matching database is waiting to be moved.", nil
	}
	for {
		var reply movesReply
		if err := t.askLeader(ctx, member.QueryTimeout, databasesRequest{Watch: names, Cancel: true}, &reply); err != nil { // the request is repeated in case the leader changes
			return "", err
		}
		switch {
		case reply.Unfinished > 0:
		case len(reply.Obstacles) == 0:
			return "Nothing was cancelled, because these databases have already moved: " + listNames(names), nil
		default:
			return "These databases stay in the home shard: " + listNames(slices.Sorted(maps.Keys(reply.Obstacles))), nil
		}
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case <-time.After(homeRetryEvery):
		}
	}
}

func listNames(names []string) string {
	text := fmt.Sprintf("%q", names[:min(len(names), namesShownMax)])
	if text = strings.ReplaceAll(text[1:len(text)-1], `" "`, `", "`); len(names) > namesShownMax {
		return fmt.Sprintf("%s and %d more", text, len(names)-namesShownMax)
	}
	return text
}

func listReasons(reasons map[string]string) (text string) {
	const linesMax = 20
	for i, name := range slices.Sorted(maps.Keys(reasons)) {
		if i == linesMax {
			return fmt.Sprintf("%s\n  and %d more", text, len(reasons)-i)
		}
		text += fmt.Sprintf("\n  %s: %s", name, reasons[name])
	}
	return text
}

// listDatabases returns the databases in a shard's directory. Release 1.0.0-rc1 returns the home shard's databases,
// whichever shard is requested.
func (t *membership) listDatabases(ctx context.Context, shard int) (names []string, err error) {
	err = t.askLeader(ctx, member.QueryTimeout, databasesRequest{Shard: shard}, &names)
	return names, err
}

// askLeader sends a request to each node of the request's shard until one answers, and gives each node the time
// `atMost`. It waits up to homeWaitMax for the shard to elect a leader.
func (t *membership) askLeader(ctx context.Context, atMost time.Duration, request databasesRequest, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	for deadline := time.Now().Add(homeWaitMax); time.Now().Before(deadline); {
		for _, id := range (directory{t}).Replicas(request.Shard) {
			if text, err := t.member.QueryWithin(ctx, atMost, id, QueryDatabases, body); err == nil {
				return json.Unmarshal(text, reply)
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(homeRetryEvery):
		}
	}
	return errNoLeader
}

// asLeader calls the callback if this node leads the shard.
func (n *Node) asLeader(shard int, do func(*membership, *sql.Server, *sql.Mover) error) error {
	t := n.membership.Load()
	if t == nil {
		return errNotServing
	}
	r := t.readyReplica(shard)
	if r == nil {
		return errNoLeader
	}
	ctx, cancel := context.WithTimeout(t.ctx, confirmMax)
	defer cancel()
	return r.WithMover(ctx, func(_ context.Context, server *sql.Server, m *sql.Mover) error { return do(t, server, m) })
}

// A databasesRequest asks a shard's leader for the names of its databases. If the request itself names databases, it
// goes to the home shard's leader instead, and the answer is a movesReply.
type databasesRequest struct {
	Shard   int
	Partial bool     `json:",omitempty"` // list only the partial copies, which are otherwise left out
	Check   []string // report which of these databases cannot be moved
	Start   []string // start their moves, and reply as for Watch
	Watch   []string // report how many of these moves are in progress, and which have failed

	DespiteSlaves bool // for Start
	Cancel        bool // cancel the moves in Watch
}

type movesReply struct {
	Unfinished int
	Slaves     int               // for Start: the number of slaves that prevented the moves
	Obstacles  map[string]string // reasons why databases cannot be moved, by database
}

// AnswerDatabases answers a databasesRequest of another member, if this node leads the shard.
func (n *Node) AnswerDatabases(request []byte) ([]byte, error) {
	var q databasesRequest
	if len(request) > 0 { // release 1.0.0-rc1 sends an empty request
		if err := json.Unmarshal(request, &q); err != nil {
			return nil, err
		}
	}
	var reply any
	err := n.asLeader(q.Shard, func(t *membership, server *sql.Server, m *sql.Mover) (err error) {
		switch {
		case q.Partial:
			reply = server.Moves().In(sql.MoveArriving)
		case q.Check == nil && q.Start == nil && q.Watch == nil:
			reply, err = databasesOf(server)
		default:
			reply, err = t.answerMoves(&q, server, m)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return json.Marshal(reply)
}

func databasesOf(server *sql.Server) (names []string, err error) {
	all, err := server.Databases()
	for _, d := range all {
		if state := server.Moves().States[d.Name]; !state.HasLeft() && state != sql.MoveArriving {
			names = append(names, d.Name)
		}
	}
	return names, err
}

func (t *membership) answerMoves(q *databasesRequest, home *sql.Server, m *sql.Mover) (reply movesReply, err error) {
	if q.Check != nil {
		reply.Slaves = home.Slaves()
		reply.Obstacles, err = home.Obstacles(q.Check)
		return reply, err
	}
	isNew := func(name string) bool {
		state := home.Moves().States[name]
		return state != sql.MoveWaiting && !state.HasLeft()
	}
	if slaves := home.Slaves(); slaves > 0 && !q.DespiteSlaves && slices.ContainsFunc(q.Start, isNew) {
		return movesReply{Slaves: slaves}, nil
	}
	if q.Cancel {
		t.mover.cancel(q.Watch)
	}
	if q.Start != nil {
		t.mover.uncancel(q.Start)
		err = m.Update(func(all *sql.Moves) {
			for _, name := range q.Start {
				if !all.States[name].HasLeft() {
					all.States[name] = sql.MoveWaiting
				}
			}
		})
		signal(t.mover.wake)
	}
	reply.Obstacles = map[string]string{}
	reply.count(home.Moves(), slices.Concat(q.Start, q.Watch))
	return reply, err
}

func (r *movesReply) count(stored *sql.Moves, names []string) {
	for _, name := range names {
		switch stored.States[name] {
		case sql.MoveDone:
		case sql.MoveWaiting, sql.MoveSwitched:
			r.Unfinished++
		case sql.MoveFailed:
			r.Obstacles[name] = stored.Reasons[name]
		default:
			r.Obstacles[name] = "a recovery has cancelled its move"
		}
	}
}
