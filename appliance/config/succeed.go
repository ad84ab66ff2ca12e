package config

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/wire/memcache"
)

// AnyItems is passed instead of the result of ItemSettings if a successor may start without the items in memory.
const AnyItems = "any"

var errItems = errors.New("the items do not fit the settings of the new process; --without-items starts it without them")

// ItemSettings returns the settings that determine the layout of items in memory, for a process that takes over the
// items.
// Items in a data folder can be read with any settings. Items that exist only on flash cannot be taken over.
func (c *Config) ItemSettings() string {
	if c.Persist.On() || c.Flash.On() && c.MemoryFile == "" {
		return AnyItems
	}
	return fmt.Sprint(memcache.RestartSettings(c.Memcache), memcache.Groups(c.Memcache))
}

// Succeed requires the node to take over the items of its predecessor, whose ItemSettings are given. An older
// predecessor passes "". The check runs before the predecessor releases its items. A later failure could lose them,
// because the predecessor would restart with the same new settings.
func (c *Config) Succeed(settings string) error {
	c.KeepItems = settings != AnyItems
	if c.KeepItems && settings != "" && settings != c.ItemSettings() {
		return errItems
	}
	return nil
}
