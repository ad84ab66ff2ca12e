package appliance

import (
	"errors"
	"fmt"
	"os"

	"github.com/pandabeardb/panda/appliance/config"
)

var errChangedMeanwhile = errors.New("a client changed a role, a user or a setting during the upgrade; try again")

// runtimeChanges returns what an upgrade passes to the next process.
func (n *Node) runtimeChanges() config.Carried {
	c := config.Carried{MySQL: n.mysql.RuntimeChanges(), Memcache: n.memcache.RuntimeChanges()}
	if n.redis.server != nil {
		c.Redis, c.RedisUsers = n.config.Redis.Settings.RuntimeChanges(), n.redis.server.ChangedUsers()
	}
	return c
}

// freezeChanges makes Redis refuse further changes, or accept them again. MySQL's changes are passed on again when
// its last statement has ended.
func (n *Node) freezeChanges(frozen bool) {
	if n.redis.server != nil {
		n.redis.server.FreezeConfiguration(frozen)
	}
}

// writeCarried returns the file for config.ReadCarried.
func writeCarried(c config.Carried) (*os.File, error) {
	f, err := newAnonymousFile("panda-changes")
	if err != nil {
		return nil, err
	}
	if err := c.Write(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// describedCarried is the entry of the environment for a process that has the file as descriptor fd.
func describedCarried(fd int) string {
	return fmt.Sprintf("%s=%d:%d", config.CarriedVariable, fd, os.Getpid())
}

// checkCarriedFolder refuses an upgrade after which the node would not use the data folder that has its items, as after
// CONFIG REWRITE of dir or appendonly.
func checkCarriedFolder(c *config.Config) error {
	old := config.CarriedChanges().DataFolder
	if old == "" || c.Persist.On() && isSameFile(old, c.Persist.Folder) {
		return nil
	}
	return fmt.Errorf("%w: they are in %s, which the configuration no longer names as the data folder; --without-items upgrades anyway", errItems, old)
}
