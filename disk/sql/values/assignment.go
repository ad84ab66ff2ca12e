package values

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// This file has the conditions that MySQL 8.4 raises when a statement assigns to a column or a variable. Handlers tell them
// apart by their codes.

// NeedsRevision reports whether Revise applies to a column.
func NeedsRevision(c *disk.Column, p personality.Personality) bool {
	return p.RejectsInvalidValues() && isTemporalType(c.Type.WholeSeconds())
}

// Revise changes the result of Store into the condition of MySQL 8.4. The parameter `strict` says that a loss is an error. It
// returns a further warning, which comes first, or nil.
func (p *StoreWarning) Revise(v *Value, c *disk.Column, row int, strict bool) *errno.Error {
	switch isTime := c.Type.WholeSeconds() == disk.TypeTime; {
	case isTime && p.Code == 0 && spellsDateTime(v):
		*p = temporalWarning(errno.WarnDataTruncated, "time", v, nil)
		p.Note = true
	case !isTime && p.temporal && v.OverflowsDateTime(c.Fraction()):
		*p = StoreWarning{Code: errno.WarnDataOutOfRange, strictCode: errno.DatetimeFunctionOverflow}
	case !isTime && p.temporal && !p.Note && p.Code != errno.WarnInvalidTimestamp:
		if p.Code = errno.WarnDataTruncated; isDateOutOfRange(v) {
			p.Code = errno.WarnDataOutOfRange
		}
	}
	p.namesValue = strict && p.temporal
	return p.deprecatedDelimiter(v, c, row)
}

// spellsDateTime reports whether a string or number that is valid for a TIME also has a date.
func spellsDateTime(v *Value) bool {
	if v.IsTemporal() || v.isJSON || v.Kind == String && len(v.text) < len("YYMMDDhhmmss") {
		return false
	}
	_, kind, _ := v.ToTime()
	return kind == DateTime
}

// isDateOutOfRange reports whether a refused date is well-formed.
func isDateOutOfRange(v *Value) bool {
	if v.Kind == String || v.IsTemporal() {
		_, _, flaw := v.ToDateTime(AllowZeroParts | AllowInvalid)
		return flaw == TimeOK
	}
	_, _, flaw := v.ToDateTime(0)
	return flaw == TimeOK && !v.isFractionalDay() || v.Double() < 0 || v.Double() > dateNumberMax
}

// deprecatedDelimiter returns the warning for a valid date or time with unusual punctuation or spaces, or nil.
func (p *StoreWarning) deprecatedDelimiter(v *Value, c *disk.Column, row int) *errno.Error {
	if v.Kind != String || v.isJSON || p.Code != 0 && !p.Note {
		return nil
	}
	standard, text := "-- ::", v.text
	if _, digits := scanInt(text, 0); digits > len("YYYY") || c.Type.WholeSeconds() == disk.TypeTime && p.Code == 0 {
		standard = "" // a duration, or digits without delimiters
	}
	for i, b := range text {
		switch {
		case isDigit(b):
		case b == 0 || i == 0 && isAllSpace(text): // a wide character set, or midnight
			return nil
		case standard == "" && (!isSpace(b) || i > 0 && i+1 < len(text) && isDigit(text[i+1])):
		case standard == "" || i == 0 || !isDigit(text[i-1]) || b == ' ' && i == len(text)-1:
			return errno.New(errno.SuperfluousDelimiter, Printable(text[i:i+1]), i, Printable(text), row)
		case b != standard[0] && b != 'T':
			return errno.New(errno.DeprecatedDelimiter, Printable(text[i:i+1]), i, Printable(text), row, standard[:1])
		default:
			standard = standard[1:]
		}
	}
	return nil
}
