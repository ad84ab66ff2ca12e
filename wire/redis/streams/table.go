package streams

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Specs lists the stream commands. The dispatcher implements XGROUP HELP and XINFO HELP.
var Specs = []command.Spec{
	{Name: "xadd", Run: add},
	{Name: "xtrim", Run: trim},
	{Name: "xdel", Run: remove},
	{Name: "xdelex", Run: removeWithReferences},
	{Name: "xackdel", Run: acknowledgeAndRemove},
	{Name: "xsetid", Run: setID},
	{Name: "xlen", Run: length},
	{Name: "xrange", Run: func(c *command.Call) { replyRange(c, false) }},
	{Name: "xrevrange", Run: func(c *command.Call) { replyRange(c, true) }},
	{Name: "xread", Run: read},
	{Name: "xreadgroup", Run: read},
	{Name: "xgroup|create", Run: createGroup},
	{Name: "xgroup|setid", Run: setGroupID},
	{Name: "xgroup|destroy", Run: destroyGroup},
	{Name: "xgroup|createconsumer", Run: createConsumer},
	{Name: "xgroup|delconsumer", Run: removeConsumer},
	{Name: "xack", Run: acknowledge},
	{Name: "xpending", Run: pending},
	{Name: "xclaim", Run: claim},
	{Name: "xautoclaim", Run: claimIdle},
	{Name: "xinfo|stream", Run: showStream},
	{Name: "xinfo|groups", Run: showGroups},
	{Name: "xinfo|consumers", Run: showConsumers},
}

// open opens a stream for reading; s is nil if the key is missing. It returns false after writing an error.
func open(c *command.Call, key []byte) (s *object.Stream, ok bool) {
	s, err := c.Space.ReadStream(key)
	if err != nil {
		c.Fail(err)
	}
	return s, err == nil
}

// edit opens a stream for writing. It returns false after writing an error.
func edit(c *command.Call, key []byte) (s *object.Stream, ok bool) {
	s, err := c.Space.EditStream(key)
	if err != nil {
		c.Fail(err)
	}
	return s, err == nil
}

// openGroup opens a group for writing; g is nil if the key or the group is missing. It returns false after writing an
// error.
func openGroup(c *command.Call, key, name []byte) (s *object.Stream, g *object.Group, ok bool) {
	if s, ok = open(c, key); s == nil || !ok {
		return nil, nil, ok
	}
	if s, ok = edit(c, key); !ok {
		return nil, nil, false
	}
	return s, s.Group(name), true
}
