package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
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

// A machine without a battery boots in 1970 until NTP corrects its clock, so each of its eras covers all earlier ones.
func TestTimesThatAClockHasJumpedOver(t *testing.T) {
	a, at := &Archive{Dir: t.TempDir()}, func(second int) time.Time { return time.Unix(int64(second), 0) }
	for number, seconds := range [][]int{{1000, 1001, 1100}, {5, 6, 2000, 2100}, {5, 6, 3000, 3100}} {
		text := journalLine(seriesHead{From: at(seconds[0]), Slots: bitsOf([]uint16{0}), Era: era{number, at(seconds[0])}})
		for _, second := range seconds[1:] {
			text = append(text, journalLine(entry{Through: at(second)})...)
		}
		writeTestFile(t, filepath.Join(a.Dir, tablesPart, fmt.Sprint(seriesNameLayout, "-", number), journalName), text)
	}
	writeTestFile(t, filepath.Join(a.Dir, tablesPart, reachName), reach{2, at(3100)}.encode())
	for second, want := range map[int]int{1001: 0, 1050: 0, 2000: 1, 2050: 1, 3000: 2} {
		if _, _, err := new(restorer).find(a, tablesPart, at(second)); (err == nil) != (want == 2) {
			t.Errorf("second %d without --allow-inexact: %v", second, err)
		}
		chosen, _, err := (&restorer{to: Destination{Inexact: true}}).find(a, tablesPart, at(second))
		if err != nil || len(chosen) != 1 {
			t.Fatalf("second %d: %d series, %v", second, len(chosen), err)
		}
		for s := range chosen {
			if s.Era.Number != want {
				t.Errorf("second %d is restored from era %d, want %d", second, s.Era.Number, want)
			}
		}
	}
}

// A series that began at the time of such a change could not be restored until the clock reached that time.
func TestHistoryFromTheFutureIsRefused(t *testing.T) {
	h := &historySender{sender: &sender{request: &request{Op: opKeyLog}}, ctx: t.Context()}
	if err := h.Changes(time.Now(), nil); err != nil {
		t.Fatal(err)
	}
	if err := h.Changes(time.Now().Add(time.Hour), nil); !errors.Is(err, errClockSetBack) {
		t.Errorf("got %v", err)
	}
}

func TestJumpDuringACopyDoesNotDelayTheNext(t *testing.T) {
	const jump = 50 * 365 * 24 * time.Hour
	a := &Archiver{service: &Service{Log: slog.New(slog.DiscardHandler)}}
	p := &part{pauses: map[route.NodeID]time.Time{}, run: func(_ context.Context, j *job) error {
		from := time.Now().Round(0).Add(jump)
		j.progress(from, from, nil)
		return errTooSlow
	}}
	a.mu.Lock()
	a.start(p, 0, nil)
	a.mu.Unlock()
	if a.running.Wait(); time.Until(p.pauses[0]) > jump/2 {
		t.Errorf("the next copy waits until %v", p.pauses[0])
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
