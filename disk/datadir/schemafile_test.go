package datadir

import (
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestSchemaFileWithoutCollation(t *testing.T) {
	d, err := open(diotest.New(), "", Options{Write: true, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	defer d.Close()
	mustSucceed(t, d.CreateSchema("s", 8))
	mustSucceed(t, d.writeFile("s/"+schemaFile, []byte("default-character-set=utf8\n")))
	if id, err := d.SchemaCollation(Name{Path: "s/"}); id != collation.ByName("utf8_general_ci") || err != nil {
		t.Errorf("a file that was written by hand gives the collation %d, %v", id, err)
	}
	d.RequireSchemaFile("s")
	if id, err := d.SchemaCollation(Name{Path: "s/"}); err == nil {
		t.Errorf("a truncated file gives the collation %d", id)
	}
}
