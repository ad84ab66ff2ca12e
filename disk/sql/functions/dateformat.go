package functions

import (
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/locale"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// appendNumber appends n, padded with leading zeros.
func appendNumber(dst []byte, n, width int) []byte {
	for ; width > 1 && n < pow10(width-1); width-- {
		dst = append(dst, '0')
	}
	return strconv.AppendInt(dst, int64(n), 10)
}

func pow10(n int) int {
	p := 1
	for ; n > 0; n-- {
		p *= 10
	}
	return p
}

// formatter formats a temporal value for DATE_FORMAT and TIME_FORMAT.
type formatter struct {
	m        *values.Temporal
	timeOnly bool // a time without a date
	*locale.Names
}

// dateLetters holds the format specifiers that are invalid for a time without a date.
const dateLetters = "WaDjUuVvXxw"

// appendFormat appends the formatted value. ok is false if the format needs a part that the value lacks.
func (t *formatter) appendFormat(dst, format []byte) (_ []byte, ok bool) {
	if t.m.Negative {
		dst = append(dst, '-')
	}
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i+1 == len(format) {
			dst = append(dst, format[i])
			continue
		}
		i++
		if t.timeOnly && containsByte(dateLetters, format[i]) {
			return dst, false
		}
		if dst, ok = t.appendPart(dst, format[i]); !ok {
			return dst, false
		}
	}
	return dst, true
}

func containsByte(s string, c byte) bool {
	for i := range len(s) {
		if s[i] == c {
			return true
		}
	}
	return false
}

func (t *formatter) appendPart(dst []byte, letter byte) (_ []byte, ok bool) {
	m := t.m
	twelve := (m.Hour%24+11)%12 + 1
	switch letter {
	case 'Y':
		return appendNumber(dst, m.Year, 4), true
	case 'y':
		return appendNumber(dst, m.Year%100, 2), true
	case 'm':
		return appendNumber(dst, m.Month, 2), true
	case 'c':
		return appendNumber(dst, m.Month, 1), true
	case 'd':
		return appendNumber(dst, m.Day, 2), true
	case 'e':
		return appendNumber(dst, m.Day, 1), true
	case 'H':
		return appendNumber(dst, m.Hour, 2), true
	case 'k':
		return appendNumber(dst, m.Hour, 1), true
	case 'h', 'I':
		return appendNumber(dst, twelve, 2), true
	case 'l':
		return appendNumber(dst, twelve, 1), true
	case 'i':
		return appendNumber(dst, m.Minute, 2), true
	case 's', 'S':
		return appendNumber(dst, m.Second, 2), true
	case 'f':
		return appendNumber(dst, m.Micros, 6), true
	case 'p':
		return append(dst, meridiem(m.Hour)...), true
	case 'T':
		dst = appendNumber(dst, m.Hour, 2)
		return append(dst, m.MinutesSeconds()...), true
	case 'r':
		dst = append(appendNumber(dst, twelve, 2), m.MinutesSeconds()...)
		return append(append(dst, ' '), meridiem(m.Hour)...), true
	}
	return t.appendDay(dst, letter)
}

func meridiem(hour int) string {
	if hour%24 < 12 {
		return "AM"
	}
	return "PM"
}

// appendDay appends the specifiers that need calendar computations.
func (t *formatter) appendDay(dst []byte, letter byte) (_ []byte, ok bool) {
	m := t.m
	switch letter {
	case 'M', 'b':
		if m.Month == 0 {
			return dst, false
		}
		return append(dst, namesFor(t.Names, letter)[m.Month-1]...), true
	case 'W', 'a', 'w':
		if m.Month == 0 && m.Year == 0 {
			return dst, false
		}
		if letter == 'w' {
			return appendNumber(dst, values.Weekday(m.DayNumber(), true), 1), true
		}
		day := values.Weekday(m.DayNumber(), false)
		return append(dst, namesFor(t.Names, letter)[day]...), true
	case 'D':
		return append(appendNumber(dst, m.Day, 1), ordinal(m.Day)...), true
	case 'j':
		return appendNumber(dst, dayOfYear(m), 3), true
	}
	mode, isWeek := weekLetters[letter]
	if !isWeek {
		return append(dst, letter), true
	}
	n, year := m.Week(mode)
	if letter|0x20 == 'x' {
		return appendNumber(dst, year, 4), true
	}
	return appendNumber(dst, n, 2), true
}

var weekLetters = map[byte]int{
	'U': values.WeekFull, 'u': values.WeekMonday,
	'V': values.WeekYear | values.WeekFull, 'v': values.WeekYear | values.WeekMonday,
	'X': values.WeekYear | values.WeekFull, 'x': values.WeekYear | values.WeekMonday,
}

func ordinal(day int) string {
	if day/10 != 1 {
		switch day % 10 {
		case 1:
			return "st"
		case 2:
			return "nd"
		case 3:
			return "rd"
		}
	}
	return "th"
}

// formatLengths holds the maximum output length of each format specifier. Unlisted ones produce one character.
var formatLengths = map[byte]int{'M': 64, 'W': 64, 'a': 32, 'b': 32, 'D': 4, 'Y': 4, 'x': 4, 'X': 4, 'j': 3, 'k': 7, 'H': 7, 'r': 11, 'T': 8, 'f': 6,
	'U': 2, 'u': 2, 'V': 2, 'v': 2, 'y': 2, 'm': 2, 'd': 2, 'h': 2, 'I': 2, 'i': 2, 'l': 2, 'p': 2, 'S': 2, 's': 2, 'c': 2, 'e': 2}

func prepareFormat(c *Call, s *eval.Session) error {
	won := connectionDerivation(s)
	won.Coercibility = c.argType(1).Coercibility
	length := c.argLength(1) * 10
	if l, ok := c.Args[1].(*eval.Literal); ok && l.Value.Kind == values.String {
		length = 0
		format := l.Value.Bytes()
		names, _ := locale.LookupNames(s.TimeNames)
		won.ASCII = !hasNonASCII(string(format))
		for i := 0; i < len(format); i++ {
			if format[i] == '%' && i+1 < len(format) {
				i++
				length += max(formatLengths[format[i]], 1)
				won.ASCII = won.ASCII && !slices.ContainsFunc(namesFor(names, format[i]), hasNonASCII)
			} else {
				length++
			}
		}
	}
	c.setStringType(length, won)
	c.typ.Nullable, c.typ.Decimals = true, 0
	return nil
}

func hasNonASCII(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// namesFor returns the month or day names that a format specifier chooses from, or nil for another specifier.
func namesFor(names *locale.Names, letter byte) []string {
	switch letter {
	case 'M':
		return names.Months
	case 'b':
		return names.ShortMonths
	case 'W':
		return names.Days
	case 'a':
		return names.ShortDays
	}
	return nil
}

func dateFormat(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalDate(c.Args[0], anyDate)
	if !ok {
		return values.Value{}
	}
	return c.formatTemporal(ctx, formatter{m: &m})
}

func timeFormat(c *Call, ctx *eval.Context) values.Value {
	m, ok := ctx.EvalTimeForExtract(c.Args[0])
	if !ok {
		return values.Value{}
	}
	m.Year, m.Month, m.Day = 0, 0, 0
	return c.formatTemporal(ctx, formatter{m: &m, timeOnly: true})
}

func (c *Call) formatTemporal(ctx *eval.Context, t formatter) values.Value {
	format, ok := c.evalASCII(ctx, 1)
	if !ok || len(format) == 0 {
		return values.Value{}
	}
	t.Names = namesOf(ctx)
	inUTF8 := t.Names != locale.English() || collation.IsWide(c.typ.Collation)
	if id := c.argType(1).Collation; inUTF8 && !collation.IsWide(id) { // evalASCII has already converted a format that was in a wide character set
		format = collation.CharsetOf(id).AppendUTF8(ctx.Buffer(len(format)), format)
	}
	text, ok := t.appendFormat(ctx.Buffer(int(min(c.typ.Length, 1<<10))), format)
	if !ok {
		return values.Value{}
	}
	if inUTF8 {
		text = ctx.ConvertCharset(text, utf8General, c.typ.Collation)
	}
	return values.OfString(text)
}

// formatType returns the result type of STR_TO_DATE for a format. The type is DATE, TIME or DATETIME.
func formatType(format []byte) disk.Type {
	const dates, clocks = "MVUXYWabcjmvuxyw", "HISThiklrsf"
	date, clock := false, false
	for i := 0; i+1 < len(format); i++ {
		if format[i] == '%' {
			i++
			date = date || containsByte(dates, format[i])
			clock = clock || containsByte(clocks, format[i])
		}
	}
	switch {
	case clock && date:
		return disk.TypeDateTime
	case clock:
		return disk.TypeTime
	}
	return disk.TypeDate
}
