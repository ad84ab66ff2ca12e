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
	// removedScanShare limits the scans to a thousandth of a core. This matters for a process with many connections,
	// where a scan is slow.
	removedScanShare = 1000
)

// dataFile matches the names of InnoDB's shared files, the keyspace's log files and table files. For a table file, it
// captures the table's name.
var dataFile = regexp.MustCompile(`^(?:ibdata\d+|ib_logfile\d+|[0-9a-f]{16}\.log|([^#.]+)(?:#P#.*)?\.(?:ibd|MYD|MYI|ARZ|CSV))$`)

// removedFiles finds data files that were deleted while the process has them open for writing. Their contents are lost
// when the process exits.
type removedFiles struct {
	mu        sync.Mutex
	next      time.Time
	suspected []string    // found by the last scan
	confirmed []string    // found by both of the last two scans; the node itself may delete a file just before closing it
	watcher   *time.Timer // nil while nobody watches
}

// count returns how many files below the folders are known to be removed. It first rescans the folders if a scan is
// due.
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

// watch scans the folders until `stop` is called, so that the log names a removed file even if nobody asks for the
// status.
func (r *removedFiles) watch(log *slog.Logger, folders ...string) {
	if strings.Join(folders, "") == "" {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watcher = time.AfterFunc(removedScanEvery, func() {
		r.count(log, time.Now(), folders...)
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.watcher != nil {
			r.watcher.Reset(time.Until(r.next))
		}
	})
}

func (r *removedFiles) stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watcher != nil {
		r.watcher.Stop()
		r.watcher = nil
	}
}

// dataFolders returns the folders whose files a node keeps open. Some may be "".
func (n *Node) dataFolders() []string {
	return []string{n.config.Persist.Folder, n.config.MySQL.DataDir, n.config.Cluster.MySQLDir}
}

// findRemovedFiles lists the deleted data files that are still open for writing. It finds them only on Linux.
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
		if link, err := fd.Info(); err == nil && link.Mode()&0o200 != 0 && !slices.Contains(names, name) { // skip read-only descriptors, because a backup may be reading a removed file
			names = append(names, name)
		}
	}
	return names
}
