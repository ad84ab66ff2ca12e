package memcache

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

// packetRow is a command of the binary protocol, with all its variants.
type packetRow struct {
	base    binary.Opcode
	run     func(w *worker, s *session, c *binary.Command) wire.Next
	preAuth bool   // allowed before authentication
	text    string // the equivalent text command, if any
	summary string // a description, if there is no text command
}

// packetTable has a row for each command. The codec defines the shape of each opcode's requests, and the text
// protocol's table describes the commands.
var packetTable = [...]packetRow{
	{binary.Get, packetGet, false, "get", ""},
	{binary.GAT, packetGAT, false, "gat", ""},
	{binary.Touch, packetTouch, false, "touch", ""},
	{binary.Set, packetSet, false, "set", ""},
	{binary.Add, packetAdd, false, "add", ""},
	{binary.Replace, packetReplace, false, "replace", ""},
	{binary.Append, packetAppend, false, "append", ""},
	{binary.Prepend, packetPrepend, false, "prepend", ""},
	{binary.Delete, packetDelete, false, "delete", ""},
	{binary.Increment, packetIncrement, false, "incr", ""},
	{binary.Decrement, packetDecrement, false, "decr", ""},
	{binary.Stat, packetStat, false, "stats", ""},
	{binary.Flush, packetFlush, false, "flush_all", ""},
	{binary.Noop, packetNoop, false, "mn", ""},
	{binary.Version, packetVersion, true, "version", ""},
	{binary.Quit, packetQuit, false, "quit", ""},
	{binary.GetConfig, packetConfig, false, "config", ""},
	{binary.SASLList, packetMechanisms, true, "", "list the SASL mechanisms (with -S)"},
	{binary.SASLAuth, packetAuthenticate, true, "", "begin authentication (with -S)"},
	{binary.SASLStep, packetAuthenticate, true, "", "continue authentication (with -S)"},
}

// packets indexes the rows of packetTable by opcode.
var packets = newPackets()

type packetEntry struct {
	run     func(w *worker, s *session, c *binary.Command) wire.Next
	command *binary.Command
	preAuth bool
	flags   flag // of the text command
}

func newPackets() (entries [256]packetEntry) {
	for i := range packetTable {
		row := &packetTable[i]
		flags := flag(0)
		if text := lookup([]byte(row.text)); text != nil {
			flags = text.flags
		}
		for _, o := range row.variants() {
			entries[o] = packetEntry{row.run, o.Command(), row.preAuth, flags}
		}
	}
	return entries
}

// variants returns the opcodes of a row, in ascending order.
func (r *packetRow) variants() (list []binary.Opcode) {
	for o := range 256 {
		if c := binary.Opcode(o).Command(); c.Name != "" && c.Base == r.base {
			list = append(list, binary.Opcode(o))
		}
	}
	return list
}

// names formats a row's opcodes for the support table.
func (r *packetRow) names() string {
	var names []string
	for _, o := range r.variants() {
		names = append(names, fmt.Sprintf("%s `%02x`", o.Command().Name, uint8(o)))
	}
	return strings.Join(names, ", ")
}

// binaryNames formats the opcodes that correspond to a text command.
func binaryNames(text string) string {
	for i := range packetTable {
		if packetTable[i].text == text {
			return packetTable[i].names()
		}
	}
	return ""
}
