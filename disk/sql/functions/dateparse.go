package functions

import (
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/locale"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// dateParser parses a string according to a format, for STR_TO_DATE.
type dateParser struct {
	text             []byte
	m                values.Temporal
	twelveHour       bool // the 12-hour clock is used
	afternoon        int
	weekday, yearDay int
	week, weekYear   int  // -1: not given
	sunday, strict   bool // sunday: weeks begin on Sunday; strict: the week number needs a week-based year
	sundayYear       bool
}

func (p *dateParser) skipSpace() {
	for len(p.text) > 0 && (p.text[0] == ' ' || p.text[0] >= '\t' && p.text[0] <= '\r') {
		p.text = p.text[1:]
	}
}

// parseNumber reads a number of up to `width` characters, of which the first may be a plus sign.
func (p *dateParser) parseNumber(width int) (n, digits int, ok bool) {
	if len(p.text) > 0 && p.text[0] == '+' {
		digits++
	}
	sign := digits
	for digits < min(width, len(p.text)) && p.text[digits] >= '0' && p.text[digits] <= '9' {
		n = n*10 + int(p.text[digits]-'0')
		digits++
	}
	p.text = p.text[digits:]
	return n, digits, digits > sign
}

// parseWord reads a word that is the beginning of exactly one of the names, and returns that name's 1-based index.
// If `letters` is not 0, the names are abbreviated to that length.
func (p *dateParser) parseWord(names []string, letters int) (n int, ok bool) {
	length := 0
	for length < len(p.text) && isClass('@', p.text[length]) {
		length++
	}
	for i, name := range names {
		if length > len(name) || letters > 0 && length > letters || !strings.EqualFold(string(p.text[:length]), name[:length]) {
			continue
		}
		if n > 0 {
			return 0, false
		}
		n = i + 1
	}
	p.text = p.text[length:]
	return n, n > 0
}

func (p *dateParser) parse(format []byte) (ok bool) {
	for i := 0; i < len(format); i++ {
		if p.skipSpace(); len(p.text) == 0 {
			break
		}
		switch {
		case format[i] == '%' && i+1 < len(format):
			i++
			if !p.parseSpecifier(format[i]) {
				return false
			}
		case format[i] == ' ' || format[i] >= '\t' && format[i] <= '\r':
		case p.text[0] != format[i]:
			return false
		default:
			p.text = p.text[1:]
		}
	}
	return true
}

func (p *dateParser) parseSpecifier(letter byte) (ok bool) {
	m := &p.m
	switch letter {
	case 'Y':
		n, digits, ok := p.parseNumber(4)
		if m.Year = n; digits <= 2 {
			m.Year = values.FullYear(n)
		}
		return ok
	case 'y':
		n, _, ok := p.parseNumber(2)
		m.Year = values.FullYear(n)
		return ok
	case 'm', 'c':
		m.Month, _, ok = p.parseNumber(2)
	case 'M':
		m.Month, ok = p.parseWord(locale.English().Months, 0)
	case 'b':
		m.Month, ok = p.parseWord(locale.English().Months, 3)
	case 'd', 'e':
		m.Day, _, ok = p.parseNumber(2)
	case 'D':
		m.Day, _, ok = p.parseNumber(2)
		p.text = p.text[min(2, len(p.text)):]
	case 'h', 'I', 'l':
		p.twelveHour = true
		m.Hour, _, ok = p.parseNumber(2)
	case 'k', 'H':
		m.Hour, _, ok = p.parseNumber(2)
	case 'i':
		m.Minute, _, ok = p.parseNumber(2)
	case 's', 'S':
		m.Second, _, ok = p.parseNumber(2)
	case 'f':
		n, digits, ok := p.parseNumber(6)
		for m.Micros = n; digits < 6; digits++ {
			m.Micros *= 10
		}
		return ok
	case 'p':
		n := min(2, len(p.text))
		half := strings.ToUpper(string(p.text[:n]))
		if p.text, p.afternoon = p.text[n:], 0; half == "PM" {
			p.afternoon = 12
		}
		return (half == "AM" || half == "PM") && p.twelveHour
	case 'r':
		return p.parse([]byte("%I:%i:%S %p"))
	case 'T':
		return p.parse([]byte("%H:%i:%S"))
	default:
		return p.parseCalendarSpecifier(letter)
	}
	return ok
}

// parseCalendarSpecifier parses the specifiers for weeks and weekdays, and those that only skip characters.
func (p *dateParser) parseCalendarSpecifier(letter byte) (ok bool) {
	switch letter {
	case 'W':
		p.weekday, ok = p.parseWord(locale.English().Days, 0)
	case 'a':
		p.weekday, ok = p.parseWord(locale.English().Days, 3)
	case 'w':
		p.weekday, _, ok = p.parseNumber(1)
		if ok = ok && p.weekday < 7; p.weekday == 0 {
			p.weekday = 7
		}
	case 'j':
		p.yearDay, _, ok = p.parseNumber(3)
	case 'V', 'U', 'v', 'u':
		p.sunday, p.strict = letter == 'U' || letter == 'V', letter|0x20 == 'v'
		p.week, _, ok = p.parseNumber(2)
		ok = ok && p.week <= 53 && (p.week > 0 || !p.strict)
	case 'X', 'x':
		p.sundayYear = letter == 'X'
		p.weekYear, _, ok = p.parseNumber(4)
	case '.', '@', '#':
		for len(p.text) > 0 && isClass(letter, p.text[0]) {
			p.text = p.text[1:]
		}
		return true
	}
	return ok
}

func isClass(letter, c byte) bool {
	digit, alpha := c >= '0' && c <= '9', c|0x20 >= 'a' && c|0x20 <= 'z'
	switch letter {
	case '#':
		return digit
	case '@':
		return alpha
	}
	return c > ' ' && c < 0x7f && !digit && !alpha
}

// finish builds a date from the parsed fields.
func (p *dateParser) finish() (ok bool) {
	m := &p.m
	if p.twelveHour {
		if m.Hour > 12 || m.Hour < 1 {
			return false
		}
		m.Hour = m.Hour%12 + p.afternoon
	}
	if p.yearDay > 0 && !p.setDays(values.DayNumber(m.Year, 1, 1)+p.yearDay-1) {
		return false
	}
	if p.week >= 0 && p.weekday > 0 {
		if p.strict && (p.weekYear < 0 || p.sundayYear != p.sunday) || !p.strict && p.weekYear >= 0 {
			return false
		}
		if !p.setDays(p.dayOfWeek()) {
			return false
		}
	}
	return m.Month <= 12 && m.Day <= 31 && m.Hour <= 23 && m.Minute <= 59 && m.Second <= 59
}

func (p *dateParser) setDays(number int) bool {
	if number <= 0 || number > values.DayNumberMax {
		return false
	}
	p.m.SetDays(number)
	return true
}

func (p *dateParser) dayOfWeek() int {
	year := p.m.Year
	if p.strict {
		year = p.weekYear
	}
	first := values.DayNumber(year, 1, 1)
	begins := values.Weekday(first, p.sunday)
	day, late := p.weekday-1, begins > 3
	if p.sunday {
		day, late = p.weekday%7, begins != 0
	}
	if late {
		first += 7
	}
	return first - begins + (p.week-1)*7 + day
}

func prepareStrToDate(c *Call, s *eval.Session) error {
	column := disk.TypeDateTime
	if eval.IsFoldable(c.Args[1]) {
		if format, ok, err := s.EvalForPlan(c.Args[1]); ok && err == nil { // an error recurs if the call is evaluated
			column = formatType(values.Narrow(format, c.argType(1)))
		}
	}
	if err := prepareTemporal(column, true)(c, s); err != nil {
		return err
	}
	c.typ.Decimals, c.typ.Coercibility = 0, values.CoercibilityCoercible // in string context it is a binary string
	return nil
}

func strToDate(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalASCII(ctx, 0)
	format, also := c.evalASCII(ctx, 1)
	if !ok || !also {
		return values.Value{}
	}
	p := dateParser{text: text, week: -1, weekYear: -1}
	if !p.parse(format) || !p.finish() || (p.lacksDatePart(ctx.Session) || c.isExactTime && !p.m.Valid(anyDate|ctx.Session.StoreOptions().DateMode&^values.NoZeroParts)) && c.typ.Column != disk.TypeTime {
		ctx.Warn(errno.WrongValueForType, "datetime", text, "str_to_date")
		return values.Value{}
	}
	if p.skipSpace(); len(p.text) > 0 {
		ctx.Warn(errno.TruncatedWrongValue, map[disk.Type]string{disk.TypeDate: "date", disk.TypeTime: "time", disk.TypeDateTime: "datetime"}[c.typ.Column], values.Printable(text))
	}
	switch c.typ.Column {
	case disk.TypeDate:
		m := p.m.DateOnly()
		return temporalAsString(ctx, values.OfDate(&m), false)
	case disk.TypeTime:
		p.m.Hour += 24 * p.m.Day
		p.m.Year, p.m.Month, p.m.Day = 0, 0, 0
		return temporalAsString(ctx, values.OfTime(&p.m), false)
	}
	if c.isExactTime && !p.m.HasDate() { // as text, a time on the zero date would fail NO_ZERO_IN_DATE
		return values.OfFractional(values.DateTime, p.m, c.typ.Fraction)
	}
	return temporalAsString(ctx, values.OfDateTime(&p.m), false)
}

// lacksDatePart reports whether the parsed date has a zero part that sql_mode forbids.
func (p *dateParser) lacksDatePart(s *eval.Session) bool {
	isPartial := p.m.Month == 0 || p.m.Day == 0
	if s.Mode&eval.ModeNoZeroDate != 0 {
		return isPartial || p.m.Year == 0 && s.Personality.HasRevisedFunctions()
	}
	return s.Mode&eval.ModeNoZeroInDate != 0 && isPartial && p.m.HasDate()
}
