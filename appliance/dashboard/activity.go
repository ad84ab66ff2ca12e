package dashboard

import (
	"context"
	"errors"
	"slices"

	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/disk"
)

type statementsRequest struct {
	Reset bool `json:"reset"`
}

func (c *Console) statements(_ context.Context, _ *sqlClient, r statementsRequest) (any, error) {
	table := c.servers.SQL().Statements()
	if r.Reset {
		table.Reset()
	}
	entries, since := table.Entries()
	return map[string]any{"statements": entries, "since_ms": since.UnixMilli()}, nil
}

type explainRequest struct {
	ID fingerprint.ID `json:"id,string"`
}

// explain returns the plan of a fingerprint's sample statement. The account needs the privileges for that statement.
// The server evaluates no part of the statement on this connection (SQLServer.Exclude).
func (c *Console) explain(ctx context.Context, client *sqlClient, r explainRequest) (any, error) {
	schema, example := c.servers.SQL().Statements().Example(r.ID)
	if example == "" {
		return nil, errors.New("only a SELECT, UPDATE or DELETE of up to 4 KiB has a plan")
	}
	return client.pages.query(ctx, schema, "EXPLAIN "+example)
}

type lockWait struct {
	Waiter  uint64 `json:"waiter"`
	Blocker uint64 `json:"blocker"`
	Kind    string `json:"kind"` // row, table
}

// locks returns the wait-for graph, and the process list that describes the graph's connections.
func (c *Console) locks(ctx context.Context, client *sqlClient, _ struct{}) (any, error) {
	waits := []lockWait{}
	add := func(kind string, edges []disk.LockWait) {
		for _, e := range edges {
			waits = append(waits, lockWait{e.Waiter, e.Blocker, kind})
		}
	}
	rows, tables := c.servers.SQL().LockWaits()
	add("row", rows)
	add("table", tables)
	processes, err := client.pages.query(ctx, "", "SELECT ID, USER, HOST, DB, COMMAND, TIME, STATE, INFO FROM information_schema.PROCESSLIST "+
		"WHERE ID <> CONNECTION_ID() ORDER BY INFO IS NULL, TIME DESC")
	return map[string]any{"waits": waits, "processes": processes}, err
}

// deadlocksShown bounds the history of a node that has the replicas of several shards.
const deadlocksShown = 100

type deadlock struct {
	TimeMS  int64            `json:"time_ms"`
	Parties [2]deadlockParty `json:"transactions"`
}

type deadlockParty struct {
	Connection uint64  `json:"connection"`
	User       string  `json:"user"`
	Host       string  `json:"host"`
	Statement  string  `json:"statement"`
	Seconds    float64 `json:"seconds"` // the transaction's age
	Changes    int     `json:"changes"`
	IsVictim   bool    `json:"victim"`

	// The lock that the transaction waited for. A lock on the table has no index and no key.
	Mode  string `json:"mode,omitempty"`
	Table string `json:"table,omitempty"`
	Index string `json:"index,omitempty"`
	Key   string `json:"key,omitempty"`
}

// deadlocks returns InnoDB's latest deadlocks, newest first.
func (c *Console) deadlocks(context.Context, *sqlClient, struct{}) (any, error) {
	all := c.servers.SQL().Deadlocks()
	slices.SortStableFunc(all, func(a, b *disk.Deadlock) int { return b.At.Compare(a.At) })
	list := make([]deadlock, min(len(all), deadlocksShown))
	for i, d := range all[:len(list)] {
		list[i].TimeMS = d.At.UnixMilli()
		for j, t := range d.Transactions {
			party := deadlockParty{Connection: t.Connection, User: t.User, Host: t.Host, Statement: t.Statement,
				Seconds: d.At.Sub(t.Started).Seconds(), Changes: t.Changes, IsVictim: j == d.Victim}
			if w := t.Wait; w != nil {
				party.Mode, party.Table, party.Index, party.Key = w.Mode, w.Schema+"."+w.Table, w.Index, w.Key
			}
			list[i].Parties[j] = party
		}
	}
	return map[string]any{"deadlocks": list}, nil
}
