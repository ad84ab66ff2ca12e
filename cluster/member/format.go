package member

import (
	"fmt"

	"github.com/pandabeardb/panda/cluster/topology"
)

// format is the newest topology format that this release understands. A release drops unknown fields from a state, so a
// feature that adds a field is refused until all members understand the field.
const format = topology.FormatMySQL

// checkFormat returns an error unless every member of s is alive and understands a format.
func (n *Node) checkFormat(s *topology.State, want int) error {
	peers := n.Peers()
	for _, m := range s.Members {
		switch p := peers[int(m.ID)]; {
		case m.ID == n.Self():
		case !p.Alive:
			return fmt.Errorf("node %d is down, so its version is unknown; start it, or remove it with `panda cluster leave %[1]d`", m.ID)
		case p.State.Format < want:
			return fmt.Errorf("node %d runs panda %s, which is too old for this command; upgrade all nodes first", m.ID, p.State.Release)
		}
	}
	return nil
}
