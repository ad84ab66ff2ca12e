package backup

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
)

func TestAtMostFourEarlyCopies(t *testing.T) {
	a, p := &Archiver{ArchiveOptions: ArchiveOptions{BackupEvery: time.Hour}}, &part{}
	hurry := func() bool { return (&job{archiver: a, part: p}).hurry() }
	for i := range 5 {
		if granted := hurry(); granted != (i < 4) {
			t.Fatalf("request %d: got %v", i+1, granted)
		}
	}
	if p.hurried[0] = p.hurried[0].Add(-time.Hour); !hurry() || hurry() {
		t.Error("want exactly one more copy when the first is an hour old")
	}
}

func TestEventStatesLeaveOutWhatHappenedAfterTheLimit(t *testing.T) {
	state := func(modified, executed int64, status string) sql.EventState {
		return sql.EventState{Modified: modified, Executed: executed, Status: status}
	}
	old := state(10, 20, "ENABLED")
	hidden := old
	hidden.LastSeen = 99
	for read, want := range map[sql.EventState]sql.EventState{
		state(10, 99, "DISABLED"):  state(10, 99, "DISABLED"),
		state(10, 100, "DISABLED"): old,
		state(100, 0, "DISABLED"):  hidden,
		state(0, 0, statusDropped): hidden,
		state(99, 100, "DISABLED"): state(99, sql.ExecutedUnknown, "ENABLED"),
	} {
		m := eventStates{old.EventName: old}
		if m.add([]sql.EventState{read}, time.Unix(99, 1), time.Unix(100, 1), time.Unix(100, 0)); m[old.EventName] != want {
			t.Errorf("after %v: got %v, want %v", read, m[old.EventName], want)
		}
	}
}

func TestEventStatesRecordOneExecutionAMinute(t *testing.T) {
	state := func(modified, executed int64, status string) sql.EventState {
		return sql.EventState{Modified: modified, Executed: executed, Status: status}
	}
	m := eventStates{{}: state(10, 1000, "ENABLED")}
	for s, want := range map[sql.EventState]bool{
		state(10, 1000, "ENABLED"):  false,
		state(10, 1059, "ENABLED"):  false,
		state(10, 1060, "ENABLED"):  true,
		state(10, 1001, "DISABLED"): true,
		state(11, 1001, "ENABLED"):  true,
		state(10, 0, "ENABLED"):     true,
	} {
		if got := m.changes([]sql.EventState{s}) != nil; got != want {
			t.Errorf("%v: recorded is %v", s, got)
		}
	}
}
