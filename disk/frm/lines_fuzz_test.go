package frm

import (
	"reflect"
	"slices"
	"testing"
)

// FuzzSmallFiles reads its input as each of the files that lie beside a table's definition. What is accepted must
// read back after it is written again, with or without a checksum.
func FuzzSmallFiles(f *testing.F) {
	f.Add(AppendCheckedView(nil, &View{Query: "select 'a\n'", Source: `\`, Algorithm: 2, Check: 1, Definer: Account{"u", "h"}}))
	f.Add([]byte("TYPE=VIEW\r\nquery=select 1\r\nalgorithm=1\r\nwith_check_option=2\r\nclient_cs_name=latin1\r\n"))
	f.Add([]byte("TYPE=VIEW\nquery=select 1\nalgorithm=-1\nwith_check_option=-1\n"))
	f.Add(AppendTriggers(nil, []Trigger{{Create: "CREATE TRIGGER a \x00'", SQLMode: 2, Definer: "u@h"}, {Create: "b"}}))
	f.Add(AppendTriggerTable(nil, "t'"))
	f.Add(AppendPartitions(nil, []Partition{{"p0", "InnoDB"}, {"p1#SP#s", "MyISAM"}}))
	f.Add(AppendCheckedUnion(nil, &Union{[]string{"a", "./d/b@002d"}, "LAST"}))
	f.Add(AppendSchema(nil, 33))
	f.Fuzz(func(t *testing.T, data []byte) {
		if v, err := ParseView(data); err == nil {
			AppendCreateView(nil, v, "d", "v")
			wantReadBack(t, v, ParseView, AppendView, AppendCheckedView)
		}
		if triggers, err := ParseTriggers(data); err == nil {
			wantReadBack(t, triggers, ParseTriggers, AppendTriggers, AppendCheckedTriggers)
		}
		if table, err := ParseTriggerTable(data); err == nil {
			wantReadBack(t, table, ParseTriggerTable, AppendTriggerTable)
		}
		if partitions, err := ParsePartitions(data); err == nil && !slices.ContainsFunc(partitions, func(p Partition) bool { return p.Engine == "" }) {
			wantReadBack(t, partitions, ParsePartitions, AppendPartitions)
		}
		if id := ParseSchema(data); id != 0 {
			wantReadBack(t, id, func(file []byte) (uint16, error) { return ParseSchema(file), nil }, AppendSchema)
		}
		if u, err := parseCheckedUnion(data); err == nil && IsUnion(data) {
			u.Options()
			wantReadBack(t, u, parseCheckedUnion, AppendUnion, AppendCheckedUnion)
		}
	})
}

func parseCheckedUnion(data []byte) (*Union, error) {
	u := ParseUnion(data)
	_, err := CheckUnion(data)
	return &u, err
}

func wantReadBack[T any](t *testing.T, want T, parse func([]byte) (T, error), writers ...func([]byte, T) []byte) {
	t.Helper()
	for _, write := range writers {
		if got, err := parse(write(nil, want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%#v reads back as %#v, %v", want, got, err)
		}
	}
}
