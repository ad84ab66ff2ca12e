package collation

import (
	"cmp"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

func TestNearest(t *testing.T) {
	for id, want := range map[uint16]string{
		8:    "latin1_swedish_ci",
		76:   "utf8_general_ci",        // utf8mb3_tolower_ci
		247:  "utf8mb4_unicode_520_ci", // utf8mb4_vietnamese_ci
		255:  "utf8mb4_unicode_520_ci", // utf8mb4_0900_ai_ci
		266:  "utf8mb4_unicode_520_ci", // utf8mb4_cs_0900_ai_ci, which is Czech
		278:  "utf8mb4_bin",            // utf8mb4_0900_as_cs
		304:  "utf8mb4_bin",            // utf8mb4_ja_0900_as_cs_ks
		305:  "utf8mb4_unicode_520_ci", // utf8mb4_0900_as_ci
		309:  "utf8mb4_bin",            // utf8mb4_0900_bin
		576:  "utf8_unicode_ci",        // utf8mb3_croatian_ci of MariaDB
		1071: "latin1_bin",             // latin1_nopad_bin
		2048: "utf8_unicode_ci",        // utf8mb3_uca1400_ai_ci
		2051: "utf8_bin",               // utf8mb3_uca1400_as_cs
		2304: "utf8mb4_unicode_520_ci", // utf8mb4_uca1400_ai_ci
		2307: "utf8mb4_bin",            // utf8mb4_uca1400_as_cs
	} {
		if got, _ := Lookup(Nearest(personality.MySQL55, id)); got.Name != want {
			t.Errorf("collation %d is mapped to %s, want %s", id, got.Name, want)
		}
	}
	if got := Nearest(personality.MySQL55, 4000); got != 4000 {
		t.Errorf("an unknown collation is mapped to %d", got)
	}
	for id := range uint16(len(table)) {
		if info, known := Lookup(id); known {
			got := Nearest(personality.MySQL55, id)
			if !Exists(personality.MySQL55, got) || table[got].Charset != info.Charset || Nearest(personality.MySQL84, id) != id {
				t.Errorf("%s is mapped to %d under 5.5, and to %d under 8.4", info.Name, got, Nearest(personality.MySQL84, id))
			}
		}
	}
}

// A slave meets one collation by its name in DDL, and by its number in the events' headers.
func TestNearestAgreesWithResolve(t *testing.T) {
	mariaDB := map[string]uint16{"utf8_uca1400_ai_ci": 2048, "utf8mb4_uca1400_ai_ci": 2304, "utf8mb4_uca1400_as_cs": 2307}
	for _, p := range []personality.Personality{personality.MySQL55, personality.MySQL84} {
		for name := range substitutes {
			if byNumber, byName := Nearest(p, cmp.Or(mariaDB[name], ByName(name))), Resolve(p, name); byNumber != byName {
				t.Errorf("%v: %s becomes collation %d by its number, and %d by its name", p, name, byNumber, byName)
			}
		}
	}
}
