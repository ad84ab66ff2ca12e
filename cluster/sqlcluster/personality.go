package sqlcluster

import (
	"fmt"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
)

// servedVersions returns the personalities that this node can serve: the one that its settings name, or else all.
func (n *Node) servedVersions() (names []string) {
	o := n.server.Options().Directory
	for p := range personality.Personality(personality.Count) {
		if !o.RequirePersonality || p == o.Personality {
			names = append(names, p.String())
		}
	}
	return names
}

// ownVersion returns the value of topology.MySQL.Version for the node's own data directory.
func (n *Node) ownVersion() (string, error) {
	p, err := datadir.ReadPersonality(n.server.Options().DataDir)
	if !p.IsRecorded() {
		return "", err
	}
	return p.String(), err
}

// replicaOptions returns how a replica's directory is opened. A new one gets the cluster's personality.
func (n *Node) replicaOptions(m *topology.MySQL) (o datadir.Options, err error) {
	o = n.server.Options().Directory
	o.RequirePersonality = false // a directory that cannot be opened counts as damaged; see checkPersonality
	if err = m.CheckVersion(n.servedVersions()); err == nil {
		o.Personality, err = personality.Parse(m.VersionName())
	}
	return o, err
}

// checkPersonality refuses a replica whose personality is not the cluster's.
func checkPersonality(dir *datadir.Dir, want personality.Personality) error {
	if dir.Personality() != want {
		return fmt.Errorf("%s is for MySQL %s, but the cluster serves MySQL %s", dir.Path(), dir.Personality(), want)
	}
	return nil
}
