package command

// Facts are what Redis says of a command, see facts_gen.go and later.go. Clients ask for them
// by COMMAND, and the dispatcher acts by them.
type Facts struct {
	Name              string // "get", and "config|get" of a subcommand
	Arity             int    // words with the name; below 0: at least so many
	Flags             Flags
	Categories        Categories
	First, Last, Step int // of the keys, as clients before Redis 7 want it
	Keys              []KeySpec
	Tips              []string
}

// Flags say what a command does, and when it may be called.
type Flags uint32

// In the order in which COMMAND shows them.
const (
	Write           Flags = 1 << iota // may change a key
	ReadOnly                          // looks at keys
	DenyOOM                           // may need memory, and is refused when there is none
	Admin                             // for operators
	PubSub                            // has to do with channels
	NoScript                          // refused in scripts
	Blocking                          // may wait
	Loading                           // allowed while data is loaded
	Stale                             // allowed on a replica that has lost its master
	SkipMonitor                       // not shown to MONITOR
	SkipSlowLog                       // not kept in the slow log
	Asking                            // of the cluster
	Fast                              // takes a constant time, or nearly
	NoAuth                            // allowed before the client has said who it is
	NoMandatoryKeys                   // may be called without any key
	NoAsyncLoading                    // refused while a replica loads beside its data
	NoMulti                           // refused in a transaction
	MovableKeys                       // First, Last and Step do not tell all keys
	AllowBusy                         // allowed while a script runs for too long
)

var flagNames = [...]string{"write", "readonly", "denyoom", "admin", "pubsub", "noscript", "blocking", "loading", "stale",
	"skip_monitor", "skip_slowlog", "asking", "fast", "no_auth", "no_mandatory_keys", "no_async_loading", "no_multi", "movablekeys", "allow_busy"}

// Names are the flags as COMMAND shows them.
func (f Flags) Names() []string { return namesOf(uint32(f), flagNames[:]) }

// Categories are those of ACLs.
type Categories uint32

// In the order of ACL CAT.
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

// CategoryNames are all categories, as ACL CAT shows them.
func CategoryNames() []string { return categoryNames[:] }

// Names are the categories, as ACL CAT shows them.
func (c Categories) Names() []string { return namesOf(uint32(c), categoryNames[:]) }

func namesOf(bits uint32, names []string) (list []string) {
	for i, name := range names {
		if bits>>i&1 != 0 {
			list = append(list, name)
		}
	}
	return list
}

// KeySpec says where some of a command's keys stand, and what becomes of them.
type KeySpec struct {
	Access  Access
	Begin   Begin
	At      int    // ByIndex: the place of the first; ByKeyword: where to begin to look, below 0 from the end
	Keyword string // ByKeyword: the first key comes after it
	Find    Find
	Last    int // ByRange: the last key, counted from the first; below 0 from the end. ByNumber: where the number stands
	Step    int // from one key to the next
	Limit   int // ByRange, Last -1: 2 means that keys are half of what follows
	First   int // ByNumber: the first key, counted from where Begin led
}

// Begin says how the first key is found.
type Begin uint8

const (
	ByIndex Begin = iota
	ByKeyword
	BeginUnknown
)

// Find says how the others are found.
type Find uint8

const (
	ByRange Find = iota
	ByNumber
	FindUnknown
)

// Access says what a command does with a key.
type Access uint16

// In the order in which COMMAND shows them.
const (
	ReadWrite     Access = 1 << iota // RW
	Reads                            // RO
	Overwrites                       // OW
	Removes                          // RM
	GetsData                         // access: the reply, or another key, has something of its value
	Updates                          // update: the new value has something of the old one
	Inserts                          // insert: data is added, none is changed
	Deletes                          // delete
	NotKey                           // not_key: it is a channel, or the like
	Incomplete                       // incomplete: there may be more keys
	VariableFlags                    // variable_flags: arguments change what is done
)

var accessNames = [...]string{"RW", "RO", "OW", "RM", "access", "update", "insert", "delete", "not_key", "incomplete", "variable_flags"}

// Names are what COMMAND shows.
func (a Access) Names() []string { return namesOf(uint32(a), accessNames[:]) }
