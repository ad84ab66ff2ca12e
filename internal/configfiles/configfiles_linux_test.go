package configfiles

import (
	"fmt"
	"os"
	"testing"
)

func TestRegularFilesBehindDescriptorsAreReadAgain(t *testing.T) {
	t.Chdir(t.TempDir())
	defer clear(remembered)
	for _, c := range []struct{ opened, suffix string }{{".", "/secret"}, {"secret", ""}} {
		f, err := os.Open(c.opened)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for _, want := range []string{"old", "new", "newer"} {
			if err := os.WriteFile("secret", []byte(want), 0o600); err != nil {
				t.Fatal(err)
			}
			if got, err := ReadCurrent(fmt.Sprint("/dev/fd/", f.Fd(), c.suffix)); string(got) != want {
				t.Errorf("%s: got %q, want %q: %v", c.opened, got, want, err)
			}
		}
	}
}
