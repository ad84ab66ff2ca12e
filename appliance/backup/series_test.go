package backup

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestRetentionKeepsEveryTimeWithinItsPeriod(t *testing.T) {
	random, minute := rand.New(rand.NewPCG(testenv.Seed(t), 0)), func(n int) time.Time { return time.Unix(int64(60*n), 0) }
	removed := 0
	for range 1000 {
		var all, kept listing
		for from := 0; from < 100; from += 1 + random.IntN(20) {
			all.all = append(all.all, &series{seriesHead: seriesHead{From: minute(from), Slots: bitsOf([]uint16{0})}, through: minute(from - 1 + random.IntN(25))})
		}
		now, keep := 100+random.IntN(100), 1+random.IntN(100)
		expired := all.expired(tablesPart, minute(now), time.Duration(keep)*time.Minute, 1)
		kept.all, removed = slices.DeleteFunc(slices.Clone(all.all), func(s *series) bool { return slices.Contains(expired, s) }), removed+len(expired)
		if n := len(all.all) - len(all.expired(tablesPart, minute(1e6), time.Minute, 3)); n < min(3, len(all.all)) {
			t.Fatalf("a clock that is far ahead leaves %d series", n)
		}
		for at, earlier := now, false; at >= 0 && !earlier; at-- { // down to the last time before the period
			had, has := all.choose(tablesPart, minute(at)), kept.choose(tablesPart, minute(at))
			if fmt.Sprint(had) != fmt.Sprint(has) {
				t.Fatalf("minute %d is lost at minute %d, although %d are kept", at, now, keep)
			}
			earlier = had != nil && at <= now-keep
		}
	}
	if removed == 0 {
		t.Error("nothing has expired")
	}
}

func TestTimesDuringALongCopyUseThePreviousSeries(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	old := &series{seriesHead: seriesHead{From: second(0), Slots: bitsOf([]uint16{0})}, through: second(160)}
	next := &series{seriesHead: seriesHead{From: second(100), Slots: bitsOf([]uint16{0})}, through: second(300), sampled: second(170)}
	l := listing{all: []*series{old, next}}
	for at, want := range map[int64]*series{99: old, 100: old, 160: old, 161: next, 170: next} {
		if l.choose(tablesPart, second(at))[want] == nil {
			t.Errorf("second %d is taken from the wrong series", at)
		}
	}
}

// The archiver removes unfinished series.
func TestSeriesThatCannotBeExaminedIsNotUnfinished(t *testing.T) {
	archive := t.TempDir()
	dir := filepath.Join(archive, keysPart, time.Unix(0, 0).UTC().Format(seriesNameLayout))
	if err := errors.Join(os.Mkdir(filepath.Dir(dir), dirMode), os.Symlink(dir, dir), os.WriteFile(dir+unfinishedSuffix, nil, fileMode)); err != nil {
		t.Fatal(err)
	}
	if l, err := listSeries(archive, keysPart); err != nil || l.damage == nil || len(l.unfinished) > 0 {
		t.Errorf("%+v, %v", l, err)
	}
}
