package programs

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func event(t *testing.T, schedule string) (*EventDefinition, error) {
	s, _, err := parser.Parse([]byte("CREATE EVENT e ON SCHEDULE "+schedule+" DO SET @a = 1"), &parser.Options{})
	if err != nil {
		t.Fatal(err)
	}
	h := newHost()
	h.session.Now = time.Date(2030, 1, 31, 12, 0, 0, 0, time.UTC)
	return DefineEvent(h, s.(*ast.CreateEvent), "d", Attributes{SchemaCollation: utf8ID})
}

func TestNext(t *testing.T) {
	const form = "2006-01-02 15:04:05"
	for _, c := range []struct{ schedule, after, want string }{
		{"AT '2030-02-01'", "2030-01-01 00:00:00", "2030-02-01 00:00:00"},
		{"AT '2030-02-01'", "2030-02-01 00:00:00", ""},
		{"EVERY 1 HOUR", "2030-01-31 11:00:00", "2030-01-31 12:00:00"},
		{"EVERY 1 HOUR", "2030-01-31 12:00:00", "2030-01-31 13:00:00"},
		{"EVERY '1:30' HOUR_MINUTE", "2030-02-01 00:00:01", "2030-02-01 01:30:00"},
		{"EVERY 1 MONTH", "2030-02-01 00:00:00", "2030-02-28 12:00:00"},
		{"EVERY 1 MONTH", "2030-02-28 12:00:00", "2030-03-31 12:00:00"},
		{"EVERY 1 QUARTER", "2030-02-28 12:00:00", "2030-04-30 12:00:00"},
		{"EVERY 2 YEAR", "2033-01-01 00:00:00", "2034-01-31 12:00:00"},
		{"EVERY 1 WEEK STARTS '2031-01-01' ENDS '2031-01-10'", "2030-01-01 00:00:00", "2031-01-01 00:00:00"},
		{"EVERY 1 WEEK STARTS '2031-01-01' ENDS '2031-01-10'", "2031-01-08 00:00:00", ""},
		{"EVERY 1 DAY STARTS '1000-01-01 03:00:00'", "2030-01-01 00:00:00", "2030-01-01 03:00:00"},
		{"EVERY 1 MINUTE STARTS '1026-01-01 00:00:07'", "2030-01-01 00:00:07", "2030-01-01 00:01:07"},
		{"EVERY 146097 DAY", "2030-02-01 00:00:00", "2430-01-31 12:00:00"},
		{"EVERY 1 DAY DISABLE", "2030-01-01 00:00:00", ""},
	} {
		e, err := event(t, c.schedule)
		if err != nil {
			t.Errorf("%s: %v", c.schedule, err)
			continue
		}
		after, _ := time.Parse(form, c.after)
		got := ""
		if next, ok := e.Next(after); ok {
			got = next.Format(form)
		}
		if got != c.want {
			t.Errorf("%s: the execution after %s is %q, want %q", c.schedule, c.after, got, c.want)
		}
	}
}

func TestScheduleErrors(t *testing.T) {
	for schedule, want := range map[string]errno.Code{
		"AT 'soon'":              errno.WrongValue,
		"AT '0001-01-01'":        errno.WrongValue,
		"AT NULL":                errno.WrongValue,
		"EVERY 0 DAY":            errno.EventIntervalNotPositiveOrTooBig,
		"EVERY -1 MONTH":         errno.EventIntervalNotPositiveOrTooBig,
		"EVERY NULL DAY":         errno.EventIntervalNotPositiveOrTooBig,
		"EVERY 5 MICROSECOND":    errno.NotSupportedYet,
		"EVERY 1 DAY STARTS 'x'": errno.WrongValue,
		"EVERY 1 DAY STARTS '2031-01-01' ENDS '2030-01-01'": errno.EventEndsBeforeStarts,
	} {
		_, err := event(t, schedule)
		if sqlErr, ok := err.(*errno.Error); !ok || sqlErr.Code != want {
			t.Errorf("%s: %v", schedule, err)
		}
	}
}

// A one-time event that was missed while the server was down runs at startup. A recurring event waits for its next
// scheduled time.
func TestMissedEventsAtStartup(t *testing.T) {
	now := time.Date(2030, 2, 1, 0, 30, 0, 0, time.UTC)
	once, err := event(t, "AT '2030-01-01'")
	if err != nil {
		t.Fatal(err)
	}
	hourly, err := event(t, "EVERY 1 HOUR")
	if err != nil {
		t.Fatal(err)
	}
	hourly.Name = "hourly"
	e := &EventQueue{}
	e.Put(once, now)
	e.Put(hourly, now)
	earliest := func() *queuedEvent {
		first, _ := e.earliest()
		return first
	}
	first := earliest()
	if first.EventDefinition != once {
		t.Fatalf("%s ran first", first.Name)
	}
	if ran, last := e.markExecuted(first, now); !last || ran.Status != "DISABLED" || !ran.LastExecuted.Equal(now) {
		t.Errorf("%+v, last: %v", ran, last)
	}
	if ran, _ := e.markExecuted(first, now); ran != nil {
		t.Error("the event ran twice")
	}
	second := earliest()
	if want := time.Date(2030, 2, 1, 1, 0, 0, 0, time.UTC); second.Name != "hourly" || !second.at.Equal(want) {
		t.Fatalf("%s ran at %v", second.Name, second.at)
	}
	if ran, last := e.markExecuted(second, second.at); last || ran.Status != "ENABLED" || !earliest().at.Equal(second.at.Add(time.Hour)) {
		t.Errorf("%+v, last: %v, then %v", ran, last, earliest().at)
	}
}

func TestScheduleFollowsItsZone(t *testing.T) {
	for _, c := range []struct {
		zone                string
		unit                ast.Unit
		starts, after, want string // the last two are in UTC
	}{
		{"+02:00", ast.UnitMonth, "2030-01-01 00:30:00", "2030-01-31 22:30:00", "2030-02-28 22:30:00"},
		{"-05:00", ast.UnitMonth, "2030-01-31 23:00:00", "2030-04-01 01:00:00", "2030-04-01 04:00:00"},
		{"+02:00", ast.UnitYear, "2030-01-01 00:00:00", "2030-12-31 22:00:00", "2031-12-31 22:00:00"},
		{"Europe/Berlin", ast.UnitDay, "2024-01-01 23:30:00", "2024-07-01 00:00:00", "2024-07-01 21:30:00"},
		{"Europe/Berlin", ast.UnitDay, "2024-01-01 02:30:00", "2024-03-30 01:30:00", "2024-03-31 01:00:00"},
		{"Europe/Berlin", ast.UnitDay, "2024-01-01 02:30:00", "2024-10-27 00:30:00", "2024-10-28 01:30:00"},
		{"Europe/Berlin", ast.UnitMinute, "2024-01-01 00:00:00", "2024-10-27 00:59:00", "2024-10-27 01:00:00"},
	} {
		zone, _, ok := values.ParseTimeZone(c.zone)
		if !ok {
			t.Fatalf("unknown zone %s", c.zone)
		}
		e := EventDefinition{Status: "ENABLED", Every: 1, Unit: c.unit}
		e.Starts, _ = time.ParseInLocation(time.DateTime, c.starts, zone)
		after, _ := time.Parse(time.DateTime, c.after)
		if next, _ := e.Next(after); next.UTC().Format(time.DateTime) != c.want {
			t.Errorf("%+v: the next execution is at %v", c, next.UTC())
		}
	}
}

func TestSkipMissed(t *testing.T) {
	created := time.Date(2030, 1, 31, 12, 0, 0, 0, time.UTC)
	for schedule, want := range map[string]time.Time{"EVERY 1 DAY": created.AddDate(0, 0, 1), "AT '2030-01-31 12:00'": created} {
		d, err := event(t, schedule)
		if err != nil {
			t.Fatal(err)
		}
		var e EventQueue
		e.Put(d, created)
		e.SkipMissed(created.Add(time.Hour))
		if first, _ := e.earliest(); !first.at.Equal(want) {
			t.Errorf("%s is due at %v, want %v", schedule, first.at, want)
		}
	}
}

// An execution that a fast clock has recorded is not repeated, but one from a wrong date does not stop the event.
func TestExecutionInTheFuture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		for ahead, want := range map[time.Duration]time.Duration{time.Minute: 2 * time.Minute, 1000 * time.Hour: 0} {
			d := &EventDefinition{Status: "ENABLED", Every: 1, Unit: ast.UnitMinute, Starts: now, LastExecuted: now.Add(ahead)}
			var restarted, resumed EventQueue
			restarted.Put(d, now)
			resumed.Put(d, d.LastExecuted)
			resumed.SkipMissed(now)
			if a, b := restarted.DueTime(d).Sub(now), resumed.DueTime(d).Sub(now); a != want || b != want {
				t.Errorf("executed %v ahead: due in %v after a restart and in %v after a pause, want %v", ahead, a, b, want)
			}
		}
	})
}

// A scheduler that has been told to stop may still be running when its successor starts. It must not keep the successor
// from seeing a new event.
func TestSchedulerOverlapsItsPredecessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q EventQueue
		stopOld, stopNew, ran := make(chan struct{}), make(chan struct{}), make(chan time.Time, 1)
		defer close(stopNew)
		for _, stop := range []chan struct{}{stopNew, stopOld} { // the goroutines may start in either order
			go q.Serve(stop, func(claim Claim) {
				if d, _ := claim(); d != nil {
					ran <- time.Now()
				}
			})
			synctest.Wait()
		}
		due := time.Now().Add(time.Minute)
		q.Put(&EventDefinition{Name: "e", At: due, Status: "ENABLED"}, time.Now())
		synctest.Wait()
		close(stopOld)
		if at := <-ran; !at.Equal(due) {
			t.Errorf("the event ran %v late", at.Sub(due))
		}
	})
}

func TestScheduleTimeInAChangeOfTheClocks(t *testing.T) {
	for _, c := range []struct {
		zone  string
		local values.Temporal
		want  string
	}{
		{"America/New_York", values.Temporal{Year: 2027, Month: 3, Day: 14, Hour: 2, Minute: 30}, "07:00"},
		{"Europe/Berlin", values.Temporal{Year: 2027, Month: 10, Day: 31, Hour: 2, Minute: 30}, "00:30"},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		if got := timeOf(&c.local, zone).UTC().Format("15:04"); got != c.want {
			t.Errorf("%s: %s UTC, want %s", c.zone, got, c.want)
		}
	}
}

func TestStoredEventBody(t *testing.T) {
	for _, c := range []struct{ writer, client, body, bodyUTF8, want string }{
		{"MySQL", "utf8", `DO 'it''s \\', _binary'x'`, `DO 'it's \', 'x'`, `DO 'it''s \\', _binary'x'`},
		{"MySQL", "latin1", "DO '\xe9'''", "DO 'é''", "DO '\xe9'''"},
		{"MySQL", "latin1", "DO /* \xe9 */ 1", "DO /* \xe9 */ 1", "DO /* \xe9 */ 1"},
		{"1.0.0-rc1", "latin1", "DO 'é'", "DO 'é'", "DO '\xe9'"},
		{"1.0.0-rc1", "sjis", `DO 'あ\n'`, `DO 'あ\n'`, "DO '\x82\xa0\\n'"},
	} {
		columns, _, _ := strings.Cut(strings.TrimPrefix(SelectEvents, "SELECT "), " FROM ")
		cells := map[string]string{"body": c.body, "body_utf8": c.bodyUTF8, "character_set_client": c.client, "collation_connection": "utf8_bin", "db_collation": "utf8_bin"}
		var row []values.Value
		for column := range strings.SplitSeq(columns, ",") {
			row = append(row, values.OfString([]byte(cells[column])))
		}
		d := EventFromRow(row)
		if d.Body != c.want {
			t.Errorf("the body that %s stored for %s is read as %q, want %q", c.writer, c.client, d.Body, c.want)
		}
		if stored := d.literals()[2]; c.writer == "MySQL" && stored != quoteString(c.body) {
			t.Errorf("the body %q is stored again as %q", c.body, stored)
		}
	}
}
