package mysqlsql

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"unicode"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestLetterCase compares UPPER and LOWER of every letter in every collation. The gate tests only the collations that
// differ most from each other.
func TestLetterCase(t *testing.T) {
	t.Parallel()
	original, panda := mysqld.Start(t, mysqld.NewDir(t)), mysqld.StartPanda(t, mysqld.NewDir(t))
	var letters []string
	for r := rune('A'); r < 0x10500; r++ {
		if unicode.ToUpper(r) != r || unicode.ToLower(r) != r {
			letters = append(letters, string(r))
		}
	}
	// Three cases are excluded. Panda lacks the case mapping of one collation, and MySQL 5.5.9 damages the string in
	// another. In swe7, letters take the place of some ASCII characters, and panda converts them like those characters.
	which := "collation_name NOT IN ('binary', 'latin2_czech_cs', 'ucs2_sinhala_ci') AND character_set_name <> 'swe7'"
	which += fmt.Sprintf(" AND (is_default = 'Yes' OR collation_name LIKE '%%turkish%%' OR %d)", testenv.Scale(0, 1))
	for _, row := range original.Query("SELECT character_set_name, collation_name FROM information_schema.collations WHERE " + which) {
		for _, function := range []string{"UPPER", "LOWER"} {
			query := fmt.Sprintf("SELECT CAST(CONVERT(%s(CONVERT(_utf8mb4'%s' USING %s) COLLATE %s) USING utf8mb4) AS BINARY)", function, strings.Join(letters, " "), row[0], row[1])
			want, have := bytes.Fields(original.Query(query)[0][0]), bytes.Fields(panda.Query(query)[0][0])
			var differing []string
			for i := range min(len(want), len(have)) {
				if !bytes.Equal(want[i], have[i]) {
					differing = append(differing, fmt.Sprintf("%s: have %s, want %s", letters[i], have[i], want[i]))
				}
			}
			if len(differing) > 0 || len(want) != len(have) {
				t.Errorf("%s in %s: %d letters, want %d; %d differ: %.200s", function, row[1], len(have), len(want), len(differing), strings.Join(differing, "; "))
			}
		}
	}
}
