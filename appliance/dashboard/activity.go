package dashboard

import (
	"context"
	"errors"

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
