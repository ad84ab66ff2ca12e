package values

import "testing"

func TestARepeatedHourMeansItsFirstOccurrence(t *testing.T) {
	check := func(name string, m Temporal, want int64) {
		t.Helper()
		zone, _, ok := ParseTimeZone(name)
		if !ok {
			t.Fatalf("%s is unknown", name)
		}
		if have, gap := m.Unix(zone); have != want || gap {
			t.Errorf("%s, %v: %d, wanted %d", name, m, have, want)
		}
	}
	const berlin, newYork = 1635642000, 1636264800 // the instants at which the clocks went back
	check("europe/berlin", Temporal{Year: 2021, Month: 10, Day: 31, Hour: 2}, berlin-3600)
	check("Europe/Berlin", Temporal{Year: 2021, Month: 10, Day: 31, Hour: 2, Minute: 59, Second: 59}, berlin-1)
	check("Europe/Berlin", Temporal{Year: 2021, Month: 10, Day: 31, Hour: 3}, berlin+3600)
	check("us/eastern", Temporal{Year: 2021, Month: 11, Day: 7, Hour: 1, Minute: 30}, newYork-1800)
	check("utc", Temporal{Year: 1970, Month: 1, Day: 2}, 86400)
}
