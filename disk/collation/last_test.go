package collation

import "testing"

// TestNoCharacterSortsAfterLast: an index range for LIKE ends at Last, and would miss any character that sorts after
// Last.
func TestNoCharacterSortsAfterLast(t *testing.T) {
	const utf8General, utf8Bin, utf8Unicode, mb4General, mb4Bin, mb4Unicode = 33, 83, 192, 45, 46, 224
	for _, id := range []uint16{utf8General, utf8Bin, utf8Unicode, mb4General, mb4Bin, mb4Unicode} {
		info, _ := Lookup(id)
		last, compare := Last(id), Comparer(id)
		for r := rune(0); r < 0x20000; r++ {
			if c := []byte(string(r)); len(c) <= info.CharMax && compare(c, last) > 0 {
				t.Fatalf("%s: %U sorts after %q", info.Name, r, last)
			}
		}
	}
}
