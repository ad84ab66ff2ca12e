package keys

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

func remove(c *command.Call) {
	n := int64(0)
	for _, key := range c.Args[1:] {
		if c.Space.Remove(key) {
			c.Notify(command.ClassGeneric, "del", key)
			n++
		}
	}
	c.Int(n)
}

func exists(c *command.Call) { count(c, c.Space.Exists) }
func touch(c *command.Call)  { count(c, c.Space.Use) }

// The function `count` replies with the number of keys for which f returns true.
func count(c *command.Call, f func(key []byte) bool) {
	n := int64(0)
	for _, key := range c.Args[1:] {
		if f(key) {
			n++
		}
	}
	c.Int(n)
}

func typeOf(c *command.Call) {
	if t, ok := c.Space.Type(c.Args[1]); ok {
		c.Simple(t.String())
	} else {
		c.Simple("none")
	}
}

func rename(c *command.Call) {
	if renamed(c) {
		c.OK()
	}
}

func renameNew(c *command.Call) {
	source, target := c.Args[1], c.Args[2]
	if !c.Space.Exists(source) {
		c.Error(command.ErrNoKey)
		return
	}
	if c.Space.Exists(target) {
		c.Int(0)
		return
	}
	if renamed(c) {
		c.Int(1)
	}
}

// The function `renamed` renames the key. It returns false after writing an error.
func renamed(c *command.Call) bool {
	source, target := c.Args[1], c.Args[2]
	found, err := c.Space.Rename(source, target)
	switch {
	case err != nil:
		c.Fail(err)
		return false
	case !found:
		c.Error(command.ErrNoKey)
		return false
	case string(source) == string(target):
		return true
	}
	c.Notify(command.ClassGeneric, "rename_from", source)
	c.Notify(command.ClassGeneric, "rename_to", target)
	return true
}

// database parses a database number. It returns false after writing an error.
func database(c *command.Call, arg int) (db uint16, ok bool) {
	n, ok := resp.ParseInt(c.Args[arg])
	if !ok {
		c.Error(command.ErrNotInteger)
		return 0, false
	}
	if most, _ := resp.ParseInt([]byte(c.Setting("databases"))); n < 0 || n >= min(most, object.DatabasesMax) {
		c.Error("ERR DB index is out of range")
		return 0, false
	}
	return uint16(n), true
}

func copyKey(c *command.Call) {
	source, target := c.Args[1], c.Args[2]
	db, replace := c.DB(), false
	for i := 3; i < len(c.Args); i++ {
		switch {
		case c.Is(i, "replace"):
			replace = true
		case c.Is(i, "db") && i+1 < len(c.Args):
			i++
			var ok bool
			if db, ok = database(c, i); !ok {
				return
			}
		default:
			c.Syntax()
			return
		}
	}
	if db != 0 && c.InCluster() {
		c.Error("ERR Copying to another database is not allowed in cluster mode")
		return
	}
	if db == c.DB() && string(source) == string(target) {
		c.Error("ERR source and destination objects are the same")
		return
	}
	if !replace && existsIn(c, db, target) {
		c.Int(0)
		return
	}
	ok, err := c.Space.CopyTo(source, db, target)
	switch {
	case err != nil:
		c.Fail(err)
	case !ok:
		c.Int(0)
	default:
		c.NotifyIn(db, command.ClassGeneric, "copy_to", target)
		c.Int(1)
	}
}

func existsIn(c *command.Call, db uint16, key []byte) bool {
	here := c.DB()
	c.Space.Select(db)
	defer c.Space.Select(here)
	return c.Space.Exists(key)
}

func move(c *command.Call) {
	if c.InCluster() {
		c.Error("ERR MOVE is not allowed in cluster mode")
		return
	}
	db, ok := database(c, 2)
	if !ok {
		return
	}
	if db == c.DB() {
		c.Error("ERR source and destination objects are the same")
		return
	}
	ok, err := c.Space.MoveTo(c.Args[1], db)
	switch {
	case err != nil:
		c.Fail(err)
	case !ok:
		c.Int(0)
	default:
		c.Notify(command.ClassGeneric, "move_from", c.Args[1])
		c.NotifyIn(db, command.ClassGeneric, "move_to", c.Args[1])
		c.Int(1)
	}
}

func encoding(c *command.Call) {
	if name, ok := c.Space.Encoding(c.Args[2]); ok {
		c.BulkString(name)
	} else {
		c.Null()
	}
}

func references(c *command.Call) {
	switch name, ok := c.Space.Encoding(c.Args[2]); {
	case !ok:
		c.Null()
	case name == "int" && sharesNumbers(c) && isSmall(c.Space, c.Args[2]):
		c.Int(math.MaxInt32)
	default:
		c.Int(1)
	}
}

// sharesNumbers reports whether Redis would share the objects of small integers between keys.
func sharesNumbers(c *command.Call) bool {
	return c.Setting("maxmemory") == "0" || !strings.HasSuffix(c.Setting("maxmemory-policy"), "lfu") && !strings.HasSuffix(c.Setting("maxmemory-policy"), "lru")
}

func isSmall(s *object.Space, key []byte) bool {
	v, _, _ := s.String(key)
	n, ok := object.ParseInt(v.Bytes())
	return ok && n >= 0 && n < 10000
}

// countsUse reports whether the eviction policy is LFU.
func countsUse(c *command.Call) bool { return strings.HasSuffix(c.Setting("maxmemory-policy"), "lfu") }

func frequency(c *command.Call) {
	i, ok := c.Space.Info(c.Args[2])
	switch {
	case !ok:
		c.Null()
	case !countsUse(c):
		c.Error("ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.")
	default:
		c.Int(int64(i.Frequency))
	}
}

func idleTime(c *command.Call) {
	i, ok := c.Space.Info(c.Args[2])
	switch {
	case !ok:
		c.Null()
	case countsUse(c):
		c.Error("ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.")
	default:
		c.Int(i.IdleMS / 1000)
	}
}
