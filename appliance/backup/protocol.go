package backup

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/slab"
)

// protocolVersion changes when a Service and a client of different versions could misunderstand each other.
const protocolVersion = 1

// The operations. Each connection carries one operation:
//
//	describe   request → description
//	backup     request → scans and changes, report{Scanned}, changes
//	           request{cut} → report{Frozen}, changes, report{Cut}, data, report{Done}
//	restore    request → items …, request{cut} → report{Done}
//	keylog     request → scans and groups, report{Keys}, and then without end groups and report{Keys} or report{Through}
//	           request{cut} → groups, report{Through}, report{Done}
//	binlog     request → report{File}, data, …, report{Log} or report{Gap}; and the same for each further request
const (
	opDescribe = "describe"
	opBackup   = "backup"
	opRestore  = "restore"
	opKeyLog   = "keylog"
	opBinlog   = "binlog"
	opCut      = "cut"
)

type request struct {
	Version   int          `json:"version"`
	Op        string       `json:"op"`
	Node      route.NodeID `json:"node,omitempty"`  // the member to relay to; 0: this node
	Slots     []uint16     `json:"slots,omitempty"` // the slots whose keys are read or written
	Tables    bool         `json:"tables,omitempty"`
	Sharded   bool         `json:"sharded,omitempty"`   // the client knows that a cluster's tables have several shards
	Shard     int          `json:"shard,omitempty"`     // the shard whose tables are requested
	Functions [][]byte     `json:"functions,omitempty"` // Redis's libraries, to restore

	// WantsEmpty means that a restore fails if the slots have keys when it is that restore's turn.
	WantsEmpty bool `json:"wants_empty,omitempty"`

	// AllowStale means that the client accepts, and records, mysqld.SnapshotState.Stale.
	AllowStale bool `json:"allow_stale,omitempty"`

	// Since is the time at which the archive of the keys ends. If it is set, the node sends its snapshot and log
	// instead of a scan.
	Since time.Time `json:"since,omitzero"`

	Cursor   mysqld.LogCursor `json:"cursor,omitzero"`    // where to start reading the binary log
	Settings string           `json:"settings,omitempty"` // sql.ReplaySettings.Digest of the backup from which the log continues
}

// A description is a node's reply to the describe operation.
type description struct {
	Release    string         `json:"release"`
	Node       route.NodeID   `json:"node"`
	Owners     []route.NodeID `json:"owners"` // indexed by slot; nil if the node has no keyspace
	Items      int64          `json:"items"`
	Bytes      int64          `json:"bytes"` // the size of the items, including replicas
	LimitBytes int64          `json:"limit_bytes"`
	Empty      bool           `json:"empty"`     // the node has no keys and no functions
	Databases  int            `json:"databases"` // how many databases Redis clients can select; 0: Redis is not served
	DataDir    string         `json:"data_dir"`  // "": MySQL is not served
	UserTables bool           `json:"user_tables"`
	Logins     []string       `json:"logins"` // as in Keys

	NoRestore string `json:"no_restore,omitempty"` // the reason why no keys may be restored into the node

	// The following are set if the node serves a cluster's tables.
	Layout     *topology.Layout `json:"layout,omitempty"`
	Shards     []ShardSource    `json:"shards,omitempty"`
	LayoutPath string           `json:"layout_path,omitempty"`
	Unsure     string           `json:"unsure,omitempty"` // the reason why the list of shards may be incomplete
	// Outside means that the node's cluster has tables, but the node does not serve them.
	Outside bool `json:"outside,omitempty"`
	// Refuses means that the node runs MySQL but serves no tables, for example because it has left its cluster.
	Refuses bool `json:"refuses,omitempty"`
}

// slotsByOwner returns the owners in ascending order, and the slots of each.
func (d *description) slotsByOwner() (owners []route.NodeID, slots map[route.NodeID][]uint16) {
	slots = map[route.NodeID][]uint16{}
	for slot, id := range d.Owners {
		if slots[id] == nil {
			owners = append(owners, id)
		}
		slots[id] = append(slots[id], uint16(slot))
	}
	slices.Sort(owners)
	return owners, slots
}

// A report is a node's message during an operation.
type report struct {
	Note    string `json:"note,omitempty"`
	Scanned bool   `json:"scanned,omitempty"`
	Frozen  bool   `json:"frozen,omitempty"`
	Cut     *cut   `json:"cut,omitempty"`
	Done    bool   `json:"done,omitempty"`
	Evicted int64  `json:"evicted,omitempty"` // during a restore

	Keys    *keyState `json:"keys,omitempty"`
	Through time.Time `json:"through,omitzero"` // all groups of changes up to this time have been sent

	File      string            `json:"file,omitempty"` // the binary log file to which the following data belongs
	Log       *mysqld.LogCursor `json:"log,omitempty"`  // the cursor after that data
	Complete  bool              `json:"complete,omitempty"`
	Unlogging bool              `json:"unlogging,omitempty"` // as mysqld.LogTail.IsUnlogging
	Events    []sql.EventState  `json:"events,omitempty"`    // of all scheduled events
	Gap       string            `json:"gap,omitempty"`       // why the log does not continue at the cursor
}

// A keyState is the keyspace state that a restore needs in addition to the records. It is valid from a given time
// onward.
type keyState struct {
	Time       time.Time `json:"time"`
	LimitBytes int64     `json:"limit_bytes"`
	Databases  []uint16  `json:"databases,omitempty"`
	CacheMarks []uint64  `json:"cache_marks,omitempty"`
	Functions  [][]byte  `json:"functions,omitempty"`
	Users      []string  `json:"users,omitempty"`
	Logins     []string  `json:"logins,omitempty"`
}

// A cut describes the moment of a backup on one node.
type cut struct {
	Time       time.Time              `json:"time"`
	Databases  []uint16               `json:"databases"`   // slab.Store.Databases
	CacheMarks []uint64               `json:"cache_marks"` // as in NodeKeys
	Functions  [][]byte               `json:"functions"`
	Users      []string               `json:"users,omitempty"`
	Files      []datadir.SnapshotFile `json:"files"`
	State      mysqld.SnapshotState   `json:"state"`

	Unconfirmed bool `json:"unconfirmed,omitempty"` // as in NodeKeys
}

type slotSet [slab.Slots]bool

func newSlotSet(slots []uint16) *slotSet {
	var set slotSet
	for _, slot := range slots {
		set[slot%slab.Slots] = true
	}
	return &set
}

func slotOf(stamp uint64) uint16 { return uint16(stamp % slab.Slots) }
