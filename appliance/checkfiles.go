package appliance

import (
	"fmt"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
)

// checkFiles returns an error if the cluster's or MySQL's files are damaged. It runs before any part of the node writes
// to disk. The keyspace needs no such check, since it is opened first.
func checkFiles(c *config.Config) error {
	servesOwn := true
	if c.Cluster.Listen != "" && c.Cluster.Dir != "" {
		replicas, err := replicaDir(&c.Cluster)
		if err == nil {
			servesOwn, err = sqlcluster.CheckFiles(c.Cluster.Dir, replicas, c.MySQL.DataDir)
		}
		if err == nil {
			err = member.CheckFiles(c.Cluster.Dir)
		}
		if err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	if !servesOwn || c.MySQL.DataDir == "" {
		return nil
	}
	options, err := mysqld.ReadBeside(&c.MySQL)
	if err != nil {
		return err
	}
	if err = options.DryRun(); err != nil {
		return fmt.Errorf("mysql: %w", err)
	}
	return nil
}
