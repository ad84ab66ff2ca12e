package member

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// A query is a request that one member sends to another, for example for a page of the other member's keys. Unlike a
// request for a report, a query has a request body.

// ErrUnknownQuery means that the member runs an older release that does not support the query.
var ErrUnknownQuery = errors.New("its version is too old for this")

// IsUnanswered reports whether a query has failed because the member could not be reached.
func IsUnanswered(err error) bool { return errors.Is(err, errSilent) }

// QueryTimeout is how long Node.Query waits for another member's answer.
const QueryTimeout = answerMax

// Query sends a query to a member, which may be this node, and returns its answer. Members whose release predates
// Config.Queries return an error.
func (n *Node) Query(ctx context.Context, id route.NodeID, name string, request []byte) ([]byte, error) {
	return n.QueryWithin(ctx, QueryTimeout, id, name, request)
}

// QueryWithin is like Query, with the given timeout instead of QueryTimeout.
func (n *Node) QueryWithin(ctx context.Context, most time.Duration, id route.NodeID, name string, request []byte) ([]byte, error) {
	if id == n.Self() {
		return n.answerQuery(name, request)
	}
	m := n.State().Member(id)
	if m == nil {
		return nil, errRemoved
	}
	reply, err := n.control.callWithTimeout(ctx, most, http.MethodPost, m.Address, "/query/"+name, request)
	return reply, toQueryError(err)
}

// toQueryError converts an error that another member has sent as text back to the original error value.
func toQueryError(err error) error {
	_, unreachable := errors.AsType[*url.Error](err)
	switch {
	case err == nil:
	case unreachable, errors.Is(err, io.ErrUnexpectedEOF), err.Error() == errSilent.Error(): // a stopping node sends that text
		return errSilent
	case err.Error() == ErrUnknownQuery.Error(), strings.HasPrefix(err.Error(), "404 "): // a release without queries sends 404
		return ErrUnknownQuery
	}
	return err
}

func (n *Node) answerQuery(name string, request []byte) ([]byte, error) {
	switch name {
	case queryServes:
		return n.answerServes()
	case queryGeneration:
		return strconv.AppendInt(nil, n.Generation(), 10), nil
	}
	answer := n.config.Queries[name]
	if answer == nil {
		return nil, ErrUnknownQuery
	}
	return answer(request)
}

func (c *control) serveQuery(w http.ResponseWriter, r *http.Request) {
	writeResult(w, func() ([]byte, error) {
		request, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		return c.whileOpen(func() ([]byte, error) { return c.node.answerQuery(r.PathValue("name"), request) })
	})
}

// Placement returns the current slot table, or nil while the node is in no cluster.
func (n *Node) Placement() *route.Table { return n.Router.Load() }
