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
		{&errno.Error{Code: errno.DataFileNotFound, Text: "File './d/t.CSV' not found (Errcode: 2)"}, true},
		{&errno.Error{Code: errno.DataFileNotFound, Text: "File './d/t.MYD' not found (Errcode: 2)"}, true},
	} {
		logged := false
		var s Server
		s.LogDamage(func(string) { logged = true })
		if s.damage.note(c.err, c.err); logged != c.logged {
			t.Errorf("%s: logged = %v", c.err.Text, logged)
		}
	}
}
