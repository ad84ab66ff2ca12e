package boot

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// driversFile is written by firmware/image/initrd. Its lines: "module NAME NEEDS…", "alias PATTERN NAME", "always NAME".
const driversFile = "/lib/drivers"

const driversFolder = "/lib/modules/"

// drivers holds the kernel modules of the image.
type drivers struct {
	needs   map[string][]string
	aliases []alias
	always  []string
	seen    map[string]bool // modalias strings already handled

	lock  sync.Mutex
	tried map[string]func() error // modules that were tried, with their results
}

// An alias maps the devices that match `pattern` to a module. `begin` is the pattern's literal prefix.
type alias struct{ begin, pattern, module string }

func readDrivers(text string) *drivers {
	d := &drivers{needs: map[string][]string{}, tried: map[string]func() error{}, seen: map[string]bool{}}
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		switch {
		case len(f) >= 2 && f[0] == "module":
			d.needs[f[1]] = f[2:]
		case len(f) == 3 && f[0] == "alias":
			begin := f[1]
			if i := strings.IndexAny(begin, `*?[\\`); i >= 0 {
				begin = begin[:i]
			}
			d.aliases = append(d.aliases, alias{begin, f[1], f[2]})
		case len(f) == 2 && f[0] == "always":
			d.always = append(d.always, f[1])
		}
	}
	return d
}

// wanted returns the modules for a device's modalias string.
func (d *drivers) wanted(device string) (names []string) {
	for _, a := range d.aliases {
		if !strings.HasPrefix(device, a.begin) { // a fast check, since there are thousands of patterns
			continue
		}
		if ok, _ := path.Match(a.pattern, device); ok { // an invalid pattern matches nothing
			names = append(names, a.module)
		}
	}
	return names
}

// load loads the drivers for the devices that have appeared since the last call. It loads the drivers concurrently,
// because some wait for their hardware. A new driver may reveal more devices, so the result `found` reports whether to
// call `load` again.
// Calls must not overlap.
func (d *drivers) load() (found bool, err error) {
	wanted := slices.Clone(d.always)
	files, _ := filepath.Glob("/sys/bus/*/devices/*/modalias") // the pattern is valid
	for _, file := range files {
		text, _ := os.ReadFile(file) // the device may have disappeared
		device := strings.TrimSpace(string(text))
		if device != "" && !d.seen[device] {
			d.seen[device] = true
			wanted = append(wanted, d.wanted(device)...)
		}
	}
	errs := make(chan error)
	for _, name := range wanted {
		found = found || !d.has(name)
		go func() { errs <- d.insert(name) }()
	}
	for range wanted {
		err = errors.Join(err, <-errs)
	}
	return found, err
}

// The method `has` reports whether loading a module has been attempted.
func (d *drivers) has(name string) bool {
	d.lock.Lock()
	defer d.lock.Unlock()
	return d.tried[name] != nil
}

// insert loads a module once. Concurrent callers wait for the same result.
func (d *drivers) insert(name string) error {
	d.lock.Lock()
	once := d.tried[name]
	if once == nil {
		once = sync.OnceValue(func() error { return d.insertNow(name) })
		d.tried[name] = once
	}
	d.lock.Unlock()
	return once()
}

// insertNow loads a module after its dependencies. It is not an error if the module's hardware is absent.
func (d *drivers) insertNow(name string) error {
	for _, other := range d.needs[name] {
		if err := d.insert(other); err != nil {
			return err
		}
	}
	f, err := os.Open(driversFolder + name)
	if err != nil {
		return err
	}
	defer f.Close()
	err = unix.FinitModule(int(f.Fd()), "", 0)
	if err != nil && !errors.Is(err, unix.ENODEV) && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("driver %s: %w", name, err)
	}
	return nil
}
