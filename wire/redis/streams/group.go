package streams

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// groupOptions holds the options of XGROUP CREATE and XGROUP SETID.
type groupOptions struct {
	make        bool // MKSTREAM
	entriesRead int64
}

func parseGroupOptions(c *command.Call, creates bool) (o groupOptions, ok bool) {
	o.entriesRead = unknown
	for i := 5; i < len(c.Args); i++ {
		switch {
		case creates && c.Is(i, "mkstream"):
			o.make = true
		case i+1 < len(c.Args) && c.Is(i, "entriesread"):
			if o.entriesRead, ok = c.IntArg(i + 1); !ok {
				return o, false
			}
			if o.entriesRead < unknown {
				c.Error("ERR value for ENTRIESREAD must be positive or -1")
				return o, false
			}
			i++
		default:
			c.WrongSubcommand()
			return o, false
		}
	}
	return o, true
}

const errNoStream = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically."

// positionArg parses a group's last ID, which may be "$" or, for SETID, "-" or "+". It returns false after writing an
// error.
func positionArg(c *command.Call, s *object.Stream, sets bool) (id object.ID, ok bool) {
	switch {
	case c.Is(4, "$"):
		if s != nil {
			id = s.LastID()
		}
		return id, true
	case sets && c.Is(4, "-"):
		return object.ID{}, true
	case sets && c.Is(4, "+"):
		return object.MaxID, true
	}
	return idArg(c, 4)
}

func createGroup(c *command.Call) {
	o, ok := parseGroupOptions(c, true)
	if !ok {
		return
	}
	key, name := c.Args[2], c.Args[3]
	s, ok := open(c, key)
	if !ok {
		return
	}
	if s == nil && !o.make {
		c.Error(errNoStream)
		return
	}
	id, ok := positionArg(c, s, false)
	if !ok {
		return
	}
	if s, ok = edit(c, key); !ok {
		return
	}
	switch g, err := s.MakeGroup(name, id, o.entriesRead); {
	case err != nil:
		c.Fail(err)
	case g == nil:
		c.Error("BUSYGROUP Consumer Group name already exists")
	default:
		c.OK()
		c.Notify(command.ClassStream, "xgroup-create", key)
	}
}

// groupArg opens the existing group that an XGROUP subcommand names. It returns nil after writing an error.
func groupArg(c *command.Call) (*object.Stream, *object.Group) {
	s, g, ok := openGroup(c, c.Args[2], c.Args[3])
	switch {
	case !ok:
	case s == nil:
		c.Error(errNoStream)
	case g == nil:
		c.Error("NOGROUP No such consumer group '" + command.Shown(c.Args[3]) + "' for key name '" + command.Shown(c.Args[2]) + "'")
	}
	return s, g
}

func setGroupID(c *command.Call) {
	o, ok := parseGroupOptions(c, false)
	if !ok {
		return
	}
	s, g := groupArg(c)
	if g == nil {
		return
	}
	id, ok := positionArg(c, s, true)
	if !ok {
		return
	}
	g.LastID, g.EntriesRead = id, o.entriesRead
	if err := g.Save(); err != nil {
		c.Fail(err)
		return
	}
	c.OK()
	c.Notify(command.ClassStream, "xgroup-setid", c.Args[2])
}

func destroyGroup(c *command.Call) {
	s, g, ok := openGroup(c, c.Args[2], c.Args[3])
	switch {
	case !ok:
	case s == nil:
		c.Error(errNoStream)
	case g == nil:
		c.Int(0)
	default:
		g.Destroy()
		c.Int(1)
		c.Notify(command.ClassStream, "xgroup-destroy", c.Args[2])
	}
}

func createConsumer(c *command.Call) {
	_, g := groupArg(c)
	if g == nil {
		return
	}
	if _, ok := g.Consumer(c.Args[4]); ok {
		c.Int(0)
		return
	}
	if _, err := consumerNamed(c, c.Args[2], g, c.Args[4], false); err != nil {
		c.Fail(err)
		return
	}
	c.Int(1)
}

func removeConsumer(c *command.Call) {
	_, g := groupArg(c)
	if g == nil {
		return
	}
	consumer, ok := g.Consumer(c.Args[4])
	if !ok {
		c.Int(0)
		return
	}
	c.Int(int64(g.RemoveConsumer(consumer)))
	c.Notify(command.ClassStream, "xgroup-delconsumer", c.Args[2])
}
