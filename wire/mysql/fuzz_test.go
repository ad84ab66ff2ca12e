package mysql

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// FuzzBind checks that COM_STMT_EXECUTE does not panic for any parameters.
func FuzzBind(f *testing.F) {
	f.Add(2, []byte("\x00\x01\x08\x00\xfd\x00\x05\x00\x00\x00\x00\x00\x00\x00\x02ab"))
	f.Add(1, []byte("\x00\x01\x0c\x00\x0b\xd1\x07\x02\x03\x04\x05\x06\x00\x00\x00\x00"))
	f.Add(1, []byte("\x00\x01\x0b\x00\x08\x01\x01\x00\x00\x00\x01\x00\x01"))
	f.Fuzz(func(t *testing.T, n int, packet []byte) {
		n = min(max(n, 0), 300)
		s := &statement{types: make([]parameterType, n), long: make([][]byte, n), values: make([]values.Value, n)}
		if !s.bind(packet) {
			return
		}
		c := &conn{}
		r := &result{conn: c, targets: make([]uint16, n)}
		for i := range s.values { // every decoded value can be encoded again
			r.columns = append(r.columns, stringColumn(s.types[i].column))
		}
		r.appendText(nil, s.values)
		r.appendBinary(nil, s.values)
	})
}

func stringColumn(t disk.Type) (c results.Column) {
	c.Type.Column = t
	return c
}

// FuzzLogin checks that the server does not panic on any login packet. FuzzCommands covers COM_CHANGE_USER.
func FuzzLogin(f *testing.F) {
	f.Add([]byte("\x85\xa6\x0b\x00\x00\x00\x00\x01\x21\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00root\x00\x00mysql_native_password\x00"))
	f.Fuzz(func(t *testing.T, packet []byte) {
		c := &conn{server: &Server{}}
		c.parseLogin(packet)
	})
}
