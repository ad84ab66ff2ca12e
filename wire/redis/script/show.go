package script

import "github.com/pandabeardb/panda/wire/redis/command"

// Show writes a library's entry in FUNCTION LIST. If `text` is set, the entry includes the source.
func (x *Library) Show(c *command.Call, text bool) {
	if text {
		c.Map(4)
	} else {
		c.Map(3)
	}
	c.BulkString("library_name")
	c.BulkString(x.Name)
	c.BulkString("engine")
	c.BulkString("LUA")
	c.BulkString("functions")
	c.Array(len(x.Functions))
	for _, f := range x.Functions {
		f.show(c)
	}
	if text {
		c.BulkString("library_code")
		c.BulkString(x.Text)
	}
}

func (f *Function) show(c *command.Call) {
	c.Map(3)
	c.BulkString("name")
	c.BulkString(f.Name)
	c.BulkString("description")
	if f.Described {
		c.BulkString(f.Description)
	} else {
		c.Null()
	}
	c.BulkString("flags")
	names := f.Flags.Names()
	c.Set(len(names))
	for _, name := range names {
		c.Simple(name)
	}
}
