package values

import "testing"

func TestSkippedTimesGiveTheEndOfTheGap(t *testing.T) {
	check := func(name string, m Temporal, want int64) {
		t.Helper()
		if have, gap := m.Unix(loadZone(name)); have != want || !gap {
			t.Errorf("%s: %d, %v; want %d", name, have, gap, want)
		}
	}
	check("Pacific/Apia", Temporal{Year: 2011, Month: 12, Day: 30, Hour: 12}, 1325239200)
	check("Europe/Berlin", Temporal{Year: 2024, Month: 3, Day: 31, Hour: 2, Minute: 30}, 1711846800)
	check("America/New_York", Temporal{Year: 2024, Month: 3, Day: 10, Hour: 2, Minute: 30}, 1710054000)
}
