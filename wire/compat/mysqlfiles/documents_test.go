package mysqlfiles

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/collation"
)

// TestDocuments compares the manual's list of collations with the collations that TestCollations verifies. The flag
// -rewrite regenerates the manual's list.
func TestDocuments(t *testing.T) {
	manual := filepath.Join("..", "..", "..", "docs", "mysql-files.md")
	text, err := os.ReadFile(manual)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(text), "<!-- collations")
	head, rest, _ := strings.Cut(rest, "-->\n")
	_, after, ok := strings.Cut(rest, "<!-- end -->")
	if !ok {
		t.Fatal("the manual lacks the markers for the list")
	}
	want := before + "<!-- collations" + head + "-->\n" + collationList() + "<!-- end -->" + after
	if *rewrite {
		if err = os.WriteFile(manual, []byte(want), 0o640); err != nil {
			t.Fatal(err)
		}
	} else if string(text) != want {
		t.Errorf("%s does not list the collations that are proved: run this test with -rewrite", manual)
	}
}

const firstCollationOfMySQL8 = 255

func collationList() string {
	proved, others := map[string][]string{}, []string{}
	count := 0
	for id := uint16(1); id < firstCollationOfMySQL8; id++ {
		info, ok := collation.Lookup(id)
		switch {
		case !ok, id == collation.ToLower: // only the 8.4 personality has it
		case collation.Proved(id):
			count++
			proved[info.Charset] = append(proved[info.Charset], strings.TrimPrefix(info.Name, info.Charset+"_"))
		default:
			others = append(others, "`"+info.Name+"`")
		}
	}
	var b strings.Builder
	b.WriteString("| character set | collations |\n|---|---|\n")
	var charsets []string
	for charset := range proved {
		charsets = append(charsets, charset)
	}
	slices.Sort(charsets)
	// Character sets with the same collations share a row.
	var lists []string
	sharing := map[string][]string{}
	for _, charset := range charsets {
		list := strings.Join(proved[charset], ", ")
		if sharing[list] == nil {
			lists = append(lists, list)
		}
		sharing[list] = append(sharing[list], "`"+charset+"`")
	}
	for _, list := range lists {
		fmt.Fprintf(&b, "| %s | %s |\n", strings.Join(sharing[list], ", "), list)
	}
	fmt.Fprintf(&b, "\nThat makes %d collations. These are not verified, and are read-only: %s.\n", count, strings.Join(others, ", "))
	return b.String()
}
