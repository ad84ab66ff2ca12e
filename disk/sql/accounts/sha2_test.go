package accounts

import (
	"encoding/hex"
	"testing"
)

func TestSHA2HashOfMySQL(t *testing.T) {
	stored, _ := hex.DecodeString("244124303035242F160A230C2E5F4E6D783C68596A600F396E63604D79315770586733754966565352502E4757343731594330492F2E7A474E346D6C74693762304C4A336B35")
	for password, want := range map[string]bool{"secret": true, "Secret": false, "": false} {
		if got := (&Login{Password: string(stored)}).CheckSHA2Password([]byte(password)); got != want {
			t.Errorf("%q: %v", password, got)
		}
	}
}
