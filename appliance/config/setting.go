package config

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// kind is the type of a setting's value.
type kind uint8

const (
	truth    kind = iota // true, false
	integer              // 1024
	fraction             // 1.25
	text                 // "localhost"
	list                 // ["localhost", "10.0.0.5:11211"]
	size                 // "64MB": bytes, with a unit that is a power of 1024
	duration             // "30s", "5m", "1h": whole seconds
)

// value is a setting's value. Its kind selects the field.
type value struct {
	truth bool
	n     int64 // integer; bytes of a size; seconds of a duration
	f     float64
	text  string
	list  []string
}

// A setting is one row of the settings table.
type setting struct {
	name    string // section.name, or a top-level name
	kind    kind
	initial string   // the default, in the syntax of a flag
	flag    string   // the flag of panda serve, without its dashes; "" if the setting can only be given with --set
	short   string   // one letter
	min     float64  // the minimum of a number; in bytes for a size, and in seconds for a duration
	max     float64  //
	zero    string   // the meaning of 0 or "", which is then allowed regardless of min; "": none
	choices []string // the allowed strings; nil: any
	help    string   // what it sets
	reason  string   // why the default is what it is
	set     func(p *parser, v value) error
}

// Limits of the numeric settings, each with its reason.
const (
	loopsMax       = 1024          // shards and domains are designed for fewer cores than this
	connectionsMax = 1 << 20       // descriptors: fs.nr_open's default
	backlogMax     = 1 << 16       // the kernel's limit
	requestsMax    = 1 << 20       // a turn reaches its work limit long before this
	secondsMax     = 24000 * 86400 // fits in an int32
	memoryMin      = 1 << 20       // the smallest store
	memoryMax      = 1 << 42       // 4 TB: slab.MaxLimit
	watcherMin     = 128 << 10     // memcache's minimum buffer for a watcher; it holds what the loops deliver before the watcher wakes
	workerMin      = 32 << 10      // memcache's minimum buffer for a loop: twice what one turn delivers
	bufferMax      = 1 << 30
	listMax        = 64 // limits the listeners, because every loop must poll all of them
	textMax        = 4096
)

var sizeUnits = []struct {
	name  string
	bytes int64
}{{"TB", 1 << 40}, {"GB", 1 << 30}, {"MB", 1 << 20}, {"KB", 1 << 10}, {"B", 1}}

var timeUnits = []struct {
	name    string
	seconds int64
}{{"d", 86400}, {"h", 3600}, {"m", 60}, {"s", 1}}

// truths are the accepted spellings of true and false, in any case.
var truths = map[string]bool{"true": true, "yes": true, "on": true, "false": false, "no": false, "off": false}

// parse parses a value in the syntax of a flag. It trims surrounding blanks, unless the value has only blanks.
func (s *setting) parse(v string) (out value, err error) {
	if t := strings.TrimSpace(v); t != "" || s.kind == list {
		v = t
	}
	switch s.kind {
	case truth:
		is, known := truths[strings.ToLower(v)]
		if !known {
			return out, s.wrong(strconv.Quote(v))
		}
		out.truth = is
	case integer:
		if out.n, err = strconv.ParseInt(v, 10, 64); err != nil {
			return out, s.wrong(strconv.Quote(v))
		}
	case fraction:
		if out.f, err = strconv.ParseFloat(v, 64); err != nil {
			return out, s.wrong(strconv.Quote(v))
		}
	case text:
		out.text = s.choice(v)
	case list:
		var ok bool
		if out.list, ok = parseList(v); !ok {
			return out, s.wrong(v)
		}
	case size, duration:
		n, ok := parseUnits(s.kind, v)
		if !ok {
			return out, s.wrong(strconv.Quote(v))
		}
		out.n = n
	}
	return out, s.check(out)
}

// parseUnits parses "64MB" or "5m". Size units may be in lower case or abbreviated.
func parseUnits(k kind, v string) (n int64, ok bool) {
	end := 0
	for end < len(v) && v[end] >= '0' && v[end] <= '9' {
		end++
	}
	n, err := strconv.ParseInt(v[:end], 10, 64)
	if err != nil {
		return 0, false
	}
	unit := strings.TrimPrefix(v[end:], " ")
	if n == 0 && unit == "" {
		return 0, true
	}
	scale := int64(0)
	if k == duration {
		for _, u := range timeUnits {
			if unit == u.name {
				scale = u.seconds
			}
		}
	} else {
		unit = strings.ToUpper(unit)
		for _, u := range sizeUnits {
			if unit == u.name || len(unit) == 1 && unit[0] == u.name[0] || unit == u.name[:1]+"IB" {
				scale = u.bytes
			}
		}
	}
	if scale == 0 || n > math.MaxInt64/scale {
		return 0, false
	}
	return n * scale, true
}

// check rejects a value outside the setting's range.
func (s *setting) check(v value) error {
	number, ranged := 0.0, true
	switch s.kind {
	case integer, size, duration:
		number = float64(v.n)
	case fraction:
		number = v.f
	default:
		ranged = false
	}
	switch {
	case ranged && (number == 0 && s.zero != ""):
	case ranged && !(number >= s.min && number <= s.max), // a NaN is in no range
		s.kind == text && !s.allows(v.text),
		s.kind == list && len(v.list) > listMax:
		return s.wrong(s.show(v))
	}
	for _, t := range append(v.list, v.text) {
		if len(t) > textMax || strings.ContainsFunc(t, func(r rune) bool { return r < ' ' || r == 0x7f || r == 0xfffd }) {
			return s.wrong(strconv.Quote(t))
		}
	}
	return nil
}

// choice returns the choice that matches v, ignoring case, or else v.
func (s *setting) choice(v string) string {
	for _, c := range s.choices {
		if strings.EqualFold(v, c) {
			return c
		}
	}
	return v
}

// allows reports whether a text is one of the choices.
func (s *setting) allows(v string) bool {
	for _, c := range s.choices {
		if v == c {
			return true
		}
	}
	return s.choices == nil
}

// wrong returns the error for an invalid value. The error lists the allowed values.
func (s *setting) wrong(given string) error {
	return fmt.Errorf("%s is not allowed; expected %s", given, s.allowed())
}

// allowed describes the allowed values.
func (s *setting) allowed() string {
	low, high := s.show(value{n: int64(s.min), f: s.min}), s.show(value{n: int64(s.max), f: s.max})
	also := ""
	if s.zero != "" {
		also = ", or " + s.show(value{}) + " for " + s.zero
	}
	switch s.kind {
	case truth:
		return "true or false"
	case integer:
		return "a whole number from " + low + " to " + high + also
	case fraction:
		return "a number from " + low + " to " + high + also
	case size:
		return "a size in B, KB, MB, GB or TB from " + low + " to " + high + also
	case duration:
		return "a time in s, m, h or d from " + low + " to " + high + also
	case list:
		return fmt.Sprintf("a list of strings, at most %d", listMax)
	}
	if s.choices != nil {
		return "one of " + strings.Join(quoted(s.choices), ", ")
	}
	return "a text" + also
}

// show formats a value for a config file.
func (s *setting) show(v value) string {
	switch s.kind {
	case truth:
		return strconv.FormatBool(v.truth)
	case integer:
		return strconv.FormatInt(v.n, 10)
	case fraction:
		t := strconv.FormatFloat(v.f, 'f', -1, 64)
		if !strings.ContainsAny(t, ".") && v.f == math.Trunc(v.f) {
			t += ".0"
		}
		return t
	case list:
		return "[" + strings.Join(quoted(v.list), ", ") + "]"
	case size:
		for _, u := range sizeUnits {
			if v.n%u.bytes == 0 && v.n != 0 {
				return strconv.Quote(strconv.FormatInt(v.n/u.bytes, 10) + u.name)
			}
		}
		return `"0B"`
	case duration:
		for _, u := range timeUnits {
			if v.n%u.seconds == 0 && v.n != 0 {
				return strconv.Quote(strconv.FormatInt(v.n/u.seconds, 10) + u.name)
			}
		}
		return `"0s"`
	}
	return quote(v.text)
}

// quote formats a TOML basic string. The method `check` ensures that there are no control characters.
func quote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}

func quoted(texts []string) []string {
	out := make([]string, len(texts))
	for i, t := range texts {
		out[i] = quote(t)
	}
	return out
}

// period returns the value of a duration setting.
func (v value) period() time.Duration { return time.Duration(v.n) * time.Second }

// initialValue is the default.
func (s *setting) initialValue() value {
	v, err := s.parse(s.initial)
	if err != nil {
		panic("BUG: config: the default of " + s.name + ": " + err.Error())
	}
	return v
}
