package programs

import (
	"fmt"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An EventDefinition is an event as stored in mysql.event.
type EventDefinition struct {
	Attributes
	Schema, Name string
	At           time.Time // zero for a recurring event
	Every        int       // interval_value, counted in the unit's smallest part
	Unit         ast.Unit
	Starts, Ends time.Time // zero: none
	LastExecuted time.Time // zero: never
	Zone         string    // time_zone of the schedule
	Originator   uint32    // server_id of the server that created it
	Status       string    // ENABLED, DISABLED, SLAVESIDE_DISABLED
	Preserve     bool      // ON COMPLETION PRESERVE
	Comment      []byte
	Body         string // in the creator's character set
}

// DefineEvent builds the definition for CREATE EVENT. Times are interpreted in the Host's time zone.
func DefineEvent(h Host, e *ast.CreateEvent, schema string, c Attributes) (*EventDefinition, error) {
	d := &EventDefinition{Attributes: c, Schema: schema, Name: e.Name, Status: "ENABLED"}
	if e.Schema != "" {
		d.Schema = e.Schema
	}
	if e.Definer != nil && !e.Definer.Current {
		d.Definer = e.Definer.User + "@" + e.Definer.Host
	}
	return d, d.Alter(h, e)
}

var eventStatuses = map[string]string{"ENABLE": "ENABLED", "DISABLE": "DISABLED", "DISABLE ON SLAVE": "SLAVESIDE_DISABLED"}

// Alter applies ALTER EVENT. Attributes that the statement omits are unchanged.
func (d *EventDefinition) Alter(h Host, e *ast.CreateEvent) (err error) {
	if e.At != nil || e.Every != nil {
		if err := d.setSchedule(h, e); err != nil {
			return err
		}
	}
	if e.Preserve != "" {
		d.Preserve = e.Preserve == "PRESERVE"
	}
	if e.Status != "" {
		d.Status = eventStatuses[e.Status]
	}
	if e.Comment != nil {
		d.Comment = e.Comment
	}
	if e.Body != nil {
		d.Body = e.Text
	}
	if e.RenameTo != nil {
		d.Name = e.RenameTo.Name
		if e.RenameTo.Schema != "" {
			d.Schema = e.RenameTo.Schema
		}
	}
	return nil
}

func (d *EventDefinition) setSchedule(h Host, e *ast.CreateEvent) (err error) {
	d.At, d.Starts, d.Every, d.Unit = time.Time{}, time.Time{}, 0, ast.UnitNone
	if e.At != nil {
		d.Ends = time.Time{}
		d.At, err = evalScheduleTime(h, e.At, "AT")
		return err
	}
	if d.Every, err = evalInterval(h, e.Every, e.Unit); err != nil {
		return err
	}
	d.Unit, d.Starts = e.Unit, h.Session().Now.Truncate(time.Second)
	if e.Starts != nil {
		if d.Starts, err = evalScheduleTime(h, e.Starts, "STARTS"); err != nil {
			return err
		}
	}
	if e.Ends == nil {
		if !h.Session().Personality.KeepsEventEnd() {
			d.Ends = time.Time{}
		}
		d.Ends = d.Ends.In(d.Starts.Location())
		return nil
	}
	if d.Ends, err = evalScheduleTime(h, e.Ends, "ENDS"); err == nil && !d.Ends.After(d.Starts) {
		err = errno.New(errno.EventEndsBeforeStarts)
	}
	return err
}

// evalScheduleTime evaluates the AT, STARTS or ENDS of a schedule.
func evalScheduleTime(h Host, e ast.Expr, what string) (time.Time, error) {
	given, _, err := h.EvalExpr(e, &Locals{})
	if err != nil {
		return time.Time{}, err
	}
	v, _, err := h.EvalExpr(&ast.Cast{X: e, Type: ast.DataType{Name: "datetime"}}, &Locals{})
	if err != nil {
		return time.Time{}, err
	}
	m := v.AsTemporal()
	if v.IsNull() || !m.HasDate() || m.Year < firstYear {
		text := []byte("NULL")
		if !given.IsNull() {
			text = given.Text(nil)
		}
		return time.Time{}, errno.New(errno.WrongValue, what, text)
	}
	return timeOf(&m, h.Session().Zone), nil
}

// firstYear is the start of DATETIME's supported range. The year 1 would also be confused with the zero time.Time.
const firstYear = 1000

func timeOf(m *values.Temporal, zone *time.Location) time.Time {
	seconds, _ := m.Unix(zone)
	return time.Unix(seconds, 0).In(zone)
}

// intervalMax is the largest interval_value that mysql.event can hold.
const intervalMax = 0x7fffffff

// evalInterval returns the length of an interval, counted in the smallest part of its unit. It measures the interval by
// adding it to a fixed date.
func evalInterval(h Host, e ast.Expr, unit ast.Unit) (int, error) {
	if strings.Contains(unitNames[unit], "MICROSECOND") {
		return 0, errno.New(errno.NotSupportedYet, "MICROSECOND")
	}
	from := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	start := &ast.Cast{X: &ast.Literal{Kind: ast.LiteralString, Text: []byte("2000-01-01")}, Type: ast.DataType{Name: "datetime"}}
	v, _, err := h.EvalExpr(&ast.Interval{X: start, Amount: e, Unit: unit}, &Locals{})
	if err != nil {
		return 0, err
	}
	m := v.AsTemporal()
	to := timeOf(&m, time.UTC)
	n := int(to.Unix() - from.Unix())
	if seconds := partSeconds(unit); seconds > 0 {
		n /= seconds
	} else if n = (m.Year-2000)*12 + m.Month - 1; unit == ast.UnitYear {
		n /= 12
	}
	if v.IsNull() || n <= 0 || n > intervalMax {
		return 0, errno.New(errno.EventIntervalNotPositiveOrTooBig)
	}
	return n, nil
}

var unitNames = [...]string{
	ast.UnitMicrosecond: "MICROSECOND", ast.UnitSecond: "SECOND", ast.UnitMinute: "MINUTE", ast.UnitHour: "HOUR",
	ast.UnitDay: "DAY", ast.UnitWeek: "WEEK", ast.UnitMonth: "MONTH", ast.UnitQuarter: "QUARTER", ast.UnitYear: "YEAR",
	ast.UnitSecondMicrosecond: "SECOND_MICROSECOND", ast.UnitMinuteMicrosecond: "MINUTE_MICROSECOND",
	ast.UnitMinuteSecond: "MINUTE_SECOND", ast.UnitHourMicrosecond: "HOUR_MICROSECOND", ast.UnitHourSecond: "HOUR_SECOND",
	ast.UnitHourMinute: "HOUR_MINUTE", ast.UnitDayMicrosecond: "DAY_MICROSECOND", ast.UnitDaySecond: "DAY_SECOND",
	ast.UnitDayMinute: "DAY_MINUTE", ast.UnitDayHour: "DAY_HOUR", ast.UnitYearMonth: "YEAR_MONTH",
}

// partSeconds returns the length of a unit's smallest part, or 0 for a month or a year.
func partSeconds(unit ast.Unit) int {
	name := unitNames[unit]
	switch {
	case strings.HasSuffix(name, "SECOND"):
		return 1
	case strings.HasSuffix(name, "MINUTE"):
		return 60
	case strings.HasSuffix(name, "HOUR"):
		return 3600
	case unit == ast.UnitDay, unit == ast.UnitWeek:
		return 24 * 3600
	}
	return 0
}

// Next returns the first execution time after the given time; ok is false if there is none.
func (d *EventDefinition) Next(after time.Time) (next time.Time, ok bool) {
	switch {
	case d.Status != "ENABLED":
		return next, false
	case !d.At.IsZero() || d.Every == 0:
		return d.At, d.At.After(after)
	case after.Before(d.Starts):
		next = d.Starts
	default:
		next = d.nextRecurrence(after)
	}
	return next, d.Ends.IsZero() || !next.After(d.Ends)
}

// nextRecurrence returns the first recurrence after the given time, which must not precede the event's start. The
// schedule follows the local time of the event's zone, so a daily event keeps its hour when the clocks change.
func (d *EventDefinition) nextRecurrence(after time.Time) time.Time {
	period, zone := int64(d.Every*partSeconds(d.Unit)), d.Starts.Location() // in seconds: a Duration ends at 292 years
	if first := d.Starts.Unix(); period > 0 && 3600%period == 0 {           // the event continues through a repeated hour
		return time.Unix(first+((after.Unix()-first)/period+1)*period, 0).In(zone)
	}
	start, now := wallClock(d.Starts), wallClock(after.In(zone))
	months, passed := 0, 0
	if period > 0 {
		passed = int((now.Unix() - start.Unix()) / period)
	} else {
		if months = d.Every; d.Unit == ast.UnitYear {
			months *= 12
		}
		passed = ((now.Year()-start.Year())*12 + int(now.Month()-start.Month())) / months
	}
	for n := passed; ; n++ {
		local := values.TemporalOf(time.Unix(addMonths(start, n*months).Unix()+int64(n)*period, 0).UTC())
		if seconds, _ := local.Unix(zone); seconds > after.Unix() {
			return time.Unix(seconds, 0).In(zone)
		}
	}
}

// wallClock returns the UTC time that has the same date and time of day as t.
func wallClock(t time.Time) time.Time {
	local := values.TemporalOf(t)
	return timeOf(&local, time.UTC)
}

// addMonths adds months to a time, clamping the day to the end of a shorter month.
func addMonths(t time.Time, months int) time.Time {
	first := time.Date(t.Year(), t.Month()+time.Month(months), 1, t.Hour(), t.Minute(), t.Second(), 0, t.Location())
	return first.AddDate(0, 0, min(t.Day(), values.DaysInMonth(first.Year(), int(first.Month())))-1)
}

// IsExpired reports whether the event's schedule has already ended.
func (d *EventDefinition) IsExpired(now time.Time) bool {
	return !d.At.IsZero() && d.At.Before(now.Truncate(time.Second)) || !d.Ends.IsZero() && d.Ends.Before(now.Truncate(time.Second))
}

// Interval returns the interval as information_schema.EVENTS shows it; it is empty for a one-time event.
func (d *EventDefinition) Interval() (value, unit string) {
	if d.Unit == ast.UnitNone {
		return "", ""
	}
	return d.formatInterval(), unitNames[d.Unit]
}

// ShowCreate returns the statement that SHOW CREATE EVENT prints, in UTF-8.
func (d *EventDefinition) ShowCreate() string { return d.header() + FromClient(d.Body, d.Client) }

// CreateStatement returns the same statement in the creator's character set.
func (d *EventDefinition) CreateStatement() string { return ToClient(d.header(), d.Client) + d.Body }

// header returns the part of CREATE EVENT before the body, in UTF-8.
func (d *EventDefinition) header() string {
	var b strings.Builder
	b.WriteString("CREATE DEFINER=" + d.formatDefiner() + " EVENT " + d.quoteName(d.Name) + " ON SCHEDULE ")
	if !d.At.IsZero() {
		b.WriteString("AT " + quotedTime(d.At))
	} else {
		b.WriteString("EVERY " + d.formatInterval() + " " + unitNames[d.Unit])
	}
	if !d.Starts.IsZero() {
		b.WriteString(" STARTS " + quotedTime(d.Starts))
	}
	if !d.Ends.IsZero() {
		b.WriteString(" ENDS " + quotedTime(d.Ends))
	}
	if d.Preserve {
		b.WriteString(" ON COMPLETION PRESERVE")
	} else if d.Mode&eval.ModeHighNotPrecedence == 0 { // in that mode, MySQL 5.5 cannot parse this default
		b.WriteString(" ON COMPLETION NOT PRESERVE")
	}
	b.WriteString(" " + map[string]string{"ENABLED": "ENABLE", "DISABLED": "DISABLE", "SLAVESIDE_DISABLED": "DISABLE ON SLAVE"}[d.Status])
	if len(d.Comment) > 0 {
		b.WriteString(" COMMENT " + d.quoteComment(string(d.Comment)))
	}
	b.WriteString(" DO ")
	return b.String()
}

func quotedTime(t time.Time) string { return t.Format("'2006-01-02 15:04:05'") }

// formatInterval formats the interval in the notation of its unit.
func (d *EventDefinition) formatInterval() string {
	n := d.Every
	switch d.Unit {
	case ast.UnitQuarter:
		n /= 3
	case ast.UnitWeek:
		n /= 7
	case ast.UnitYearMonth:
		return fmt.Sprintf("'%d-%d'", n/12, n%12)
	case ast.UnitDayHour:
		return fmt.Sprintf("'%d %d'", n/24, n%24)
	case ast.UnitDayMinute:
		return fmt.Sprintf("'%d %d:%d'", n/1440, n/60%24, n%60)
	case ast.UnitDaySecond:
		return fmt.Sprintf("'%d %d:%d:%d'", n/86400, n/3600%24, n/60%60, n%60)
	case ast.UnitHourMinute, ast.UnitMinuteSecond:
		return fmt.Sprintf("'%d:%d'", n/60, n%60)
	case ast.UnitHourSecond:
		return fmt.Sprintf("'%d:%d:%d'", n/3600, n/60%60, n%60)
	}
	return fmt.Sprint(n)
}

// Compile compiles the event's body.
func (d *EventDefinition) Compile(s *Settings) (*Program, error) {
	o := d.parserOptions()
	o.Program, o.Personality, o.FoldNames, o.Sources = true, s.Session.Personality, s.Session.FoldNames, &s.Sources
	body, _, err := parser.Parse([]byte(d.Body), o)
	if err != nil {
		return nil, err
	}
	return CompileEvent(&ast.CreateEvent{Schema: d.Schema, Name: d.Name, Body: body}, s)
}
