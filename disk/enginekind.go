package disk

import (
	"cmp"
	"slices"
	"strings"
)

// An EngineKind identifies a storage engine. Table.Engine keeps the engine name from the .frm file, even if panda does
// not know that engine.
type EngineKind uint8

const (
	OtherEngine EngineKind = iota
	InnoDB
	MyISAM
	Memory
	Merge
	CSV
	Archive
	Blackhole
	Federated
	PerformanceSchema
	PartitionEngine // the rows are in partitions; Table.RowEngine returns their engine
)

// engineKinds has each engine's name as MySQL spells it.
var engineKinds = [...]string{
	InnoDB: "InnoDB", MyISAM: "MyISAM", Memory: "MEMORY", Merge: "MRG_MYISAM", CSV: "CSV", Archive: "ARCHIVE",
	Blackhole: "BLACKHOLE", Federated: "FEDERATED", PerformanceSchema: "PERFORMANCE_SCHEMA", PartitionEngine: "partition",
}

// engineNumbers has the names of the engines by their numbers in .frm and .par files (legacy_db_type).
var engineNumbers = [256]string{
	2: "HASH", 3: "MISAM", 4: "PISAM", 5: "RMS_ISAM", 6: "MEMORY", 7: "ISAM", 8: "MRG_ISAM", 9: "MyISAM",
	10: "MRG_MYISAM", 11: "BerkeleyDB", 12: "InnoDB", 13: "GEMINI", 14: "ndbcluster", 15: "EXAMPLE",
	16: "ARCHIVE", 17: "CSV", 18: "FEDERATED", 19: "BLACKHOLE", 20: "partition", 28: "PERFORMANCE_SCHEMA",
}

// EngineName returns the name of the engine with the given number. An unknown number means MyISAM, as in MySQL.
func EngineName(number byte) string { return cmp.Or(engineNumbers[number], "MyISAM") }

// EngineNumber returns the number of the named engine, or 0.
func EngineNumber(name string) byte {
	return byte(max(slices.IndexFunc(engineNumbers[:], func(known string) bool { return strings.EqualFold(known, name) }), 0))
}

// String returns the engine's name as MySQL spells it, or "" for OtherEngine.
func (k EngineKind) String() string { return engineKinds[k] }

// Transactional reports whether the engine can roll changes back.
func (k EngineKind) Transactional() bool { return k == InnoDB }

// EngineNamed returns the engine with the given name, ignoring case.
func EngineNamed(name string) EngineKind {
	if name == "InnoDB" { // each row of a write asks
		return InnoDB
	}
	for k := range engineKinds {
		if known := engineKinds[k]; len(known) == len(name) && (known == name || strings.EqualFold(known, name)) {
			return EngineKind(k)
		}
	}
	if strings.EqualFold(name, "HEAP") { // the name of MEMORY in old .frm files
		return Memory
	}
	return OtherEngine
}

// Kind returns the table's engine, which is PartitionEngine for a partitioned table.
func (t *Table) Kind() EngineKind { return EngineNamed(t.Engine) }

// RowEngine returns the engine that stores the table's rows: the table's own engine, or that of its partitions.
func (t *Table) RowEngine() EngineKind {
	if len(t.Partitions) == 0 {
		return t.Kind()
	}
	return EngineNamed(EngineName(t.PartitionsEngine))
}

// Transactional reports whether changes to the table can be rolled back.
func (t *Table) Transactional() bool { return t.RowEngine().Transactional() }
