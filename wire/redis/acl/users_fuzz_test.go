package acl

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// FuzzFile checks that ACL SAVE writes a file that loads again, with the same users. The users come from any ACL file,
// and from any arguments of ACL SETUSER.
func FuzzFile(f *testing.F) {
	f.Add("user default on nopass ~* &* +@all\n# comment\nuser a off >p %R~k* resetchannels -@all +get +config|get (~x +set &c)\n", "on,>p,(+@read ~a*),-select,+select|1")
	f.Add("user b sanitize-payload #"+strings.Repeat("a0", 32)+" allkeys -@dangerous clearselectors\r\n", "reset,%W~w,allchannels")
	table := command.NewTable()
	f.Fuzz(func(t *testing.T, file, rules string) {
		users, again := New(table), New(table)
		users.Load("users.acl", file, nil)
		users.Set("other", strings.Split(rules, ","))
		saved := strings.Join(users.Lines(), "\n")
		if err := again.Load("users.acl", saved, nil); err != nil || strings.Join(again.Lines(), "\n") != saved {
			t.Fatalf("%q loads as %q, %v", saved, again.Lines(), err)
		}
		for _, u := range users.All() {
			if r, err := users.Restricted("copy", u.Selectors(users)); err != nil || r.Selectors(users) != u.Selectors(users) {
				t.Fatalf("the rights %q do not read back: %v", u.Selectors(users), err)
			}
		}
	})
}
