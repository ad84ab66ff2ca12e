package memlimit

import (
	"fmt"
	"slices"
	"testing"
)

func TestFindCleanMappings(t *testing.T) {
	smaps := ""
	for i, m := range []struct {
		mode, path      string
		anonymous, swap int
	}{
		{"r-xp", "/opt/my panda", 0, 0},
		{"r--p", "/opt/my panda", 4, 0},
		{"r--p", "/opt/my panda", 0, 4},
		{"rw-p", "/opt/my panda", 0, 0},
		{"r--p", "/usr/opt/my panda", 0, 0},
		{"r--p", "", 0, 0},
		{"r--p", "/opt/my panda", 0, 0},
	} {
		smaps += fmt.Sprintf("%x000-%x000 %s 00000000 fe:00 12     %s\nRss: 8 kB\nAnonymous:  %d kB\nSwap:  %d kB\nVmFlags: rd mr\n", i+10, i+11, m.mode, m.path, m.anonymous, m.swap)
	}
	if got, want := findCleanMappings(smaps, "/opt/my panda"), []mapping{{0xa000, 0xb000}, {0x10000, 0x11000}}; !slices.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}
