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

// freezeChanges makes Redis refuse further configuration changes, or accept them again. MySQL needs no freeze, because
// its changes are sent to the next process again after MySQL's last statement has ended.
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

// describedCarried returns the environment entry for a process that inherits the file as descriptor fd.
func describedCarried(fd int) string {
	return fmt.Sprintf("%s=%d:%d", config.CarriedVariable, fd, os.Getpid())
}

// checkCarriedFolder refuses an upgrade if the new process would not use the data folder that holds the items. This can
// happen after CONFIG REWRITE has saved a change to dir or appendonly.
func checkCarriedFolder(c *config.Config) error {
	old := config.CarriedChanges().DataFolder
	if old == "" || c.Persist.On() && isSameFile(old, c.Persist.Folder) {
		return nil
	}
	return fmt.Errorf("%w: they are in %s, which the configuration no longer names as the data folder; --without-items upgrades anyway", errItems, old)
}

// checkCarriedMemory refuses an upgrade if the new process would not use the memory file and the flash files that hold the
// items. It may have further flash files after those.
func checkCarriedMemory(c *config.Config) error {
	old := config.CarriedChanges()
	if old.MemoryFile == "" {
		return nil
	}
	if !isSameFile(old.MemoryFile, c.MemoryFile) {
		return fmt.Errorf("%w: they are in %s, which the configuration no longer names as the memory file; --without-items upgrades anyway", errItems, old.MemoryFile)
	}
	for i, f := range old.Flash.Files {
		if now := c.Flash.Files; i >= len(now) || !isSameFile(f.Path, now[i].Path) || f.Bytes != now[i].Bytes || old.Flash.PageBytes != c.Flash.PageBytes {
			return fmt.Errorf("%w: the flash file %s would lose its values, because its size, page size or place in the list has changed; "+
				"--without-items upgrades anyway", errItems, f.Path)
		}
	}
	return nil
}
