package member

import (
	"fmt"

	"github.com/pandabeardb/panda/cluster/topology"
)

// DataOwner gives access to a name that is stored in the node's data directory. It names the membership whose replicas
// the directory holds, and so tells a restarted node whether it still has them.
type DataOwner struct {
	AtStart string // the name when the process started
	Set     func(name string)
}

// SalvagedData replaces the name in a data directory that has lost changes through damage.
const SalvagedData = "salvaged"

func (i *identity) dataName() string { return fmt.Sprint(i.Cluster, "/", i.ID) }

// claimData stores the membership's name when the voters have registered this process. If it were stored earlier, and the
// process ended unregistered, the next one would report an empty or salvaged directory as intact. stateMu is held.
func (n *Node) claimData(old, s *topology.State) {
	self := n.self.Load()
	if self == nil || n.config.DataOwner == nil {
		return
	}
	isRegistered := func(s *topology.State) bool {
		m := s.Member(self.ID)
		return m != nil && m.Generation == n.generation
	}
	if isRegistered(s) && !isRegistered(old) {
		n.config.DataOwner.Set(self.dataName())
	}
}

// describeReturn returns the report with which this process registers after a restart.
func (n *Node) describeReturn(self *identity) returnRequest {
	r := returnRequest{Member: topology.Member{ID: self.ID, Generation: n.generation}, Empty: n.config.Empty}
	if o := n.config.DataOwner; o != nil {
		r.Keeps, r.Salvaged = o.AtStart == self.dataName(), o.AtStart == SalvagedData && !r.Empty
	}
	return r
}
