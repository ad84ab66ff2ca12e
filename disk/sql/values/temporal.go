package values

// Temporal is a DATE, a DATETIME, or a TIME of up to 838 hours. Its parts may be zero where sql_mode allows it.
type Temporal struct {
	Year, Month, Day             int
	Hour, Minute, Second, Micros int
	Negative                     bool
}

// Bit positions in a packed Temporal. Packed values sort as numbers. A duration's hours extend into the day's bits.
const (
	microBits  = 20
	secondAt   = microBits
	minuteAt   = secondAt + 6
	hourAt     = minuteAt + 6
	dayAt      = hourAt + 5
	monthAt    = dayAt + 5
	monthsYear = 13
)

func (m *Temporal) pack() uint64 {
	n := int64(m.Year*monthsYear+m.Month)<<monthAt | int64(m.Day)<<dayAt
	n += int64(m.Hour)<<hourAt | int64(m.Minute)<<minuteAt | int64(m.Second)<<secondAt | int64(m.Micros)
	if m.Negative {
		n = -n
	}
	return uint64(n)
}

func (m *Temporal) unpack(bits uint64) {
	n := int64(bits)
	if n < 0 {
		m.Negative, n = true, -n
	}
	months := int(n >> monthAt)
	m.Year, m.Month = months/monthsYear, months%monthsYear
	m.Hour = int(n>>hourAt) & 31
	m.Day = int(n>>dayAt) & 31
	if months == 0 { // a duration or a zero date: the day's bits are part of the hours
		m.Hour, m.Day = m.Hour+m.Day<<5, 0
	}
	m.Minute, m.Second, m.Micros = int(n>>minuteAt)&63, int(n>>secondAt)&63, int(n)&(1<<microBits-1)
}

// DateNumber returns YYYYMMDD, and TimeNumber returns HHMMSS.
func (m *Temporal) DateNumber() int64 { return int64(m.Year*10000 + m.Month*100 + m.Day) }
func (m *Temporal) TimeNumber() int64 { return int64(m.Hour*10000 + m.Minute*100 + m.Second) }

// HasDate reports whether any part of the date is nonzero.
func (m *Temporal) HasDate() bool { return m.Year|m.Month|m.Day != 0 }

// HasTime reports whether any part of the time is nonzero.
func (m *Temporal) HasTime() bool { return m.Hour|m.Minute|m.Second|m.Micros != 0 }

// DateOnly is the date without its time.
func (m *Temporal) DateOnly() Temporal { return Temporal{Year: m.Year, Month: m.Month, Day: m.Day} }

// AppendDate writes YYYY-MM-DD.
func (m *Temporal) AppendDate(dst []byte) []byte {
	dst = append(appendDigits(dst, m.Year, 4), '-')
	dst = append(appendDigits(dst, m.Month, 2), '-')
	return appendDigits(dst, m.Day, 2)
}

// AppendTime writes HH:MM:SS, and microseconds if there are any.
func (m *Temporal) AppendTime(dst []byte) []byte {
	if m.Negative {
		dst = append(dst, '-')
	}
	dst = append(appendDigits(dst, m.Hour, 2), ':')
	dst = append(appendDigits(dst, m.Minute, 2), ':')
	dst = appendDigits(dst, m.Second, 2)
	if m.Micros != 0 {
		dst = appendDigits(append(dst, '.'), m.Micros, 6)
	}
	return dst
}

// AppendText appends the parts that belong to the given kind.
func (m *Temporal) AppendText(dst []byte, kind Kind) []byte {
	switch kind {
	case Date:
		return m.AppendDate(dst)
	case Time:
		return m.AppendTime(dst)
	}
	return m.AppendTime(append(m.AppendDate(dst), ' '))
}

// IsLeapYear reports whether a year has 366 days. The year 0 has 365.
func IsLeapYear(year int) bool { return year%4 == 0 && (year%100 != 0 || year%400 == 0 && year != 0) }

// DaysInMonth returns the number of days in a month.
func DaysInMonth(year, month int) int {
	switch month {
	case 2:
		if IsLeapYear(year) {
			return 29
		}
		return 28
	case 4, 6, 9, 11:
		return 30
	}
	return 31
}

// DayNumber is TO_DAYS: the days since the year 0.
func DayNumber(year, month, day int) int {
	if year == 0 && month == 0 {
		return 0
	}
	n := 365*year + 31*(month-1) + day
	if month > 2 { // correct for earlier months that have fewer than 31 days
		n -= (month*4 + 23) / 10
	} else {
		year--
	}
	return n + year/4 - (year/100+1)*3/4
}

// DayNumber returns TO_DAYS of the date.
func (m *Temporal) DayNumber() int { return DayNumber(m.Year, m.Month, m.Day) }

const (
	dayNumberMin    = 366     // of the year 1
	dayNumberMax    = 3652424 // 9999-12-31
	daysPer400Years = 146097
	SecondsPerDay   = 86400
)

// SetDays sets the date from a day number. A number out of range gives the zero date.
func (m *Temporal) SetDays(number int) {
	m.Year, m.Month, m.Day = 0, 0, 0
	if number < dayNumberMin || number > dayNumberMax+75 {
		return
	}
	year := number * 400 / daysPer400Years
	for DayNumber(year+1, 1, 1) <= number {
		year++
	}
	for DayNumber(year, 1, 1) > number {
		year--
	}
	day := number - DayNumber(year, 1, 1) + 1
	month := 1
	for day > DaysInMonth(year, month) {
		day -= DaysInMonth(year, month)
		month++
	}
	m.Year, m.Month, m.Day = year, month, day
}

// DayNumberMax is the last day that a date can have.
const DayNumberMax = dayNumberMax

// Weekday returns the day of the week. 0 is Monday, or Sunday if sundayFirst is set.
func Weekday(dayNumber int, sundayFirst bool) int {
	if sundayFirst {
		return (dayNumber + 6) % 7
	}
	return (dayNumber + 5) % 7
}

// Mode bits of Week. In the argument of WEEK(), the last bit is inverted when weeks begin on Sunday.
const (
	WeekMonday = 1 // weeks begin on Monday
	WeekYear   = 2 // days before the year's first week belong to the last week of the previous year
	WeekFull   = 4 // the first week is the first one that begins in the year, instead of the first one with four days in the year
)

// WeekMode turns the argument of WEEK() into the mode bits of Week.
func WeekMode(argument int) int {
	mode := argument & 7
	if mode&WeekMonday == 0 {
		mode ^= WeekFull
	}
	return mode
}

// Week returns the number of the date's week, and the year that the week belongs to.
func (m *Temporal) Week(mode int) (week, year int) {
	number, year := m.DayNumber(), m.Year
	start := firstWeek(year, mode)
	if number < start && m.Month != 1 { // a date with zero parts: 5.5 computes its days as unsigned
		next := Weekday(DayNumber(year+1, 1, 1), mode&WeekMonday == 0)
		if mode&WeekYear != 0 && (mode&WeekFull == 0 && next < 4 || mode&WeekFull != 0 && next == 0) {
			return 1, year + 1
		}
		return int(uint32(number-start)/7) + 1, year
	}
	if number < start {
		if mode&WeekYear == 0 {
			return 0, year
		}
		year--
		start = firstWeek(year, mode)
	} else if mode&WeekYear != 0 && number >= firstWeek(year+1, mode) {
		return 1, year + 1
	}
	return (number-start)/7 + 1, year
}

// firstWeek is the day on which a year's first week begins.
func firstWeek(year, mode int) int {
	first := DayNumber(year, 1, 1)
	weekday := Weekday(first, mode&WeekMonday == 0)
	if mode&WeekFull != 0 && weekday != 0 || mode&WeekFull == 0 && weekday >= 4 {
		return first + 7 - weekday
	}
	return first - weekday
}

// TimeMicros returns the time of day or duration in microseconds.
func (m *Temporal) TimeMicros() int64 {
	return int64(m.Hour*3600+m.Minute*60+m.Second)*1000000 + int64(m.Micros)
}

// SetTimeMicros sets the time from microseconds.
func (m *Temporal) SetTimeMicros(micros int64) {
	seconds := int(micros / 1000000)
	m.Hour, m.Minute, m.Second, m.Micros = seconds/3600, seconds/60%60, seconds%60, int(micros%1000000)
}

// MinutesSeconds formats the part after the hours as ":MM:SS".
func (m *Temporal) MinutesSeconds() string {
	b := appendDigits([]byte{':'}, m.Minute, 2)
	return string(appendDigits(append(b, ':'), m.Second, 2))
}
