package backup

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/slab"
)

// protocolVersion changes when a Service and a client of different versions could misunderstand each other.
const protocolVersion = 1

// The operations. A connection carries one:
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
	Slots     []uint16     `json:"slots,omitempty"` // whose keys are read or written
	Tables    bool         `json:"tables,omitempty"`
	Sharded   bool         `json:"sharded,omitempty"`   // the client knows that a cluster's tables have several shards
	Shard     int          `json:"shard,omitempty"`     // whose tables
	Functions [][]byte     `json:"functions,omitempty"` // Redis's libraries, to restore

	// Since is where the archive of the keys ends. The node then sends its snapshot and log instead of a scan.
	Since time.Time `json:"since,omitzero"`

	Cursor   mysqld.LogCursor `json:"cursor,omitzero"`    // from where the binary log is wanted
	Settings string           `json:"settings,omitempty"` // sql.ReplaySettings.Digest of the backup that it continues
}

// A description is what a node says of itself.
type description struct {
	Release    string         `json:"release"`
	Node       route.NodeID   `json:"node"`
	Owners     []route.NodeID `json:"owners"` // by slot; nil: the node has no keyspace
	Items      int64          `json:"items"`
	Bytes      int64          `json:"bytes"` // of the items, replicas included
	LimitBytes int64          `json:"limit_bytes"`
	Empty      bool           `json:"empty"`     // it has no keys and no functions
	Databases  int            `json:"databases"` // that Redis's clients can select; 0: Redis is not served
	DataDir    string         `json:"data_dir"`  // "": MySQL is not served
	UserTables bool           `json:"user_tables"`
	Logins     []string       `json:"logins"` // as in Keys

	// The following are set if the node serves a cluster's tables.
	Layout     *topology.Layout `json:"layout,omitempty"`
	Shards     []ShardSource    `json:"shards,omitempty"`
	LayoutPath string           `json:"layout_path,omitempty"`
	Unsure     string           `json:"unsure,omitempty"` // why there may be further shards
	// Outside means that the node's cluster has tables, which the node does not serve.
	Outside bool `json:"outside,omitempty"`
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

	File      string            `json:"file,omitempty"` // of the binary log; the following data continues it
	Log       *mysqld.LogCursor `json:"log,omitempty"`  // after that data
	Complete  bool              `json:"complete,omitempty"`
	Unlogging bool              `json:"unlogging,omitempty"` // as mysqld.LogTail.IsUnlogging
	Gap       string            `json:"gap,omitempty"`       // why the log does not continue at the cursor
}

// A keyState is the state of a keyspace, other than its records, that a restore needs. It is valid from a given time
// on.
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
