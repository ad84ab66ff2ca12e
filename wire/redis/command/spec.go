package command

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A Spec defines one command: its name in Redis and its handler. The rest of its description is in Facts.
type Spec struct {
	Name string // lowercase; "config|get" is a subcommand
	Run  func(*Call)

	*Facts
	ID int // the index in the table, for statistics

	// The dispatcher checks the following properties for each command that runs. In their comments, "it" is the
	// command.
	Everything        bool // it may use keys that it does not name, and all keys are then locked; see NeedsAllKeys
	Walks             bool // it visits all keys in turn, so no script may hold key locks meanwhile
	Subscribes        bool // it changes subscriptions
	CountsSubscribers bool // its reply depends on the subscriptions of other clients
	Pops              bool // it removes elements, which then exist only in its reply
	Scripts           bool // it is a variant of EVAL or FCALL, whose keys are not known in advance
	ReadsFirst        bool // it writes, but its source keys count as hits or misses, as in a read
	Short             bool // its only key is Args[1], it never blocks, and the dispatcher only has to lock that key
	IgnoresValues     bool // it needs no value of its keys, so a value on flash stays there
	ConstantTime      bool // its duration hardly depends on the value

	subcommands map[string]*Spec // nil unless the command has subcommands
	keys        func(*Spec, []KeyRef, [][]byte) ([]KeyRef, bool)
	single      bool   // its only key is always Args[1]
	only        KeyRef // the single key, if the field `single` is set
}

// Subcommands returns the command's subcommands, sorted by name.
func (r *Spec) Subcommands() []*Spec {
	return slices.SortedFunc(maps.Values(r.subcommands), func(a, b *Spec) int { return strings.Compare(a.Name, b.Name) })
}

// A Table looks up commands by the names that clients send.
type Table struct {
	rows    []*Spec // by ID
	slots   [tableSlots]*Spec
	renamed map[string]*Spec // lowercase names that rename-command has changed; a nil value disables the name
}

// tableSlots keeps the hash table sparse for about 240 names, in 16 KB.
const (
	tableBits  = 11
	tableSlots = 1 << tableBits
)

// NewTable builds a table from the families' commands. It panics if a command is defined twice or is unknown to Redis.
func NewTable(families ...[]Spec) *Table {
	t := &Table{}
	said := map[string]*Facts{}
	for i := range allFacts {
		said[allFacts[i].Name] = &allFacts[i]
	}
	have := map[string]*Spec{}
	for _, family := range families {
		for i := range family {
			r := &Spec{}
			*r = family[i]
			if r.Facts = said[r.Name]; r.Facts == nil || have[r.Name] != nil {
				panic(fmt.Sprintf("BUG: command %q is defined twice or is not a Redis command", r.Name))
			}
			t.add(r, have)
		}
	}
	for i := range allFacts {
		if f := &allFacts[i]; have[f.Name] == nil { // COMMAND and ACLs also know the unimplemented commands
			t.add(&Spec{Name: f.Name, Facts: f}, have)
		}
	}
	for _, r := range t.rows {
		container, sub, ok := strings.Cut(r.Name, "|")
		if !ok {
			continue
		}
		parent := have[container]
		if parent.subcommands == nil {
			parent.subcommands = map[string]*Spec{}
		}
		parent.subcommands[sub] = r
	}
	return t
}

var walks = []string{"keys", "scan", "randomkey", "dbsize", "info", "memory|stats"}

var everything = []string{"keys", "scan", "randomkey", "dbsize", "flushall", "flushdb", "swapdb", "sort", "sort_ro", "debug"}

var pops = []string{"lpop", "rpop", "lmpop", "blpop", "brpop", "blmpop", "spop", "zpopmin", "zpopmax", "zmpop", "bzpopmin", "bzpopmax", "bzmpop"}

var readsFirst = []string{
	"getex", "getdel", "getset", "copy", "bitop", "pfmerge", "sort", "sinterstore", "sunionstore", "sdiffstore",
	"zinterstore", "zunionstore", "zdiffstore", "zrangestore", "georadius", "georadiusbymember", "geosearchstore",
}

func (t *Table) add(r *Spec, have map[string]*Spec) {
	r.ID = len(t.rows)
	r.Everything, r.Walks = slices.Contains(everything, r.Name), slices.Contains(walks, r.Name)
	r.Scripts = r.Categories&CatScripting != 0 && r.Flags&MovableKeys != 0
	r.Subscribes = strings.HasSuffix(r.Name, "subscribe")
	r.Pops = slices.Contains(pops, r.Name)
	r.CountsSubscribers = strings.HasSuffix(r.Name, "publish") || strings.HasPrefix(r.Name, "pubsub|")
	r.ReadsFirst = slices.Contains(readsFirst, r.Name)
	r.keys = keysOf[r.Name]
	r.single = r.keys == nil && r.Flags&MovableKeys == 0 && len(r.Keys) == 1 && r.First == 1 && r.Last == 1
	if r.single {
		r.only = KeyRef{1, r.Keys[0].Access}
	}
	r.Short = r.Run != nil && (r.single && r.only.Access&NotKey == 0 || r.Name == "set") && r.Flags&Blocking == 0 && !r.ReadsFirst && !r.Everything
	r.ConstantTime = r.Flags&Fast != 0 || r.Name == "set" || r.Name == "setex" || r.Name == "psetex"
	t.rows = append(t.rows, r)
	have[r.Name] = r
	if strings.Contains(r.Name, "|") {
		return
	}
	i := slotOf([]byte(r.Name))
	for t.slots[i] != nil {
		i = (i + 1) % tableSlots
	}
	t.slots[i] = r
}

// slotOf returns a case-insensitive hash of a name.
func slotOf(name []byte) int {
	const small, odd = 0x2020202020202020, 0x9e3779b97f4a7c15
	h, n := uint64(0), len(name)
	switch le := binary.LittleEndian; {
	case n >= 8:
		h = le.Uint64(name) | small ^ (le.Uint64(name[n-8:])|small)<<8
	case n >= 4:
		h = uint64(le.Uint32(name)) | uint64(le.Uint32(name[n-4:]))<<32 | small
	case n > 0:
		h = uint64(name[0]) | uint64(name[n/2])<<8 | uint64(name[n-1])<<16 | small
	}
	return int(h * odd >> (64 - tableBits))
}

// Rows returns all commands, indexed by ID.
func (t *Table) Rows() []*Spec { return t.rows }

// Find returns the Spec of a request, or nil if the command is unknown. For a command with subcommands, it returns the
// subcommand's Spec, or the parent's if the subcommand is unknown. The field Run is nil in such a parent, and in a
// Redis command that has no handler in this Table.
func (t *Table) Find(args [][]byte) *Spec {
	r := t.Named(args[0])
	if t.renamed != nil {
		if other, ok := t.renamed[strings.ToLower(string(args[0]))]; ok {
			r = other
		}
	}
	if r == nil || r.subcommands == nil { // the usual case needs no call
		return r
	}
	return subcommandOf(r, args)
}

// FindOriginal is like Find, but ignores rename-command.
func (t *Table) FindOriginal(args [][]byte) *Spec { return subcommandOf(t.Named(args[0]), args) }

// subcommandOf returns the subcommand of r that a request names, or else r, which may be nil.
func subcommandOf(r *Spec, args [][]byte) *Spec {
	if r != nil && r.subcommands != nil && len(args) > 1 {
		if sub := r.Subcommand(args[1]); sub != nil {
			return sub
		}
	}
	return r
}

// Rename changes the name by which clients call a command; "" disables the command. ACLs and statistics keep the
// original name.
func (t *Table) Rename(from, to string) error {
	from, to = strings.ToLower(from), strings.ToLower(to)
	r := t.Find([][]byte{[]byte(from)})
	if r == nil {
		return resp.ErrorText("No such command in rename-command")
	}
	if t.renamed == nil {
		t.renamed = map[string]*Spec{}
	}
	t.renamed[from] = nil
	if to == "" {
		return nil
	}
	if t.Find([][]byte{[]byte(to)}) != nil {
		return resp.ErrorText("Target command name already exists")
	}
	t.renamed[to] = r
	return nil
}

// CurrentName returns the name by which clients call a top-level command, given its original name. It returns "" if the
// command is disabled.
func (t *Table) CurrentName(original string) string {
	if len(t.renamed) == 0 {
		return original
	}
	if _, changed := t.renamed[strings.ToLower(original)]; !changed {
		return original
	}
	row := t.Named([]byte(original))
	for name, r := range t.renamed {
		if r == row {
			return name
		}
	}
	return ""
}

// Named looks up a top-level command by its original name.
func (t *Table) Named(name []byte) *Spec {
	for i := slotOf(name); t.slots[i] != nil; i = (i + 1) % tableSlots {
		if len(name) == len(t.slots[i].Name) && Equal(name, t.slots[i].Name) {
			return t.slots[i]
		}
	}
	return nil
}

// Subcommand returns the named subcommand, or nil.
func (r *Spec) Subcommand(name []byte) *Spec {
	var b [32]byte
	if len(name) > len(b) {
		return nil
	}
	for i, c := range name {
		b[i] = lower(c)
	}
	return r.subcommands[string(b[:len(name)])]
}

// Names reports whether r, the result of Find, is the command that the request names. It is false if r is only the
// parent of an unknown subcommand.
func Names(r *Spec, args [][]byte) bool { return r != nil && (r.subcommands == nil || len(args) == 1) }

// HasSubcommands reports whether the command's first argument names a subcommand.
func (r *Spec) HasSubcommands() bool { return r.subcommands != nil }

// ArityOK reports whether the command accepts this number of arguments, including its name.
func (r *Spec) ArityOK(words int) bool { return words == r.Arity || r.Arity < 0 && words >= -r.Arity }

func lower(b byte) byte {
	if b-'A' < 26 {
		return b | 0x20
	}
	return b
}

// beforeNUL truncates `word` to n bytes if a NUL follows them.
func beforeNUL(word []byte, n int) []byte {
	if len(word) > n && word[n] == 0 {
		return word[:n]
	}
	return word
}

// Equal reports whether `word` equals `name` in any letter case. `name` must be lowercase. As in C, a NUL ends the
// word.
func Equal(word []byte, name string) bool {
	if word = beforeNUL(word, len(name)); len(word) != len(name) {
		return false
	}
	for i, b := range word {
		if lower(b) != name[i] {
			return false
		}
	}
	return true
}
