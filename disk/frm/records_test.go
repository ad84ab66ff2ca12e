package frm

import (
	"errors"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

func tableWithRecords(t *testing.T) (*disk.Table, []byte) {
	table := &disk.Table{
		Engine: "InnoDB", DynamicByDefault: true,
		Columns: []disk.Column{
			{Name: "a", Type: disk.TypeLong, Generation: disk.GeneratedDefault, Expression: "1", ExplicitCollation: true},
			{Name: "b", Type: disk.TypeLong, Generation: disk.GeneratedVirtual, Expression: "-(`a`)", Hidden: true, Functional: true},
		},
		Indexes: []disk.Index{{Name: "k", Invisible: true, Parts: []disk.KeyPart{{}, {Column: 1, Descending: true}}}},
		Checks:  []disk.CheckConstraint{{Name: "_chk_1", AfterTable: true, Expression: "true", NotEnforced: true}},
	}
	if err := Layout(table, nil); err != nil {
		t.Fatal(err)
	}
	file, err := Append(nil, table)
	if err != nil {
		t.Fatal(err)
	}
	return table, file
}

func TestRecordsRoundTrip(t *testing.T) {
	table, file := tableWithRecords(t)
	read, err := Parse(file)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := recordsOf(read), recordsOf(table); len(want) != 9 || !slices.Equal(got, want) {
		t.Errorf("read %v, wrote %v", got, want)
	}
}

func TestUnknownOrDamagedRecordsAreRefused(t *testing.T) {
	table, file := tableWithRecords(t)
	refuses := func(what string, data []byte, want error) {
		t.Helper()
		if _, err := Parse(data); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", what, err, want)
		}
	}
	start := len(file) - len(appendRecords(nil, recordsOf(table)))
	for at := start; at < len(file); at++ {
		refuses("cut", file[:at], ErrDamaged)
		file[at] ^= 1
		refuses("changed", file, ErrDamaged)
		file[at] ^= 1
	}
	refuses("unknown tag", appendRecords(file[:start:start], []record{{tag: 200}}), ErrFormat)
	refuses("unknown key", appendRecords(file[:start:start], []record{{tag: tagInvisibleKey, position: 1}}), ErrFormat)
	for _, file[2] = range []byte{versionRecords + 1, versionMariaDB + 1} {
		refuses("unknown version", file, ErrFormat)
	}
}
