package locale

import (
	"strings"
	"sync"
)

// Names holds the full and abbreviated names of months and weekdays. The week begins on Monday.
type Names struct{ Months, ShortMonths, Days, ShortDays []string }

var (
	english = Names{
		Months:      strings.Fields("January February March April May June July August September October November December"),
		ShortMonths: strings.Fields("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"),
		Days:        strings.Fields("Monday Tuesday Wednesday Thursday Friday Saturday Sunday"),
		ShortDays:   strings.Fields("Mon Tue Wed Thu Fri Sat Sun"),
	}
	byName = sync.OnceValue(func() map[string]*Names {
		all := map[string]*Names{}
		for line := range strings.Lines(names) {
			parts := strings.Split(strings.TrimSuffix(line, "\n"), "|")
			n := &Names{}
			for i, list := range []*[]string{&n.Months, &n.ShortMonths, &n.Days, &n.ShortDays} {
				*list = strings.Split(parts[i+1], ",")
			}
			for _, name := range strings.Fields(parts[0]) {
				all[strings.ToLower(name)] = n
			}
		}
		return all
	})
)

// English returns the names of en_US, which the parsing functions use.
func English() *Names { return &english }

// LookupNames returns a locale's month and day names. The locale name is case-insensitive; "" means English. ok is
// false for an unknown locale.
func LookupNames(name string) (n *Names, ok bool) {
	if name == "" || name == "en_US" {
		return &english, true
	}
	if n, ok = byName()[strings.ToLower(name)]; !ok {
		return &english, false
	}
	return n, true
}
