package config

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/wire/memcache"
)

// AnyItems replaces ItemSettings if a successor may start without the items in memory.
const AnyItems = "any"

var errItems = errors.New("the items do not fit the settings of the new process; --without-items starts it without them")

// ItemSettings returns the settings that determine the layout of items in memory, for a process that takes them over.
// Any process can read the items from a data folder, and none can from flash alone.
func (c *Config) ItemSettings() string {
	if c.Persist.On() || c.Flash.On() && c.MemoryFile == "" {
		return AnyItems
	}
	return fmt.Sprint(memcache.RestartSettings(c.Memcache), memcache.Groups(c.Memcache))
}

// Succeed requires the node to start with the items of a process that has these ItemSettings. An older process passes
// "". The check runs before the old process gives up its items, because its restart would use the same new settings.
func (c *Config) Succeed(settings string) error {
	c.KeepItems = settings != AnyItems
	if c.KeepItems && settings != "" && settings != c.ItemSettings() {
		return errItems
	}
	return nil
}
