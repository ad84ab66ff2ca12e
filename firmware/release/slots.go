package release

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	entriesFolder = "loader/entries"
	programFolder = "panda"
	triesFirst    = 2 // so that a power failure during the first boot does not cause a fallback
)

// Slots locates the versions installed on a machine.
type Slots struct {
	Boot    string // the boot partition, which holds the image's original version
	Later   string // the partition for later versions
	Running string // the running version
}

// Entry is a bootable version.
type Entry struct {
	Version string
	Number  int // increases with each installation; 0 for the image's original version
	Left    int // boot attempts left; -1 once the version has served clients
	Runs    bool
	file    string
}

var countedForm = regexp.MustCompile(`^(.*?)(?:\+(\d+)(?:-\d+)?)?\.conf$`)

// Entries returns all versions, in the order in which systemd-boot would try them.
func (s *Slots) Entries() (list []Entry) {
	for _, root := range []string{s.Later, s.Boot} {
		if root == "" {
			continue
		}
		files, _ := filepath.Glob(filepath.Join(root, entriesFolder, "*.conf")) // the pattern is valid
		for _, file := range files {
			m := countedForm.FindStringSubmatch(filepath.Base(file))
			e := Entry{Version: m[1], Left: -1, file: file}
			if m[2] != "" {
				e.Left, _ = strconv.Atoi(m[2])
			}
			text, _ := os.ReadFile(file) // an unreadable entry gets number 0
			for line := range strings.Lines(string(text)) {
				if v, ok := strings.CutPrefix(line, "version "); ok {
					e.Number, _ = strconv.Atoi(strings.TrimSpace(v))
				}
			}
			list = append(list, e)
		}
	}
	slices.SortStableFunc(list, func(a, b Entry) int {
		if (a.Left == 0) != (b.Left == 0) {
			return map[bool]int{true: 1, false: -1}[a.Left == 0]
		}
		return b.Number - a.Number
	})
	for i := range list {
		if list[i].Version == s.Running {
			list[i].Runs = true
			break
		}
	}
	return list
}

// Trial reports whether the running version is on trial, which means that it has not served clients yet.
func (s *Slots) Trial() bool {
	return slices.ContainsFunc(s.Entries(), func(e Entry) bool { return e.Runs && e.Left >= 0 })
}

// Bless marks the running version as good.
func (s *Slots) Bless() error {
	for _, e := range s.Entries() {
		if e.Runs && e.Left >= 0 {
			good := filepath.Join(filepath.Dir(e.file), e.Version+".conf")
			return errors.Join(os.Rename(e.file, good), syncFolder(filepath.Dir(good)))
		}
	}
	return nil
}

// Install installs a version as the first choice for the next boot. It makes room by removing all versions in
// Slots.Later except the running one.
func (s *Slots) Install(f *File) error {
	if f.Version == s.Running {
		return fmt.Errorf("%s is already running", f.Version)
	}
	if s.Later == "" {
		return errors.New("this machine has no partition for later versions: it was started over the network, or its disk is too small")
	}
	number, err := s.clear()
	if err != nil {
		return err
	}
	program := filepath.Join(programFolder, f.Version+".efi")
	if err := write(filepath.Join(s.Later, program), f); err != nil {
		return err
	}
	text := fmt.Sprintf("title Panda Bear Database\nsort-key panda\nversion %d\nefi /%s\n", number, filepath.ToSlash(program))
	return write(filepath.Join(s.Later, entriesFolder, fmt.Sprintf("%s+%d.conf", f.Version, triesFirst)), strings.NewReader(text))
}

// The method `clear` removes the versions in Slots.Later that are not running, and returns the next entry number. It
// removes the boot entries before the programs.
func (s *Slots) clear() (number int, err error) {
	runs := filepath.Join(s.Later, programFolder, s.Running+".efi")
	for _, e := range s.Entries() {
		number = max(number, e.Number)
		if strings.HasPrefix(e.file, s.Later) && !e.Runs {
			err = errors.Join(err, os.Remove(e.file))
		}
	}
	if err != nil {
		return 0, err
	}
	programs, _ := filepath.Glob(filepath.Join(s.Later, programFolder, "*")) // the pattern is valid
	for _, p := range programs {
		if p != runs {
			err = errors.Join(err, os.Remove(p))
		}
	}
	return number + 1, err
}

// write creates a file atomically: the file gets its final name only when it is complete.
func write(name string, from io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	f, err := os.Create(name + ".new")
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return errors.Join(os.Rename(f.Name(), name), syncFolder(filepath.Dir(name)))
}

func syncFolder(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
