package variables

import (
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// The values of enforce_gtid_consistency other than OFF.
const (
	EnforceGTIDs = 1
	WarnOfGTIDs  = 2
)

// consistencyKind is the kind of enforce_gtid_consistency, which was a boolean in MySQL 5.6.
type consistencyKind struct{ enumKind }

func (k consistencyKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	switch strings.ToUpper(formatValue(v)) {
	case "0", "FALSE":
		return setting{}, false, nil
	case "1", "TRUE":
		return setting{number: EnforceGTIDs}, false, nil
	}
	return k.enumKind.check(r, v)
}

// nextGTIDKind is the kind of gtid_next. The session checks a GTID.
type nextGTIDKind struct{ stringKind }

func (k nextGTIDKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	text := formatValue(v)
	if word := strings.ToUpper(text); word == "AUTOMATIC" || word == "ANONYMOUS" {
		text = word
	}
	return setting{text: text}, false, nil
}

func setNextGTID(s *Session, v setting) {
	if s.NextGTID = ""; strings.Contains(v.text, ":") {
		s.NextGTID = v.text
	}
}

// ownedGTID returns the session value of gtid_owned.
func (s *Session) ownedGTID() string {
	if s.OwnedGTID == nil || s.OwnedGTID.IsZero() {
		return ""
	}
	return s.OwnedGTID.String()
}

// Compute makes a global text variable show the result of a function. It must be called before there are sessions.
func (g *Global) Compute(name string, value func() string) {
	if g.computed == nil {
		g.computed = map[index]func() string{}
	}
	g.computed[indexes[name]] = value
}

// IsFixedUnder reports whether a variable is purely informational under one personality.
func IsFixedUnder(p personality.Personality, name string) bool {
	return name == "gtid_mode" && !p.WritesNewerLog()
}
