package appliance

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	removedScanEvery = 5 * time.Second
	// removedScanShare spaces the scans of a process with many connections, so that they take a thousandth of a core.
	removedScanShare = 1000
)

// dataFile matches the names of InnoDB's shared files, of the keys' log, and of a table's files, whose name it captures.
var dataFile = regexp.MustCompile(`^(?:ibdata\d+|ib_logfile\d+|[0-9a-f]{16}\.log|([^#.]+)(?:#P#.*)?\.(?:ibd|MYD|MYI|ARZ|CSV))$`)

// removedFiles finds the data files that somebody has removed while the process writes them. They vanish when it ends.
type removedFiles struct {
	mu        sync.Mutex
	next      time.Time
	suspected []string // by the last scan
	confirmed []string // by the last two, since the node itself may remove a file just before it closes it
}

// count returns how many files below the folders are known to be removed. It scans again if that is due.
func (r *removedFiles) count(log *slog.Logger, now time.Time, folders ...string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Before(r.next) {
		return len(r.confirmed)
	}
	began := time.Now()
	found := findRemovedFiles(folders)
	confirmed := slices.DeleteFunc(slices.Clone(found), func(name string) bool { return !slices.Contains(r.suspected, name) })
	for _, name := range confirmed {
		if !slices.Contains(r.confirmed, name) {
			log.Error("a data file was removed while it is in use; save its data before the node stops", "file", name)
		}
	}
	r.suspected, r.confirmed, r.next = found, confirmed, now.Add(max(removedScanEvery, removedScanShare*time.Since(began)))
	return len(confirmed)
}

// findRemovedFiles finds none outside Linux.
func findRemovedFiles(folders []string) (names []string) {
	var roots []string
	for _, folder := range folders {
		if whole, err := filepath.Abs(folder); err == nil && folder != "" {
			if whole, err = filepath.EvalSymlinks(whole); err == nil {
				roots = append(roots, whole+"/")
			}
		}
	}
	if roots == nil {
		return nil
	}
	isMissing := func(name string) bool { _, err := os.Stat(name); return errors.Is(err, fs.ErrNotExist) }
	descriptors, _ := os.ReadDir("/proc/self/fd")
	for _, fd := range descriptors {
		target, _ := os.Readlink("/proc/self/fd/" + fd.Name())
		name, removed := strings.CutSuffix(target, " (deleted)")
		if !removed || !slices.ContainsFunc(roots, func(root string) bool { return strings.HasPrefix(name, root) }) {
			continue
		}
		match := dataFile.FindStringSubmatch(filepath.Base(name))
		if match == nil || !isMissing(name) || match[1] != "" && isMissing(filepath.Join(filepath.Dir(name), match[1]+".frm")) {
			continue
		}
		if link, err := fd.Info(); err == nil && link.Mode()&0o200 != 0 && !slices.Contains(names, name) { // a backup reads removed files
			names = append(names, name)
		}
	}
	return names
}
