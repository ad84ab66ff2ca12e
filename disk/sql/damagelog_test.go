package sql

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

func TestOnlyDamageIsLogged(t *testing.T) {
	for _, c := range []struct {
		err    *errno.Error
		logged bool
	}{
		{&errno.Error{Code: errno.FileNotFound, Text: "Can't find file: './d/absent.frm' (errno: 2)"}, false},
		{&errno.Error{Code: errno.DataFileNotFound, Text: "File 'export.CSV' not found (Errcode: 2)"}, false},
		{&errno.Error{Code: errno.DataFileNotFound, Text: "File './d/t.MYD' not found (Errcode: 2)"}, true},
	} {
		logged := false
		d := damageLog{log: func(string) { logged = true }}
		if d.note(c.err, c.err); logged != c.logged {
			t.Errorf("%s: logged = %v", c.err.Text, logged)
		}
	}
}
