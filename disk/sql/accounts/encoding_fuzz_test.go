package accounts

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/internal/varbin"
)

// FuzzDecode checks that a snapshot that is accepted reads back, and can answer for each of its accounts.
func FuzzDecode(f *testing.F) {
	a := &Accounts{users: make([]userRow, 1), schemas: []schemaGrant{{host: "%", user: "u", schema: `d\_%`, access: 1}},
		tables: []objectGrant{{host: "%", user: "u", schema: "d", name: "t", columns: []columnGrant{{name: "c", access: 1}}}}}
	a.users[0].User, a.users[0].Host = "u", "%"
	f.Add(a.AppendEncoded(nil))
	a.personality, a.memberships = personality.MySQL84, []membership{{role: Name{User: "u", Host: "%"}, member: Name{User: "u", Host: "%"}}}
	f.Add(a.AppendEncoded(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		in := varbin.NewReader(data)
		a := Decode(&in)
		if in.Err() != nil {
			return
		}
		encoded := a.AppendEncoded(nil)
		in = varbin.NewReader(encoded)
		if again := Decode(&in).AppendEncoded(nil); in.Err() != nil || !bytes.Equal(again, encoded) {
			t.Fatalf("%q reads back as %q, %v", encoded, again, in.Err())
		}
		for _, u := range a.users {
			a.ShowGrants(u.User, u.Host)
			if l := a.Login(u.User, "host", "10.0.0.1"); l != nil {
				a.NewSecurityContext(l, u.User, "host", "10.0.0.1").SetSchema("d")
			}
		}
	})
}
