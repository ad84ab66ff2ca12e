package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A Gate decides who sees key names, statement texts and the list of backups.
type Gate struct {
	Operator func(*http.Request) error // returns nil if a request may see them without a session
	Owner    func(*http.Request) error // returns nil if a request comes from root or the node's user, or has the port's password
	Doors    func() access.Doors
}

// admitLogin prevents an untrusted user from logging in to MySQL without a password through the console. MySQL would
// see the console's connection as coming from the node's own user.
func (g Gate) admitLogin(r *http.Request, who credentials) error {
	if who.Protocol != "mysql" || who.Password != "" || g.Operator(r) == nil {
		return nil
	}
	return g.Doors().Check(access.MySQL, access.Node)
}

// overview serves the overview. It shows the names of hot keys only to the operator and to a Redis administrator's
// session.
func (c *Console) overview(w http.ResponseWriter, r *http.Request) {
	namesKeys := c.gate.Operator(r) == nil
	if client, ok := c.sessions.find(r.Header.Get(sessionHeader)).(*redisClient); ok && !namesKeys {
		namesKeys = client.who.Password != "" && c.gate.Doors().Check(access.Redis, access.Keys) == nil && client.isAdministrator()
	}
	c.history.serve(w, r, namesKeys)
}

// isAdministrator reports whether the account may manage users. It caches a refusal, because Redis logs each one.
func (c *redisClient) isAdministrator() bool {
	c.busy.Lock()
	defer c.busy.Unlock()
	if c.isOrdinary || c.open == nil {
		return false
	}
	replies, err := c.exchange(resp.AppendRequest(nil, "ACL", "DRYRUN", cmp.Or(c.who.User, "default"), "ACL", "SETUSER", "default"), 1)
	c.isOrdinary = err == nil && replies[0].Kind != '+'
	return err == nil && !c.isOrdinary
}

// handleActivity adds a path that shows other users' statements. Like the full process list, the path needs the PROCESS
// privilege. The handler checks this by querying an InnoDB table in information_schema.
func handleActivity[Request any](c *Console, name string, run func(context.Context, *sqlClient, Request) (any, error)) {
	handleRequest(c, name, func(r *http.Request, client *sqlClient, request Request) (any, error) {
		if _, err := client.pages.query(r.Context(), "", "SELECT 1 FROM information_schema.INNODB_TRX LIMIT 0"); err != nil {
			return nil, err
		}
		if err := c.gate.Operator(r); err != nil {
			if client.pages.who.Password == "" {
				return nil, fmt.Errorf("log in to an account that has a password: %w", err)
			}
			if err := c.gate.Doors().Check(access.MySQL, access.Node); err != nil {
				return nil, err
			}
		}
		return run(r.Context(), client, request)
	})
}
