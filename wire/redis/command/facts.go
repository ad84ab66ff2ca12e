package command

// Facts is Redis's description of a command; see facts_gen.go and later.go. COMMAND returns it to clients, and the
// dispatcher relies on it.
type Facts struct {
	Name              string // "get", or "config|get" for a subcommand
	Arity             int    // the number of arguments, including the name; -n means at least n
	Flags             Flags
	Categories        Categories
	First, Last, Step int // the key positions, for clients older than Redis 7
	Keys              []KeySpec
	Tips              []string
}

// Flags say what a command does, and when it may be called.
type Flags uint32

// The flags, in the order in which COMMAND shows them.
const (
	Write           Flags = 1 << iota // may change a key
	ReadOnly                          // only reads keys
	DenyOOM                           // may need memory, and is refused when there is none
	Admin                             // for operators
	PubSub                            // a Pub/Sub command
	NoScript                          // refused in scripts
	Blocking                          // may block
	Loading                           // allowed while the server is loading data
	Stale                             // allowed on a replica that has lost its master
	SkipMonitor                       // not shown to MONITOR
	SkipSlowLog                       // not kept in the slow log
	Asking                            // implies ASKING in a cluster
	Fast                              // takes constant or nearly constant time
	NoAuth                            // allowed before authentication
	NoMandatoryKeys                   // may be called without any key
	NoAsyncLoading                    // refused while a replica loads a dump asynchronously
	NoMulti                           // refused in a transaction
	MovableKeys                       // First, Last and Step do not cover all keys
	AllowBusy                         // allowed while a script runs for too long
)

var flagNames = [...]string{"write", "readonly", "denyoom", "admin", "pubsub", "noscript", "blocking", "loading", "stale",
	"skip_monitor", "skip_slowlog", "asking", "fast", "no_auth", "no_mandatory_keys", "no_async_loading", "no_multi", "movablekeys", "allow_busy"}

// Names returns the flags as COMMAND shows them.
func (f Flags) Names() []string { return namesOf(uint32(f), flagNames[:]) }

// Categories is a set of ACL categories.
type Categories uint32

// The categories, in the order of ACL CAT.
const (
	CatKeyspace Categories = 1 << iota
	CatRead
	CatWrite
	CatSet
	CatSortedSet
	CatList
	CatHash
	CatString
	CatBitmap
	CatHyperLogLog
	CatGeo
	CatStream
	CatPubSub
	CatAdmin
	CatFast
	CatSlow
	CatBlocking
	CatDangerous
	CatConnection
	CatTransaction
	CatScripting
)

var categoryNames = [...]string{"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog",
	"geo", "stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting"}

// CategoryNames returns the names of all categories, as ACL CAT shows them.
func CategoryNames() []string { return categoryNames[:] }

// Names returns the names of the categories in c.
func (c Categories) Names() []string { return namesOf(uint32(c), categoryNames[:]) }

func namesOf(bits uint32, names []string) (list []string) {
	for i, name := range names {
		if bits>>i&1 != 0 {
			list = append(list, name)
		}
	}
	return list
}

// A KeySpec describes the positions of some of a command's keys, and how the command accesses them.
type KeySpec struct {
	Access  Access
	Begin   Begin
	At      int    // ByIndex: the position of the first key. ByKeyword: where the search starts, from the end if negative
	Keyword string // ByKeyword: the first key comes after it
	Find    Find
	Last    int // ByRange: the last key, relative to the first, or to the end if negative. ByNumber: the position of the key count
	Step    int // the distance between keys
	Limit   int // ByRange with Last -1: 2 means that half of the remaining arguments are keys
	First   int // ByNumber: the first key, relative to the position that Begin found
}

// Begin says how the first key is found.
type Begin uint8

const (
	ByIndex Begin = iota
	ByKeyword
	BeginUnknown
)

// Find says how the remaining keys are found.
type Find uint8

const (
	ByRange Find = iota
	ByNumber
	FindUnknown
)

// Access says what a command does with a key.
type Access uint16

// The access flags, in the order in which COMMAND shows them.
const (
	ReadWrite     Access = 1 << iota // RW
	Reads                            // RO
	Overwrites                       // OW
	Removes                          // RM
	GetsData                         // access: data from the value is returned or copied to another key
	Updates                          // update: the new value may depend on the old one
	Inserts                          // insert: data is added, none is changed
	Deletes                          // delete
	NotKey                           // not_key: the argument is not a key; it may be a channel
	Incomplete                       // incomplete: there may be more keys
	VariableFlags                    // variable_flags: the access depends on the arguments
)

var accessNames = [...]string{"RW", "RO", "OW", "RM", "access", "update", "insert", "delete", "not_key", "incomplete", "variable_flags"}

// Names returns the access flags as COMMAND shows them.
func (a Access) Names() []string { return namesOf(uint32(a), accessNames[:]) }
