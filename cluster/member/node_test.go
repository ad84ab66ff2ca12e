package member

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/cluster/topology"
)

func TestStartingMemberRefersToOtherVoters(t *testing.T) {
	n := new(Node)
	for _, want := range []error{ErrAlone, topology.ErrNotVoter} {
		for _, name := range []string{"confirm", "copied"} {
			if _, err := n.execute(t.Context(), voterRPC{name, []byte("{}")}); !errors.Is(err, want) {
				t.Errorf("%s: %v; want %v", name, err, want)
			}
		}
		n.self.Store(&identity{ID: 1})
	}
}
