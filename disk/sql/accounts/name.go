package accounts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// A Name identifies an account or a role. Host is in lower case.
type Name struct{ User, Host string }

// NewName lower-cases the host, and removes trailing spaces as the grant tables do.
func NewName(user, host string) Name {
	return Name{strings.TrimRight(user, " "), strings.ToLower(strings.TrimRight(host, " "))}
}

func nameOf(a ast.Account, current Name) Name {
	if a.Current {
		return current
	}
	return NewName(a.User, a.Host)
}

func (g *Grantor) nameOf(a ast.Account) Name { return nameOf(a, g.Context.account()) }

func (r *SecurityContext) account() Name { return NewName(r.name, r.host) }

func (a *Accounts) find(n Name) *userRow { return a.findUser(n.User, n.Host) }

// String returns the name as quoted identifiers.
func (n Name) String() string { return frm.QuoteIdentifier(n.User) + "@" + frm.QuoteIdentifier(n.Host) }

// literal returns the name as messages show it.
func (n Name) literal() string { return "'" + n.User + "'@'" + n.Host + "'" }

// joinNames lists names in alphabetical order.
func joinNames(names []Name) string {
	var quoted []string
	for _, n := range slices.SortedFunc(slices.Values(names), func(x, y Name) int {
		return cmp.Or(cmp.Compare(x.User, y.User), cmp.Compare(x.Host, y.Host))
	}) {
		quoted = append(quoted, n.String())
	}
	return strings.Join(slices.Compact(quoted), ",")
}
