package topology

import (
	"cmp"
	"fmt"
	"slices"
)

// firstVersion is the only MySQL version of releases that send and store none.
const firstVersion = "5.5"

// VersionName returns the MySQL version that all shards behave like.
func (m *MySQL) VersionName() string { return cmp.Or(m.Version, firstVersion) }

// CheckVersion returns an error unless the cluster's MySQL version is among those that a node can serve.
func (m *MySQL) CheckVersion(served []string) error {
	switch name := m.VersionName(); {
	case len(served) == 0 && name != firstVersion:
		return fmt.Errorf("the cluster serves MySQL %s; upgrade this node first", name)
	case len(served) > 0 && !slices.Contains(served, name):
		return fmt.Errorf("the cluster serves MySQL %s, but this node's mysql.version is %s; remove that setting and restart the node", name, served[0])
	}
	return nil
}
