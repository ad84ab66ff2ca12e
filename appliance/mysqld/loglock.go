package mysqld

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
)

// A logKind names a log and its option in errors.
type logKind struct{ name, option string }

var binaryLogKind, relayLogKind = logKind{"binary log", "log-bin"}, logKind{"relay log", "relay-log"}

// lockLog refuses the files of another server's log. It locks the log if the log's path is independent of the data
// directory, because a server on a copy of the directory would then write to the same log. For any other log it returns nil.
func (c *Config) lockLog(kind logKind, files logfiles.Options) (io.Closer, error) {
	if err := c.checkCopiedIndex(files); err != nil {
		return nil, err
	}
	movesWithDataDir := func(name string) bool { return !path.IsAbs(name) && c.isDataDir(path.Dir(name)) }
	if movesWithDataDir(files.Index) { // the log's files may still be elsewhere
		files.Index = files.Base + ".index"
	}
	dir := path.Dir(files.Index)
	folder, err := files.Folder(dir)
	if err != nil || movesWithDataDir(files.Index) { // opening the log reports a missing folder
		return nil, nil
	}
	lockName := logLockName(files.Index)
	lock, err := folder.Lock(lockName)
	if errors.Is(err, dio.ErrInUse) {
		return nil, fmt.Errorf("another server writes the %s %s; %s", kind.name, files.Base, kind.trialAdvice())
	}
	if err != nil { // an error such as a full disk must not prevent startup
		return nil, nil
	}
	if path.IsAbs(dir) {
		if err := c.claimLog(kind, filepath.Join(dir, lockName)); err != nil {
			return nil, errors.Join(err, lock.Close())
		}
	}
	return lock, nil
}

func logLockName(index string) string { return "panda-" + path.Base(index) + ".lock" }

func (k logKind) trialAdvice() string {
	return "run a copy of its data directory with panda mysqld --panda-trial, or give it a " + k.option + " of its own"
}

// logLockFormat is the content of a log's lock file. It has the file's own path, because the file may have been
// copied, and the data directory.
const logLockFormat = "%q %q\n"

// ownerOfLog returns the data directory that a lock file records, or "".
func ownerOfLog(lockFile string) string {
	var recordedLock, owner string
	text, _ := os.ReadFile(lockFile)
	if fmt.Sscanf(string(text), logLockFormat, &recordedLock, &owner); recordedLock != lockFile {
		return ""
	}
	return owner
}

// claimLog refuses a log that belongs to another data directory, even if that directory's server is stopped.
func (c *Config) claimLog(kind logKind, lockFile string) error {
	if owner := ownerOfLog(lockFile); owner != "" {
		if c.isDataDir(owner) {
			return nil
		} else if c.isOtherDataDir(owner) {
			return fmt.Errorf("the %s belongs to the data directory %s. If you have moved that directory here, remove %s. For a trial, %s", kind.name, owner, lockFile, kind.trialAdvice())
		}
	}
	own, err := filepath.Abs(c.DataDir)
	if err == nil {
		os.WriteFile(lockFile, fmt.Appendf(nil, logLockFormat, lockFile, own), 0o660) // a full disk must not stop the start
	}
	return err
}

// checkCopiedIndex refuses an index that ends with a file of another data directory's log. A copy with a log-bin or
// relay-log of its own has such an index if the original's paths are absolute. Crash recovery would truncate the
// original's active file, and a purge would delete its older ones.
func (c *Config) checkCopiedIndex(files logfiles.Options) error {
	text, _ := os.ReadFile(c.absolutePath(files.Index)) // opening the log reports any error
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	last := lines[len(lines)-1]
	folder := path.Dir(last)
	if !path.IsAbs(last) || c.isSameFile(folder, path.Dir(files.Base)) {
		return nil
	}
	defaultIndex := strings.TrimSuffix(last, path.Ext(last)) + ".index"
	for _, owner := range []string{folder, ownerOfLog(filepath.Join(folder, logLockName(files.Index))), ownerOfLog(filepath.Join(folder, logLockName(defaultIndex)))} {
		if owner != "" && c.isOtherDataDir(owner) {
			return fmt.Errorf("the index %s lists %s, which belongs to the data directory %s; change its lines to the paths of this server's copies of the files, or remove it to begin a new log",
				files.Index, last, owner)
		}
	}
	return nil
}

func (c *Config) isOtherDataDir(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, "ibdata1"))
	return err == nil && !c.isDataDir(folder)
}
