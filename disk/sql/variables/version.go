package variables

import (
	"regexp"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// versionKind is the type of panda_reported_version.
type versionKind struct{ stringKind }

var versionPattern = regexp.MustCompile(`^(5\.[5-7]|[89]\.[0-9])\.[0-9]{1,2}(-[-.\w]{1,30})?$`)

func (versionKind) check(r *sysVar, v *values.Value) (s setting, cut bool, err error) {
	if s.text = string(v.Text(nil)); !versionPattern.MatchString(s.text) {
		return s, false, wrongValue(r, s.text)
	}
	return s, false, nil
}

// Version returns the version that the server reports to clients.
func (g *Global) Version() string { return g.get(versionIndex).text }

// ReportsLaterVersion reports whether the server presents itself as a MySQL after 5.5.
func (g *Global) ReportsLaterVersion() bool { return g.Version() >= "5.6" }
