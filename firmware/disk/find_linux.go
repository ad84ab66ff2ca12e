package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const blocksFolder = "/sys/block"

// A known disk is one that has panda's partitions.
type known struct {
	name        string
	removable   bool
	image, data bool // which partitions the disk has; an unformatted data partition does not count
}

// knownDisks returns the known disks, sorted by name.
func knownDisks(blocks string) (list []known) {
	partitions, _ := filepath.Glob(filepath.Join(blocks, "*/*/partition")) // the pattern is valid
	for _, file := range partitions {
		text, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "uevent")) // the disk may have disappeared
		_, name, _ := strings.Cut(string(text), "\nPARTNAME=")
		name, _, _ = strings.Cut(name, "\n")
		if name != bootName && name != dataName {
			continue
		}
		folder := filepath.Dir(filepath.Dir(file))
		if disk := filepath.Base(folder); len(list) == 0 || list[len(list)-1].name != disk {
			removable, _ := os.ReadFile(filepath.Join(folder, "removable"))
			list = append(list, known{name: disk, removable: strings.TrimSpace(string(removable)) == "1"})
		}
		last := &list[len(list)-1]
		last.image, last.data = last.image || name == bootName, last.data || name == dataName
	}
	return list
}

// FindBoot returns the name of the disk that holds an image, such as sda, or "" if there is none yet. Among several, it
// prefers a fixed disk, and then one that already has data.
func FindBoot() string { return findBoot(knownDisks(blocksFolder)) }

func findBoot(disks []known) string {
	best, most := "", 0
	for _, d := range disks {
		worth := 1
		if !d.removable {
			worth += 2
		}
		if d.data {
			worth++
		}
		if d.image && worth > most {
			best, most = d.name, worth
		}
	}
	return best
}

// FindData locates the data disk. It is used when the settings name a disk other than the boot disk. Disk names can
// change between boots and when disks are added or removed. If the named disk has no data and exactly one other disk
// has data, FindData returns that other disk.
func FindData(named, boot string) (string, error) {
	return findData(knownDisks(blocksFolder), named, boot)
}

func findData(disks []known, named, boot string) (string, error) {
	var others []string
	for _, d := range disks {
		if d.name == named && d.data && named != boot { // the image's disk also has a data partition, which is unused
			return named, nil
		}
		if d.data && !d.image {
			others = append(others, d.name)
		}
	}
	switch len(others) {
	case 0:
		return named, nil
	case 1:
		return others[0], nil
	}
	return "", fmt.Errorf("%s has no data partition, but several other disks do: %s", named, strings.Join(others, ", "))
}

// Exists reports whether the kernel knows a disk.
func Exists(name string) bool {
	_, err := os.Stat(filepath.Join(blocksFolder, name))
	return err == nil
}
