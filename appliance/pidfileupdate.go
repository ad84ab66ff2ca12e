package appliance

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// pidFileGlobs are the places where init scripts write pid files.
var pidFileGlobs = []string{"/run/*.pid", "/run/*/*.pid", "/var/run/*.pid", "/var/run/*/*.pid"}

// pidFileSizeMax exceeds the size of any pid file.
const pidFileSizeMax = 32

// UpdatePIDFiles replaces the process ID `old` with `next` in every pid file. It returns the files
// that this user may not change. Init scripts keep pid files that -P does not name, such as Debian's
// /run/memcached.pid. After an upgrade these files would name a dead process, and a restart would leave the new process
// running. The files are found by their content.
func UpdatePIDFiles(old, next int) (left []string) {
	seen := map[string]bool{}
	for _, place := range pidFileGlobs {
		names, _ := filepath.Glob(place)
		for _, name := range names {
			real, err := filepath.EvalSymlinks(filepath.Dir(name)) // /var/run is /run
			if real = filepath.Join(real, filepath.Base(name)); err != nil || seen[real] {
				continue
			}
			seen[real] = true
			if err := updatePIDFile(real, old, next); errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EROFS) {
				left = append(left, real)
			}
		}
	}
	return left
}

// updatePIDFile rewrites a file if it contains the process ID `old`. It writes in place, because the directory may
// belong to another user. A symbolic link is never treated as a pid file.
func updatePIDFile(name string, old, next int) error {
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil // its content is unknown
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(f, pidFileSizeMax))
	if number := string(bytes.TrimSpace(text)); err != nil || len(text) == pidFileSizeMax || number != strconv.Itoa(old) {
		return nil
	}
	w, err := os.OpenFile(name, os.O_WRONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer w.Close()
	if now, err := w.Stat(); err != nil || !os.SameFile(info, now) {
		return err
	}
	text = bytes.Replace(text, strconv.AppendInt(nil, int64(old), 10), strconv.AppendInt(nil, int64(next), 10), 1)
	if _, err := w.WriteAt(text, 0); err != nil {
		return err
	}
	return w.Truncate(int64(len(text)))
}
