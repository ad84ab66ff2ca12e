package backup

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestTimesOfAClockThatWasSetBack(t *testing.T) {
	a, at := &Archive{Dir: t.TempDir()}, func(second int) time.Time { return time.Unix(1e9+int64(second), 0) }
	add := func(e era, from int, seconds ...int) {
		text := journalLine(seriesHead{From: at(from), Slots: bitsOf([]uint16{0}), Era: e})
		for _, second := range seconds {
			text = append(text, journalLine(entry{Through: at(second)})...)
		}
		writeTestFile(t, filepath.Join(a.Dir, tablesPart, fmt.Sprint(seriesNameLayout, "-", e.Number), journalName), text)
	}
	add(era{}, 0, 10, 48, 60, 1000) // the clock jumped ahead before it was corrected
	add(era{1, at(45)}, 50, 60, 200)
	writeTestFile(t, filepath.Join(a.Dir, tablesPart, reachName), reach{1, at(200)}.encode())
	for when, want := range map[time.Time]string{{}: "-1", at(10): "-0", at(48): "occurred twice", at(60): "occurred twice", at(150): "-1"} {
		chosen, _, err := new(restorer).find(a, tablesPart, when)
		got := fmt.Sprint(err)
		for s := range chosen {
			if err == nil {
				got = s.dir[len(s.dir)-2:]
			}
		}
		if !strings.Contains(got, want) {
			t.Errorf("%v: got %s, want %s", when, got, want)
		}
	}
}

func TestErasBeginWhenTheClockIsSetBack(t *testing.T) {
	var c eraClock
	c.now()
	for _, step := range []struct {
		by   time.Duration
		want int
	}{{-clockStepMin / 2, 0}, {time.Hour, 0}, {-2 * clockStepMin, 1}} {
		if c.observe(c.read.Round(0).Add(time.Minute+step.by), time.Minute); c.current.Number != step.want {
			t.Errorf("era %d after a step of %v", c.current.Number, step.by)
		}
	}
	old := &series{seriesHead: seriesHead{Era: era{Number: 4}}, through: time.Now().Add(-time.Hour)}
	if c.resume([]*series{old}); c.current.Number != 4 {
		t.Errorf("got era %d after an archive that ends in the past", c.current.Number)
	}
	old.through = time.Now().Add(time.Hour)
	if c.resume([]*series{old}); c.current.Number != 5 {
		t.Errorf("got era %d after an archive that ends in the future", c.current.Number)
	}
}
