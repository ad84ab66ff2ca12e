package command

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// This file has a Table's replies to COMMAND, to HELP, and to unknown commands.

// byName returns the top-level commands, sorted by name.
func (t *Table) byName() (list []*Spec) {
	for _, r := range t.Rows() {
		if !strings.Contains(r.Name, "|") {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b *Spec) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// ShowAll is COMMAND.
func (t *Table) ShowAll(c *Call) {
	if len(c.Args) > 1 {
		c.Error(Unknown(c.Row, c.Args))
		return
	}
	list := t.byName()
	c.Array(len(list))
	for _, r := range list {
		WriteInfo(&c.Writer, r)
	}
}

// ShowInfo is COMMAND INFO.
func (t *Table) ShowInfo(c *Call) {
	if len(c.Args) == 2 {
		list := t.byName()
		c.Array(len(list))
		for _, r := range list {
			WriteInfo(&c.Writer, r)
		}
		return
	}
	c.Array(len(c.Args) - 2)
	for _, name := range c.Args[2:] {
		if r := t.Row(string(name)); r != nil {
			WriteInfo(&c.Writer, r)
		} else {
			c.Null()
		}
	}
}

// ShowCount is COMMAND COUNT.
func (t *Table) ShowCount(c *Call) { c.Int(int64(len(t.byName()))) }

// ShowDocs is COMMAND DOCS.
func (t *Table) ShowDocs(c *Call) {
	var names []string
	for _, a := range c.Args[2:] {
		names = append(names, strings.ToLower(string(a)))
	}
	WriteDocs(&c.Writer, names)
}

// ShowList is COMMAND LIST.
func (t *Table) ShowList(c *Call) {
	keep := func(*Spec) bool { return true }
	switch {
	case len(c.Args) == 2:
	case len(c.Args) == 5 && c.Is(2, "filterby") && c.Is(3, "aclcat"):
		i := slices.IndexFunc(CategoryNames(), func(n string) bool { return c.Is(4, n) })
		keep = func(r *Spec) bool { return i >= 0 && r.Categories>>i&1 != 0 }
	case len(c.Args) == 5 && c.Is(2, "filterby") && c.Is(3, "pattern"):
		keep = func(r *Spec) bool { return Match(string(c.Args[4]), r.Name, true) }
	case len(c.Args) == 5 && c.Is(2, "filterby") && c.Is(3, "module"):
		keep = func(*Spec) bool { return false }
	default:
		c.Syntax()
		return
	}
	mark, n := c.Mark(), 0
	for _, r := range t.Rows() {
		if keep(r) {
			c.BulkString(r.Name)
			n++
		}
	}
	c.InsertArray(mark, n)
}

// ShowKeys is COMMAND GETKEYS.
func (t *Table) ShowKeys(c *Call) { t.showKeys(c, false) }

// ShowKeysAndFlags is COMMAND GETKEYSANDFLAGS.
func (t *Table) ShowKeysAndFlags(c *Call) { t.showKeys(c, true) }

func (t *Table) showKeys(c *Call, flags bool) {
	args := c.Args[2:]
	r := t.Find(args)
	switch {
	case len(args) == 1 && c.Redis70:
		c.WrongNumber()
		return
	case !Names(r, args):
		c.Error("ERR Invalid command specified")
		return
	case len(r.Keys) == 0:
		c.Error("ERR The command has no key arguments")
		return
	case !r.ArityOK(len(args)):
		c.Error("ERR Invalid number of arguments specified for command")
		return
	}
	keys, ok := r.AppendKeys(nil, args)
	ok = ok && len(keys) > 0 || r.Flags&NoMandatoryKeys != 0
	keys = slices.DeleteFunc(keys, func(k KeyRef) bool { return k.Access&NotKey != 0 })
	switch {
	case !ok:
		c.Error("ERR Invalid arguments specified for command")
		return
	case len(keys) == 0 && r.Flags&NoMandatoryKeys == 0:
		c.Error("ERR The command has no key arguments")
		return
	}
	c.Array(len(keys))
	for _, k := range keys {
		if !flags {
			c.Bulk(args[k.Arg])
			continue
		}
		c.Array(2)
		c.Bulk(args[k.Arg])
		names := k.Access.Names()
		c.Set(len(names))
		for _, n := range names {
			c.Simple(n)
		}
	}
}

// Help lists a command's subcommands, with their summaries.
func (t *Table) Help(c *Call) {
	container, _, _ := strings.Cut(c.Row.Name, "|")
	lines := []string{strings.ToUpper(container) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"}
	for _, r := range t.Named([]byte(container)).Subcommands() {
		_, name, _ := strings.Cut(r.Name, "|")
		lines = append(lines, strings.ToUpper(name), "    "+proseByName()[r.Name].summary+".")
	}
	c.Array(len(lines))
	for _, l := range lines {
		c.Simple(l)
	}
}

// Row looks up a command by its full name, such as "config|get".
func (t *Table) Row(name string) *Spec {
	container, sub, ok := strings.Cut(name, "|")
	r := t.Named([]byte(container))
	if r != nil && ok {
		return r.Subcommand([]byte(sub))
	}
	return r
}

// wordMax limits how much of a client's arguments an error repeats.
const wordMax = 128

func short(b []byte) string { return shorter(b, wordMax) }

// The function `shorter` truncates b to the given number of bytes. Like a C string, the result ends at the first NUL.
func shorter(b []byte, most int) string {
	return string(resp.CText(b[:min(len(b), most)]))
}

// Unknown returns the error for an unknown command or subcommand.
func Unknown(row *Spec, args [][]byte) string {
	if row != nil && row.HasSubcommands() && len(args) > 1 {
		return "ERR unknown subcommand '" + short(args[1]) + "'. Try " + strings.ToUpper(row.Name) + " HELP."
	}
	if row != nil && row.HasSubcommands() {
		return "ERR wrong number of arguments for '" + row.Name + "' command"
	}
	text := "ERR unknown command '" + short(args[0]) + "', with args beginning with: "
	for room, i := wordMax, 1; i < len(args) && room > 0; i++ {
		word := shorter(args[i], room)
		text += "'" + word + "' "
		room -= len(word) + 3
	}
	return text
}
