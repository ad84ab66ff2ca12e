package partitioned_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
)

// lacking lists the optional interfaces that a partitioned table or cursor does not implement, each with the reason.
var lacking = map[string]string{
	"InnoDB table: CascadeCounter":       "a partitioned table has no foreign keys",
	"MyISAM table: Appender":             "no statement can hide its new rows in several files at once, so inserts wait for readers",
	"MyISAM table: ChangeCounter":        "it would only save rereading a partitioned grant table",
	"MyISAM table: Discardable":          "it would only save syncs before a DROP",
	"InnoDB table: RowPrefetcher":        "it would only speed up a replica with cold pages",
	"InnoDB table: BatchTable":           "it would only speed up a replica, which applies these rows one at a time",
	"InnoDB table: TurningScanner":       "the merge of the partitions compares all columns in one direction",
	"InnoDB table: WordIndexer":          "a partitioned table cannot have a FULLTEXT index",
	"InnoDB table: CounterFollower":      "it is never a part of another table",
	"InnoDB table scan: Seeker":          "only scans of an index are restarted",
	"InnoDB index scan: BatchCursor":     "a batch is one page, and the rows of several partitions interleave",
	"InnoDB index scan: Splitter":        "the order of the partitions' rows is only known while they are merged",
	"InnoDB index scan: RowUnlocker":     "only the transaction's latest lock can be released, and the other partitions have read ahead",
	"InnoDB locking scan: Seeker":        "InnoDB does not support it in locking reads",
	"InnoDB locking lookup: Seeker":      "InnoDB does not support it in locking reads",
	"InnoDB locking lookup: Splitter":    "InnoDB does not support it in locking reads",
	"InnoDB locking lookup: BatchCursor": "InnoDB does not support it in locking reads",
}

// interfacesOfDisk returns the methods of each interface that package disk declares.
func interfacesOfDisk(t *testing.T) map[string][]string {
	files, _ := filepath.Glob("../*.go")
	all := map[string][]string{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok || strings.HasSuffix(name, "_test.go") {
				return true
			}
			if declared, ok := spec.Type.(*ast.InterfaceType); ok {
				for _, method := range declared.Methods.List {
					for _, id := range method.Names {
						all[spec.Name.Name] = append(all[spec.Name.Name], id.Name)
					}
				}
			}
			return true
		})
	}
	return all
}

func hasMethods(value any, methods []string) bool {
	return !slices.ContainsFunc(methods, func(name string) bool { return !reflect.ValueOf(value).MethodByName(name).IsValid() })
}

// openTwoPartitions returns an empty table with a primary key.
func openTwoPartitions(t *testing.T, d *datadir.Dir, engine string) disk.OpenTable {
	table := &disk.Table{Schema: "s", Name: engine, Engine: "partition", Collation: 8, Partitions: []byte(" PARTITION BY HASH (c)"), PartitionsEngine: disk.EngineNumber(engine),
		Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8}},
		Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0, Length: 4}}}}}
	if err := frm.Layout(table, nil); err != nil {
		t.Fatal(err)
	}
	if err := d.Create(table, &disk.Details{Partitions: []string{"p0", "p1"}}); err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { rows.Close() })
	return rows
}

func TestHasTheAbilitiesOfItsParts(t *testing.T) {
	d, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
	if err == nil {
		t.Cleanup(func() { d.Close() })
		err = d.CreateSchema("s", 8)
	}
	if err != nil {
		t.Fatal(err)
	}
	interfaces, found := interfacesOfDisk(t), map[string]bool{}
	compare := func(what string, part, whole any) {
		for name, methods := range interfaces {
			if key := what + ": " + name; hasMethods(part, methods) && !hasMethods(whole, methods) {
				if found[key] = true; lacking[key] == "" {
					t.Errorf("the partitioned form lacks %s", key)
				}
			}
		}
	}
	scans := map[string]struct {
		disk.Scan
		lock disk.LockMode
	}{
		"table scan":     {disk.Scan{Index: -1}, disk.LockNone},
		"index scan":     {disk.Scan{Index: 0}, disk.LockNone},
		"lookup":         {disk.Scan{Index: 0, Parts: []int{1}}, disk.LockNone},
		"locking scan":   {disk.Scan{Index: -1}, disk.LockUpdate},
		"locking lookup": {disk.Scan{Index: 0, Parts: []int{1}}, disk.LockUpdate},
	}
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		whole := openTwoPartitions(t, d, engine)
		part := whole.(disk.Partitioned).Parts()[0]
		compare(engine+" table", part, whole)
		tx, err := d.Begin(disk.TransactionOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for name, s := range scans {
			open := func(r disk.OpenTable) disk.Cursor {
				c, err := tx.Scan(r, &s.Scan, s.lock)
				if err != nil {
					t.Fatal(err)
				}
				c.Close()
				return c
			}
			compare(engine+" "+name, open(part), open(whole))
		}
		tx.Rollback()
	}
	for key := range lacking {
		if !found[key] {
			t.Errorf("%s is listed as lacking, but is implemented", key)
		}
	}
}
