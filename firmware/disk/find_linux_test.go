package disk

import (
	"os"
	"path/filepath"
	"testing"
)

// pretend builds a fake /sys/block from disks and the names of their partitions.
func pretend(t *testing.T, disks map[string][]string) string {
	t.Helper()
	blocks := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for disk, partitions := range disks {
		removable := "0\n"
		if disk == "usb" {
			removable = "1\n"
		}
		write(filepath.Join(blocks, disk, "removable"), removable)
		for i, name := range partitions {
			at := filepath.Join(blocks, disk, disk+string(rune('1'+i)))
			write(filepath.Join(at, "partition"), "1\n")
			write(filepath.Join(at, "uevent"), "MAJOR=8\nPARTN=1\nPARTNAME="+name+"\n")
		}
	}
	return blocks
}

var (
	fresh  = []string{bootName}                      // an image that has never booted
	served = []string{bootName, laterName, dataName} // an image that has booted
	data   = []string{dataName}
)

// With two images, the machine uses the disk that holds its data.
func TestTwoImages(t *testing.T) {
	for want, disks := range map[string]map[string][]string{
		"":    {"sda": {"root"}},
		"sdb": {"sda": fresh, "sdb": served},
		"sdc": {"sda": data, "sdc": fresh, "usb": served},
		"usb": {"sda": data, "usb": fresh},
	} {
		if got := findBoot(knownDisks(pretend(t, disks))); got != want {
			t.Errorf("for %v got %q, want %s", disks, got, want)
		}
	}
}

// The data is found even if the disks' names have changed since the previous boot.
func TestRenamedDisks(t *testing.T) {
	for _, one := range []struct {
		disks      map[string][]string
		boot, want string
	}{
		{map[string][]string{"sda": served, "sdb": data}, "sda", "sdb"},
		{map[string][]string{"sda": served, "sdb": nil}, "sda", "sdb"},              // the first boot
		{map[string][]string{"sda": data, "sdb": served}, "sdb", "sda"},             // the two disks have swapped names
		{map[string][]string{"sda": served, "sdb": nil, "sdc": data}, "sda", "sdc"}, // a new disk has taken the data disk's name
		{map[string][]string{"sda": served, "sdb": served}, "sda", "sdb"},           // the data disk held an image earlier
		{map[string][]string{"sdb": nil}, "", "sdb"},                                // network boot
		{map[string][]string{"sda": served, "sdb": nil, "sdc": data, "sdd": data}, "sda", ""},
	} {
		if got, err := findData(knownDisks(pretend(t, one.disks)), "sdb", one.boot); got != one.want || (err == nil) != (got != "") {
			t.Errorf("for %v got %q, %v; want %q", one.disks, got, err, one.want)
		}
	}
}
