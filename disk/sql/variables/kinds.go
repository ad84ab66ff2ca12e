package variables

import (
	"math"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

const unlimited = math.MaxUint64

type (
	// An integerKind is clamped to its range and rounded down to a multiple of step.
	integerKind struct{ low, high, step uint64 }
	// A boolKind is ON or OFF. InnoDB's boolean variables are loose: they accept negative numbers as ON.
	boolKind struct{ loose bool }
	// A secondsKind is a number of seconds with a fraction.
	secondsKind struct{ high float64 }
	// A stringKind is a string. The field `empty` says whether the string may be empty.
	stringKind struct{ empty bool }
	// An enumKind accepts a name or its number.
	enumKind []string
	// A keywordKind accepts only a name.
	keywordKind []string
	// A setKind accepts comma-separated names or their bit mask.
	setKind struct {
		nonEmpty bool
		names    []string
	}
	// A flagSetKind is a list like optimizer_switch: name=on,name=off.
	flagSetKind []string
)

func wrongType(r *sysVar) error { return errno.New(errno.WrongTypeForVar, r.name) }

func wrongValue(r *sysVar, value string) error {
	return errno.New(errno.WrongValueForVar, r.name, value)
}

func formatValue(v *values.Value) string {
	if v.IsNull() {
		return "NULL"
	}
	return string(v.Text(nil))
}

func isInteger(v *values.Value) bool { return v.Kind == values.Int || v.Kind == values.Uint }

func (k integerKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	if !isInteger(v) {
		return setting{}, false, wrongType(r)
	}
	if v.Kind == values.Int && v.Int() < 0 {
		return setting{number: k.low}, true, nil
	}
	n := min(v.Uint(), k.high)
	n = max(n-n%k.step, k.low)
	return setting{number: n}, n != v.Uint(), nil
}

func (integerKind) format(s setting) string      { return strconv.FormatUint(s.number, 10) }
func (integerKind) value(s setting) values.Value { return values.OfUint(s.number) }

func (k boolKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	switch {
	case isInteger(v):
		if n := v.Uint(); n <= 1 {
			return setting{number: n}, false, nil
		} else if k.loose && v.Int() < 0 {
			return setting{number: 1}, false, nil
		}
	case v.Kind == values.String:
		switch strings.ToUpper(string(v.Bytes())) {
		case "ON":
			return setting{number: 1}, false, nil
		case "OFF":
			return setting{}, false, nil
		case "OF":
			if k.loose {
				return setting{}, false, nil
			}
		}
	case !v.IsNull():
		return setting{}, false, wrongType(r)
	}
	return setting{}, false, wrongValue(r, formatValue(v))
}

func (boolKind) format(s setting) string {
	if s.number != 0 {
		return "ON"
	}
	return "OFF"
}
func (boolKind) value(s setting) values.Value { return values.OfBool(s.number != 0) }

func (k secondsKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	if v.IsNull() || v.Kind == values.String || v.IsTemporal() {
		return setting{}, false, wrongType(r)
	}
	given, _ := v.ToDouble()
	x := min(max(given, 0), k.high)
	return setting{number: math.Float64bits(x)}, x != given, nil
}

func (secondsKind) format(s setting) string {
	return strconv.FormatFloat(math.Float64frombits(s.number), 'f', 6, 64)
}
func (secondsKind) value(s setting) values.Value {
	return values.OfDouble(math.Float64frombits(s.number))
}

func (k stringKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	switch {
	case k.empty && v.IsNull():
		return setting{}, false, nil
	case v.IsNull():
		return setting{}, false, wrongValue(r, "NULL")
	case v.Kind != values.String:
		return setting{}, false, wrongType(r)
	case len(v.Bytes()) == 0 && !k.empty:
		return setting{}, false, wrongValue(r, "")
	case r.name == "ft_boolean_syntax" && !isBooleanSyntax(v.Bytes()):
		return setting{}, false, wrongValue(r, formatValue(v))
	}
	return setting{text: string(v.Bytes())}, false, nil
}

func (stringKind) format(s setting) string      { return showText(s) }
func (stringKind) value(s setting) values.Value { return textValue(s) }

func showText(s setting) string {
	if s.text == null {
		return ""
	}
	return s.text
}

func textValue(s setting) values.Value {
	if s.text == null {
		return values.Value{}
	}
	return values.OfString([]byte(s.text))
}

// booleanSyntaxLength is the length of + -><()~*:""&|
const booleanSyntaxLength = 14

// isBooleanSyntax reports whether b is a valid ft_boolean_syntax: it has no letters, and no character twice except
// the two quotes.
func isBooleanSyntax(b []byte) bool {
	if len(b) != booleanSyntaxLength || b[0] != ' ' && b[1] != ' ' {
		return false
	}
	for i, c := range b {
		letter := c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' || c == '_' || c >= 0x80
		if letter || strings.IndexByte(string(b[:i]), c) >= 0 && (i != 11 || b[10] != c) {
			return false
		}
	}
	return true
}

func (k enumKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	switch {
	case isInteger(v):
		if v.Uint() < uint64(len(k)) {
			return setting{number: v.Uint()}, false, nil
		}
	case v.Kind == values.String:
		if i := indexOfName(k, string(v.Bytes())); i >= 0 {
			return setting{number: uint64(i)}, false, nil
		}
	case !v.IsNull():
		return setting{}, false, wrongType(r)
	}
	return setting{}, false, wrongValue(r, formatValue(v))
}

func (k enumKind) format(s setting) string      { return k[s.number] }
func (k enumKind) value(s setting) values.Value { return values.OfString([]byte(k[s.number])) }

func indexOfName(names []string, name string) int {
	for i := range names {
		if strings.EqualFold(names[i], name) {
			return i
		}
	}
	return -1
}

func (k keywordKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	if v.Kind != values.String && !v.IsNull() {
		return setting{}, false, wrongType(r)
	}
	if i := indexOfName(k, string(v.Bytes())); i >= 0 {
		return setting{text: k[i]}, false, nil
	}
	return setting{}, false, wrongValue(r, formatValue(v))
}

func (keywordKind) format(s setting) string      { return s.text }
func (keywordKind) value(s setting) values.Value { return textValue(s) }

func (k setKind) check(r *sysVar, v *values.Value) (setting, bool, error) {
	bits, err := parseSet(r, v, k.names)
	if err == nil && bits == 0 && k.nonEmpty {
		err = wrongValue(r, formatValue(v))
	}
	return setting{number: bits}, false, err
}

// parseSet parses comma-separated names or their bit mask.
func parseSet(r *sysVar, v *values.Value, names []string) (bits uint64, err error) {
	switch {
	case isInteger(v):
		if v.Uint()>>len(names) == 0 {
			return v.Uint(), nil
		}
	case v.Kind == values.String:
		for name := range strings.SplitSeq(strings.TrimRight(string(v.Bytes()), " "), ",") {
			if name == "" {
				continue
			}
			i := indexOfName(names, name)
			if i < 0 {
				return 0, wrongValue(r, name)
			}
			bits |= 1 << i
		}
		return bits, nil
	case !v.IsNull():
		return 0, wrongType(r)
	}
	return 0, wrongValue(r, formatValue(v))
}

func (k setKind) format(s setting) string      { return formatSet(s.number, k.names) }
func (k setKind) value(s setting) values.Value { return values.OfString([]byte(k.format(s))) }

func formatSet(bits uint64, names []string) string {
	var b strings.Builder
	for i, name := range names {
		if bits>>i&1 == 0 {
			continue
		}
		if b.Len() > 0 {
			b.WriteByte(',')
		}
		b.WriteString(name)
	}
	return b.String()
}

func parseUint(printed string) (uint64, error)   { return strconv.ParseUint(printed, 10, 64) }
func parseFloat(printed string) (float64, error) { return strconv.ParseFloat(printed, 64) }
