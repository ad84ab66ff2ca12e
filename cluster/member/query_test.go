package member

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

func TestOlderReleasesDoNotKnowAQuery(t *testing.T) {
	for release, reply := range map[string]string{"0.3.0": "404 page not found", "1.0.0-rc1": "its version is too old for this"} {
		if err := toQueryError(errors.New(reply)); !errors.Is(err, ErrUnknownQuery) {
			t.Errorf("%s: %v is not recognized", release, err)
		}
	}
}

// A slowMember answers each request after its duration.
type slowMember time.Duration

func (m slowMember) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-time.After(time.Duration(m)): // virtual time
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("done"))}, nil
	}
}

func TestQueryMayTakeAsLongAsItsCallerAllows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{}
		n.state.Store(&topology.State{Members: []topology.Member{{ID: 2, Address: "other:1"}}})
		n.control = &control{node: n, client: http.Client{Transport: slowMember(time.Minute)}}
		if reply, err := n.QueryWithin(t.Context(), 2*time.Minute, 2, "slow", nil); string(reply) != "done" {
			t.Errorf("with enough time: %q, %v", reply, err)
		}
		if _, err := n.Query(t.Context(), 2, "slow", nil); !IsUnanswered(err) {
			t.Errorf("with the usual timeout: %v", err)
		}
	})
}
