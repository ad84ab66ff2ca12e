package ciphers

import (
	"slices"
	"testing"
)

// FuzzCipherList checks that a list chooses no cipher twice, and none that an earlier entry has excluded.
func FuzzCipherList(f *testing.F) {
	for _, list := range []string{"HIGH:!aNULL:-AES256 +ECDHE,@STRENGTH", "ECDHE+AESGCM:DEFAULT@SECLEVEL=1", "!", "@", "+:-"} {
		f.Add(list)
	}
	excluded := ParseCipherList("AES128")
	f.Fuzz(func(t *testing.T, list string) {
		chosen := ParseCipherList("!AES128:" + list)
		for i, id := range chosen {
			if slices.Index(chosen, id) != i || slices.Contains(excluded, id) {
				t.Fatalf("%q chooses %x", list, chosen)
			}
		}
	})
}
