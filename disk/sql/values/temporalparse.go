package values

import "math"

// DateMode is a set of flags that determine which dates are accepted.
type DateMode uint8

const (
	AllowZeroParts DateMode = 1 << iota // 2010-00-00
	AllowInvalid                        // 2010-02-31
	NoZeroParts                         // overrides AllowZeroParts
	NoZeroDate
	requireDateTime // only a date with a time; for callers that otherwise parse a time
)

// TimeWarning describes what was wrong with a value that was parsed as a date or time.
type TimeWarning uint8

const (
	TimeOK         TimeWarning = iota
	TimeTruncated              // part of the input was ignored
	TimeOutOfRange             // the value is out of range
)

// Valid reports whether the rules allow a date. Its parts must already be within their ranges.
func (m *Temporal) Valid(rules DateMode) bool {
	if !m.HasDate() && !m.HasTime() {
		return rules&NoZeroDate == 0
	}
	if (rules&NoZeroParts != 0 || rules&AllowZeroParts == 0) && (m.Month == 0 || m.Day == 0) {
		return false
	}
	return rules&AllowInvalid != 0 || m.Month == 0 || m.Day <= DaysInMonth(m.Year, m.Month)
}

func (m *Temporal) inRange() bool {
	return m.Year <= 9999 && m.Month <= 12 && m.Day <= 31 && m.Hour <= 23 && m.Minute <= 59 && m.Second <= 59
}

func isPunctuation(c byte) bool {
	return c > ' ' && c < 0x7f && !isDigit(c) && (c|0x20 < 'a' || c|0x20 > 'z')
}

// dateParts holds the numbers scanned from a date string (year, month, day, hour, minute, second and microseconds).
type dateParts struct {
	values, widths [7]int
	count          int
	compact        bool // digits without delimiters
	yearWidth      int
	split, blank   bool // split: the parts had separators; blank: a separator was white space
	end            int
	nonzero        bool
}

// scan reads as many parts as possible. ok is false if the string cannot be a date.
func (p *dateParts) scan(text []byte, at int) (ok bool) {
	head := at
	for head < len(text) && (isDigit(text[head]) || text[head] == 'T') {
		head++
	}
	digits := head - at
	p.compact = head == len(text) || text[head] == '.'
	p.yearWidth = 2
	if digits == 4 || digits == 8 || digits >= 14 {
		p.yearWidth = 4
	}
	width := p.yearWidth
	i := 0
	for ; i < len(p.values) && at < len(text) && isDigit(text[at]); i++ {
		from, n := at, 0
		for ; at < len(text) && isDigit(text[at]) && (at-from < width || !p.compact && i != 6); at++ {
			n = min(n*10+int(text[at]-'0'), 1e7)
		}
		if n > 999999 {
			return false
		}
		p.values[i], p.widths[i], p.nonzero = n, at-from, p.nonzero || n != 0
		p.end, width = at, 2
		switch {
		case at == len(text):
		case i == 2 && text[at] == 'T':
			at++
		case i == 5:
			if text[at] == '.' {
				at, width = at+1, 6
			}
		default:
			for ; at < len(text) && (isSpace(text[at]) || isPunctuation(text[at])); at++ {
				if isSpace(text[at]) {
					if i != 2 {
						return false
					}
					p.blank = true
				}
				p.split = true
			}
			p.end = at
		}
	}
	p.count = i
	return true
}

// toTemporal builds a date from the parts.
func (p *dateParts) toTemporal() (m Temporal) {
	if !p.compact {
		p.yearWidth = p.widths[0]
	}
	v := &p.values
	for n := p.widths[6]; n < 6; n++ {
		v[6] *= 10
	}
	m = Temporal{Year: v[0], Month: v[1], Day: v[2], Hour: v[3], Minute: v[4], Second: v[5], Micros: v[6]}
	if p.yearWidth == 2 && p.nonzero {
		m.Year = FullYear(m.Year)
	}
	return m
}

// FullYear adds the century to a two-digit year.
func FullYear(year int) int {
	if year < 70 {
		return year + 2000
	}
	return year + 1900
}

// ParseDateTime parses a date with an optional time. Any punctuation may separate the parts. kind is Null if the
// string is not a date.
func ParseDateTime(text []byte, rules DateMode) (m Temporal, kind Kind, flaw TimeWarning) {
	at := 0
	for at < len(text) && isSpace(text[at]) {
		at++
	}
	var p dateParts
	if at == len(text) || !isDigit(text[at]) || !p.scan(text, at) || rules&requireDateTime != 0 && p.split && !p.blank {
		return m, Null, TimeTruncated
	}
	m = p.toTemporal()
	rest := !isAllSpace(text[p.end:])
	if p.count < 3 || !m.inRange() {
		if p.nonzero || rest {
			return Temporal{}, badDate, TimeTruncated
		}
		return Temporal{}, badDate, TimeOK
	}
	if !m.Valid(rules) {
		if p.nonzero {
			flaw = TimeOutOfRange
		}
		return Temporal{}, badDate, flaw
	}
	if rest {
		flaw = TimeTruncated
	}
	if p.count <= 3 {
		return m, Date, flaw
	}
	return m, DateTime, flaw
}

// badDate is the kind of a value that has the form of a date but is invalid.
const badDate Kind = 255

const (
	hoursMax = 838
	TimeMax  = hoursMax*10000 + 5959
)

// ClampTime limits a duration to the range of TIME. ok is false if the minutes or seconds are invalid.
func (m *Temporal) ClampTime() (flaw TimeWarning, ok bool) {
	if m.Minute > 59 || m.Second > 59 {
		return TimeOK, false
	}
	if m.Hour < hoursMax || m.Hour == hoursMax && (m.Minute != 59 || m.Second != 59 || m.Micros == 0) {
		return TimeOK, true
	}
	*m = Temporal{Hour: hoursMax, Minute: 59, Second: 59, Negative: m.Negative}
	return TimeOutOfRange, true
}

// FoldDays adds the days of a duration to its hours.
func (m *Temporal) FoldDays() { m.Hour, m.Day = m.Hour+24*m.Day, 0 }

// ParseTime parses a duration, either [days] hours:minutes:seconds or a single number, and keeps the days separate.
// kind is DateTime for a date with a time, and Null for invalid input.
func ParseTime(text []byte) (m Temporal, kind Kind, flaw TimeWarning) {
	at := 0
	for at < len(text) && isSpace(text[at]) {
		at++
	}
	negative := at < len(text) && text[at] == '-'
	if negative {
		at++
	}
	if at == len(text) {
		return m, Null, TimeOK
	}
	if len(text)-at >= 12 {
		full, kind, cut := ParseDateTime(text[at:], AllowZeroParts|requireDateTime)
		if kind == badDate {
			return m, Null, cut
		}
		if kind != Null {
			full.Negative = negative
			return full, kind, cut
		}
	}
	parts, at := scanDuration(text, at)
	micros, end, more := scanMicros(text, at)
	if parts[0] > math.MaxUint32 || parts[1] > math.MaxUint32 || parts[2] > math.MaxUint32 || parts[3] > math.MaxUint32 || exponentAt(text[end:]) {
		return m, Null, TimeOK
	}
	m = Temporal{Day: parts[0], Hour: parts[1], Minute: parts[2], Second: parts[3], Micros: micros, Negative: negative}
	whole := m
	whole.FoldDays()
	flaw, ok := whole.ClampTime()
	if !ok {
		return m, Null, flaw
	}
	if flaw != TimeOK {
		m = whole
	}
	if flaw == TimeOK && (more || !isAllSpace(text[end:])) {
		flaw = TimeTruncated
	}
	return m, Time, flaw
}

func scanInt(text []byte, at int) (n, end int) {
	for ; at < len(text) && isDigit(text[at]); at++ {
		n = min(n*10+int(text[at]-'0'), math.MaxInt64/100)
	}
	return n, at
}

// scanDuration reads days, hours, minutes and seconds.
func scanDuration(text []byte, at int) (parts [4]int, end int) {
	n, at := scanInt(text, at)
	next := at
	for next < len(text) && isSpace(text[next]) {
		next++
	}
	i := 1
	switch {
	case len(text)-next > 1 && next != at && isDigit(text[next]):
		parts[0] = n
	case len(text)-next > 1 && text[next] == ':' && isDigit(text[next+1]):
		parts[1], i = n, 2
		next++
	default:
		return [4]int{0, n / 10000, n / 100 % 100, n % 100}, next
	}
	for {
		parts[i], next = scanInt(text, next)
		i++
		if i == 4 || len(text)-next < 2 || text[next] != ':' || !isDigit(text[next+1]) {
			return parts, next
		}
		next++
	}
}

// scanMicros reads a fraction of a second. The result `more` reports that it has more than six digits.
func scanMicros(text []byte, at int) (micros, end int, more bool) {
	if len(text)-at < 2 || text[at] != '.' || !isDigit(text[at+1]) {
		return 0, at, false
	}
	digits := 0
	for at++; at < len(text) && isDigit(text[at]); at++ {
		if digits < 6 {
			micros = micros*10 + int(text[at]-'0')
		}
		digits++
	}
	for n := digits; n < 6; n++ {
		micros *= 10
	}
	return micros, at, digits > 6
}

func exponentAt(text []byte) bool {
	if len(text) < 2 || text[0]|0x20 != 'e' {
		return false
	}
	return isDigit(text[1]) || (text[1] == '-' || text[1] == '+') && len(text) > 2 && isDigit(text[2])
}

// DateTimeOfNumber interprets a number as YYYYMMDD, YYMMDDHHMMSS or a similar form. kind is as for ParseDateTime.
func DateTimeOfNumber(n int64, rules DateMode) (m Temporal, kind Kind, flaw TimeWarning) {
	kind = DateTime
	switch {
	case n == 0 || n >= 10000101000000:
	case n < 101:
		return m, badDate, TimeTruncated
	case n <= 991231:
		if n > 691231 && n < 700101 {
			return m, badDate, TimeTruncated
		}
		kind, n = Date, (int64(FullYear(int(n/10000)))*10000+n%10000)*1e6
	case n < 10000101 && rules&AllowZeroParts == 0:
		return m, badDate, TimeTruncated
	case n <= 99991231:
		kind, n = Date, n*1e6
	case n < 101000000 || n > 691231235959 && n < 700101000000:
		return m, badDate, TimeTruncated
	case n <= 991231235959:
		n = int64(FullYear(int(n/1e10)))*1e10 + n%1e10
	}
	date, clock := int(n/1e6), int(n%1e6)
	m = Temporal{Year: date / 10000, Month: date / 100 % 100, Day: date % 100, Hour: clock / 10000, Minute: clock / 100 % 100, Second: clock % 100}
	if m.inRange() && m.Valid(rules) {
		return m, kind, TimeOK
	}
	if n == 0 {
		return Temporal{}, badDate, TimeOK
	}
	return Temporal{}, badDate, TimeTruncated
}

// TimeOfNumber interprets a number as HHMMSS, or a larger one as a date with a time.
func TimeOfNumber(n int64) (m Temporal, kind Kind, flaw TimeWarning) {
	if n > TimeMax && n >= 10000000000 {
		if m, kind, flaw = DateTimeOfNumber(n, AllowZeroParts); kind == DateTime {
			return m, kind, flaw
		}
	}
	if n < 0 {
		m.Negative, n = true, -n
	}
	if n > TimeMax || n < 0 {
		return Temporal{Hour: hoursMax, Minute: 59, Second: 59, Negative: m.Negative}, Time, TimeOutOfRange
	}
	m.Hour, m.Minute, m.Second = int(n/10000), int(n/100%100), int(n%100)
	if m.Minute > 59 || m.Second > 59 {
		return Temporal{}, Null, TimeTruncated
	}
	return m, Time, TimeOK
}
