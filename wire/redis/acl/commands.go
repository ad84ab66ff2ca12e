package acl

import (
	"crypto/rand"
	"encoding/hex"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// ShowNames is ACL USERS.
func (x *Users) ShowNames(c *command.Call) {
	list := x.All()
	c.Array(len(list))
	for _, u := range list {
		c.BulkString(u.Name)
	}
}

// ShowLines is ACL LIST.
func (x *Users) ShowLines(c *command.Call) {
	users := x.All()
	c.Array(len(users))
	for _, u := range users {
		c.BulkString("user " + u.Text(x))
	}
}

// ShowCategories is ACL CAT.
func (x *Users) ShowCategories(c *command.Call) {
	if len(c.Args) > 3 {
		c.WrongSubcommand()
		return
	}
	if len(c.Args) == 2 {
		names := command.CategoryNames()
		c.Array(len(names))
		for _, n := range names {
			c.BulkString(n)
		}
		return
	}
	for i, name := range command.CategoryNames() {
		if !c.Is(2, name) {
			continue
		}
		mark, n := c.Mark(), 0
		for _, r := range x.table.Rows() {
			if r.Categories>>i&1 != 0 && !r.HasSubcommands() {
				c.BulkString(r.Name)
				n++
			}
		}
		c.InsertArray(mark, n)
		return
	}
	c.Error("ERR Unknown category '" + c.Word(2) + "'")
}

// Show is ACL GETUSER.
func (x *Users) Show(c *command.Call) {
	u := x.Find(string(c.Args[2]))
	if u == nil {
		c.Null()
		return
	}
	c.Map(6)
	c.BulkString("flags")
	flags := u.Flags()
	if !c.Redis70 && !u.skipCheck {
		flags = append(flags, "sanitize-payload")
	}
	c.Set(len(flags))
	for _, f := range flags {
		c.BulkString(f)
	}
	c.BulkString("passwords")
	c.Array(len(u.Passwords()))
	for _, p := range u.Passwords() {
		c.BulkString(p)
	}
	rules := u.Rules(x)
	showRules(c, rules[0])
	c.BulkString("selectors")
	c.Array(len(rules) - 1)
	for _, r := range rules[1:] {
		c.Map(3)
		showRules(c, r)
	}
}

func showRules(c *command.Call, r Rules) {
	for _, pair := range [][2]string{{"commands", r.Commands}, {"keys", r.Keys}, {"channels", r.Channels}} {
		c.BulkString(pair[0])
		c.BulkString(pair[1])
	}
}

var reasonNames = map[Reason]string{ByCommand: "command", ByKey: "key", ByChannel: "channel", ByAuth: "auth"}

// Show is ACL LOG.
func (l *Log) Show(c *command.Call) {
	n := int64(10)
	if len(c.Args) > 3 {
		c.WrongSubcommand()
		return
	}
	if len(c.Args) == 3 {
		if c.Is(2, "reset") {
			l.Reset()
			c.OK()
			return
		}
		var ok bool
		if n, ok = c.IntArg(2); !ok {
			return
		}
	}
	list := l.Latest(int(max(n, 0)))
	c.Array(len(list))
	for _, e := range list {
		c.Map(10)
		c.BulkString("count")
		c.Int(int64(e.Count))
		for _, pair := range [][2]string{{"reason", reasonNames[e.Reason]}, {"context", e.Context}, {"object", e.Object}, {"username", e.User}} {
			c.BulkString(pair[0])
			c.BulkString(pair[1])
		}
		c.BulkString("age-seconds")
		c.Double(float64(max(0, c.NowMS-e.CreatedMS)) / 1000)
		c.BulkString("client-info")
		c.BulkString(e.Client)
		for _, pair := range []struct {
			name string
			n    int64
		}{{"entry-id", e.ID}, {"timestamp-created", e.CreatedMS}, {"timestamp-last-updated", e.UpdatedMS}} {
			c.BulkString(pair.name)
			c.Int(pair.n)
		}
	}
}

// Try is ACL DRYRUN.
func (x *Users) Try(c *command.Call) {
	u := x.Find(string(c.Args[2]))
	if u == nil {
		c.Error("ERR User '" + c.Word(2) + "' not found")
		return
	}
	args := c.Args[3:]
	row := x.table.Find(args)
	if !command.Names(row, args) {
		c.Error("ERR Command '" + c.Word(3) + "' not found")
		return
	}
	if !row.ArityOK(len(args)) {
		c.Error("ERR wrong number of arguments for '" + row.Name + "' command")
		return
	}
	keys, _ := row.AppendKeys(nil, args)
	why, object := u.Check(row, args, keys)
	who := "User " + u.Name
	if c.Redis70 {
		who = "This user"
	}
	switch why {
	case Allowed:
		c.OK()
	case ByCommand:
		c.BulkString(who + " has no permissions to run the '" + object + "' command")
	case ByKey:
		c.BulkString(who + " has no permissions to access the '" + object + "' key")
	default:
		c.BulkString(who + " has no permissions to access the '" + object + "' channel")
	}
}

// GeneratePassword is ACL GENPASS. It replies with the requested number of random bits, in hexadecimal.
func GeneratePassword(c *command.Call) {
	n := int64(256)
	if len(c.Args) > 3 {
		c.WrongSubcommand()
		return
	}
	if len(c.Args) == 3 {
		var ok bool
		if n, ok = c.IntArg(2); !ok {
			return
		}
		if n <= 0 || n > 4096 {
			c.Error("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096")
			return
		}
	}
	digits := (n + 3) / 4
	b := make([]byte, (digits+1)/2)
	_, _ = rand.Read(b)
	c.BulkString(hex.EncodeToString(b)[:digits])
}
