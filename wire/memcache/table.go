package memcache

import (
	"encoding/binary"
	"strings"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// flag is a property of a command.
type flag uint16

const (
	lines   flag = 1 << iota // takes the raw line: any number of keys, no tokens
	admin                    // the new dialect matches it last, allows leading spaces and honors noreply
	old                      // only in the old dialect
	debug                    // only with relaxed_privileges
	data                     // a data block follows
	later                    // only partly implemented
	hot                      // found by its first four bytes, see shortcuts
	changes                  // a write, which waits while the log is full; see worker.Loop.Full
	own                      // together with `admin`: skip the Env.MayControlNode check, because the command is local or does the check itself
)

// row is a command.
type row struct {
	name    string
	run     func(w *worker, s *session) wire.Next
	oldMin  int8 // the old dialect's minimum number of tokens, including the command
	oldMax  int8 // the old dialect's maximum (0: none); outside these bounds the reply is ERROR
	newMin  int8 // the new dialect's minimum; below it, "CLIENT_ERROR bad command line format"
	flags   flag
	summary string // for the support table
}

// table has a row for each command: its name, handler, token counts for the two dialects, and flags. The counts are
// those that memcached checks before anything else; a handler may check further.
var table = [...]row{
	{"get", getPlain, 2, 0, 2, lines | hot, "return values"},
	{"gets", getCAS, 2, 0, 2, lines, "return values and CAS tokens"},
	{"gat", getTouch, 2, 0, 3, lines | changes, "return values and set their expiry"},
	{"gats", getTouchCAS, 2, 0, 3, lines | changes, "return values and CAS tokens, and set their expiry"},
	{"bget", getAncient, 2, 0, 0, lines | old, "an old name of get (1.6.18 only)"},
	{"set", storeSet, 5, 6, 5, data | hot | changes, "store a value"},
	{"add", storeAdd, 5, 6, 5, data | changes, "store a value only if the key does not exist"},
	{"replace", storeReplace, 5, 6, 5, data | changes, "store a value only if the key exists"},
	{"append", storeAppend, 5, 6, 5, data | changes, "add to the end of a value"},
	{"prepend", storePrepend, 5, 6, 5, data | changes, "add to the front of a value"},
	{"cas", storeCAS, 6, 7, 5, data | changes, "store if the CAS token still matches"},
	{"delete", deleteKey, 2, 4, 2, changes, "remove a key"},
	{"incr", increment, 3, 4, 3, changes, "add to a number, modulo 2^64"},
	{"decr", decrement, 3, 4, 3, changes, "subtract from a number, down to 0"},
	{"touch", touch, 3, 4, 3, changes, "set a key's expiry"},
	{"mg", metaGet, 2, 0, 2, hot, "meta get, flags b c C f h k l O q s t u v E N R T"},
	{"ms", metaSet, 2, 0, 3, data | hot | changes, "meta set, flags b c C E F I k O q s T M N"},
	{"md", metaDelete, 2, 0, 2, changes, "meta delete, flags b C E I k O q T x"},
	{"ma", metaArithmetic, 2, 0, 2, changes, "meta arithmetic, flags b C E N J D T M O q t c v k"},
	{"me", metaDebug, 0, 0, 2, 0, "return an item's metadata"},
	{"mn", metaNoop, 0, 0, 0, 0, "reply MN"},
	{"version", version, 0, 0, 0, 0, "return the emulated memcached version"},
	{"quit", quit, 0, 0, 0, 0, "close the connection"},
	{"stats", stats, 0, 0, 0, 0, "statistics: general, items, slabs, sizes, cachedump, conns, settings, detail, reset"},
	{"watch", watch, 0, 0, 0, 0, "stream events: fetchers, mutations, evictions, connevents, deletions; other kinds produce no lines"},
	{"flush_all", flushAll, 1, 3, 0, admin | own | changes, "remove all items, now or after a delay"},
	{"verbosity", verbosity, 2, 3, 0, admin, "set the log level"},
	{"shutdown", shutdown, 0, 0, 0, admin, "stop the server (with -A)"},
	{"cache_memlimit", cacheMemlimit, 2, 3, 0, admin | own, "change the memory limit"},
	{"lru", lru, 2, 0, 0, admin, "eviction settings: temp_ttl works, the others are only stored"},
	{"lru_crawler", lruCrawler, 0, 0, 0, admin | own, "reclaim expired items; list all keys with metadump or mgdump"},
	{"slabs", slabs, 0, 0, 0, admin | own, "accepted without effect: memory is rebalanced automatically"},
	{"extstore", extstore, 2, 0, 0, admin, "change the settings of flash storage and its compaction"},
	{"refresh_certs", refreshCerts, 0, 0, 0, admin | own, "reload the TLS certificates"},
	{"config", config, 0, 0, 0, admin | own, "config get cluster: auto-discovery of nodes"},
	{"debugtime", debugtime, 1, 0, 0, admin | debug, "move the clock (with -o relaxed_privileges)"},
	{"misbehave", misbehave, 0, 0, 0, admin | debug, "attempt system calls that a sandbox forbids (with -o relaxed_privileges)"},
}

// The table `names` maps a command name to its row, by a perfect hash of the name's length, its first two bytes and its
// last byte.
// It is built once and never changes.
var names = newNameIndex()

type nameIndex struct {
	multiplier uint32
	rows       [256]*row
}

const nameIndexTries = 1 << 16

func newNameIndex() *nameIndex {
	for m := uint32(1); m < nameIndexTries; m++ {
		x := &nameIndex{multiplier: m*2654435761 | 1}
		if x.fill() {
			return x
		}
	}
	panic("BUG: no multiplier gives a perfect hash of the command names")
}

func (x *nameIndex) fill() bool {
	for i := range table {
		at := &x.rows[x.slot([]byte(table[i].name))]
		if *at != nil {
			return false
		}
		*at = &table[i]
	}
	return true
}

func (x *nameIndex) slot(name []byte) uint8 {
	h := uint32(name[0]) | uint32(name[1])<<8 | uint32(name[len(name)-1])<<16 | uint32(len(name))<<24
	return uint8(h * x.multiplier >> 24)
}

// lookup returns the row of a command, or nil if there is none.
func lookup(name []byte) *row {
	if len(name) < 2 {
		return nil
	}
	r := names.rows[names.slot(name)]
	if r == nil || r.name != string(name) {
		return nil
	}
	return r
}

// shortcuts matches the hot commands by their name and the following space, three or four bytes in all.
var shortcuts = newShortcuts()

type shortcut struct {
	prefix, mask uint32
	row          *row
}

func newShortcuts() (list []shortcut) {
	for i := range table {
		if table[i].flags&hot == 0 {
			continue
		}
		var b [4]byte
		n := copy(b[:], table[i].name+" ")
		list = append(list, shortcut{binary.LittleEndian.Uint32(b[:]), 1<<(8*n) - 1, &table[i]})
	}
	return list
}

// The method `named` finds the command whose name is the part of the line before the first space.
func (w *worker) named(line []byte) *row {
	if len(line) >= 4 {
		v := binary.LittleEndian.Uint32(line)
		for i := range shortcuts {
			if c := &shortcuts[i]; v&c.mask == c.prefix {
				return c.row
			}
		}
	}
	return w.known(ascii.Word(line))
}

// The method `known` is like lookup, but omits the commands that the dialect or the configuration disables.
func (w *worker) known(name []byte) *row {
	r := lookup(name)
	if r == nil || r.flags&(old|debug) == 0 {
		return r
	}
	if r.flags&old != 0 && w.dialect != ascii.Old || r.flags&debug != 0 && !w.server.config.RelaxedPrivileges {
		return nil
	}
	return r
}

// SupportTable is the table of commands in docs/commands.md, in Markdown.
func SupportTable() string {
	var b strings.Builder
	b.WriteString("| command | what it does | binary protocol | support |\n|---|---|---|---|\n")
	for i := range table {
		support := "full"
		if table[i].flags&later != 0 {
			support = "partly"
		}
		b.WriteString("| `" + table[i].name + "` | " + table[i].summary + " | " + binaryNames(table[i].name) + " | " + support + " |\n")
	}
	for i := range packetTable {
		if row := &packetTable[i]; row.text == "" {
			b.WriteString("| | " + row.summary + " | " + row.names() + " | full |\n")
		}
	}
	return b.String()
}
