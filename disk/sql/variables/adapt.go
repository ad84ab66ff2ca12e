package variables

import (
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// adaptToPersonality adapts the setting of a character set, a collation or a time zone. v is the value that gave the
// setting. Other settings are returned unchanged.
func (g *Global) adaptToPersonality(r *sysVar, s setting, v *values.Value) (setting, error) {
	id, unknown := uint16(s.number), errno.UnknownCollation
	switch r.kind.(type) {
	case charsetKind:
		if unknown = errno.UnknownCharacterSet; v.Kind == values.String {
			id = collation.DefaultFor(g.personality, string(v.Bytes()))
		}
	case collationKind:
		if v.Kind == values.String {
			id = collation.Resolve(g.personality, string(v.Bytes()))
		}
	case timeZoneKind:
		if _, _, ok := values.ParseTimeZoneFor(g.personality, s.text); !ok {
			return s, errno.New(errno.UnknownTimeZone, formatValue(v))
		}
		return s, nil
	default:
		return s, nil
	}
	if !v.IsNull() && !collation.Exists(g.personality, id) {
		return s, errno.New(unknown, formatValue(v))
	}
	return setting{number: uint64(id)}, nil
}
