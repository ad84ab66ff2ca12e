package configfiles

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/pandabeardb/panda/internal/starter"
)

// Variable is the environment variable that identifies the file written by Save. Its value is "descriptor:PID", where PID
// is the writer's process ID.
const Variable = "PANDA_CONFIG_FILES"

// An entry is a file, a directory or the matches of a pattern.
type entry struct {
	Data    []byte
	Names   []string
	Missing bool
	Target  string // see regularTarget
}

var (
	mu         sync.Mutex
	remembered = map[string]entry{} // by absolute path
	started    bool
	saved      = os.Getenv(Variable) // read early, because the startup code removes the variable from the environment
)

// inherited returns what the previous process has saved.
var inherited = sync.OnceValues(func() (entries map[string]entry, err error) {
	var fd, pid int
	if n, _ := fmt.Sscanf(saved, "%d:%d", &fd, &pid); n != 2 || pid != os.Getpid() && pid != starter.PID() {
		return nil, nil
	}
	f := os.NewFile(uintptr(fd), Variable)
	defer f.Close()
	err = gob.NewDecoder(io.NewSectionReader(f, 0, math.MaxInt64)).Decode(&entries)
	return entries, err
})

func absolute(name string) string {
	if path, err := filepath.Abs(name); err == nil {
		return path
	}
	return name
}

// StandardInput is the name under which a configuration from standard input is read.
const StandardInput = "/dev/stdin"

// IsStream reports whether a path names a descriptor, as a shell's <(command) does. Such a file can be read only once.
func IsStream(path string) bool {
	dir := filepath.Dir(path)
	return path == StandardInput || dir == "/dev/fd" || dir == "/proc/self/fd"
}

// regularTarget returns the regular file that a descriptor's path links to, or "".
func regularTarget(path string) string {
	target, _ := filepath.EvalSymlinks(path)
	if info, err := os.Stat(target); err != nil || !info.Mode().IsRegular() || IsStream(target) {
		return ""
	}
	return target
}

// IsPipe reports whether a file is a pipe. Opening a named pipe again blocks until it has a new writer.
func IsPipe(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode()&fs.ModeNamedPipe != 0
}

// HasEmptyStream reports whether standard input or another descriptor was read, and was empty.
func HasEmptyStream() bool {
	mu.Lock()
	defer mu.Unlock()
	for path, e := range remembered {
		if IsStream(path) && !e.Missing && len(e.Data)+len(e.Names) == 0 {
			return true
		}
	}
	return false
}

func lookUp(name string, read func() (entry, error)) (entry, error) {
	mu.Lock()
	defer mu.Unlock()
	path := absolute(name)
	if e, found := remembered[path]; found && !e.Missing && IsStream(path) {
		return e, nil
	}
	if started {
		return read()
	}
	earlier, err := inherited()
	e, found := earlier[path]
	if err == nil && !found {
		e, err = read()
		e.Missing = errors.Is(err, fs.ErrNotExist)
	} else if e.Missing {
		err = &fs.PathError{Op: "open", Path: name, Err: syscall.ENOENT}
	}
	if err == nil || e.Missing {
		remembered[path] = e
	}
	return e, err
}

// Read returns the content of a file. It reads from the disk with the given function.
func Read(name string, fromDisk func(name string) ([]byte, error)) ([]byte, error) {
	e, err := lookUp(name, func() (entry, error) {
		data, err := fromDisk(name)
		return entry{Data: data}, err
	})
	return bytes.Clone(e.Data), err
}

// ReadCurrent is like os.ReadFile, but is meant for a file that may change at run time, such as a password file. If the
// process has restarted itself and the file has been moved away, ReadCurrent returns the content that was last read.
func ReadCurrent(name string) ([]byte, error) { return ReadCurrentWith(name, os.ReadFile) }

// ReadCurrentWith is like ReadCurrent, but reads from the disk with the given function.
func ReadCurrentWith(name string, fromDisk func(name string) ([]byte, error)) ([]byte, error) {
	path := absolute(name)
	var target string
	if IsStream(path) {
		target = regularTarget(path)
		e, err := lookUp(name, func() (entry, error) {
			data, err := fromDisk(name)
			return entry{Data: data, Target: target}, err
		})
		if err != nil || target == "" || target != e.Target { // in a successor process, the descriptor may refer to another file
			return bytes.Clone(e.Data), err
		}
	}
	data, err := fromDisk(name)
	mu.Lock()
	defer mu.Unlock()
	if !started && errors.Is(err, fs.ErrNotExist) {
		earlier, _ := inherited() // after an error, the file is reported as missing
		if e, found := earlier[path]; found && !e.Missing {
			data, err = e.Data, nil
		}
	}
	if err == nil {
		remembered[path] = entry{Data: data, Target: target}
	}
	return bytes.Clone(data), err
}

// List returns the sorted names in a directory.
func List(name string) ([]string, error) {
	e, err := lookUp(name+"/\x00list", func() (e entry, err error) { // another caller may try to read the same path as a file
		files, err := os.ReadDir(name)
		for _, f := range files {
			e.Names = append(e.Names, f.Name())
		}
		return e, err
	})
	return e.Names, err
}

// Glob is filepath.Glob.
func Glob(pattern string) ([]string, error) {
	e, err := lookUp(pattern+"\x00", func() (entry, error) { // the suffix keeps a pattern apart from the file of that name
		names, err := filepath.Glob(pattern)
		return entry{Names: names}, err
	})
	return e.Names, err
}

// Remembered returns the content that a restart would read.
func Remembered(name string) []byte {
	mu.Lock()
	defer mu.Unlock()
	return bytes.Clone(remembered[absolute(name)].Data)
}

// Replace remembers the new content of a file that the process has rewritten with its current settings.
func Replace(name string, data []byte) {
	mu.Lock()
	defer mu.Unlock()
	remembered[absolute(name)] = entry{Data: data}
}

// Started is called when the process has read its whole configuration.
func Started() {
	mu.Lock()
	defer mu.Unlock()
	started = true
	inherited() // closes the file if the process has read no configuration
}

// Save writes all remembered files, for a restart.
func Save(w io.Writer) error {
	mu.Lock()
	defer mu.Unlock()
	return gob.NewEncoder(w).Encode(remembered)
}

// SavedStreams is like Save, but returns only the files that a child cannot read again. It returns nil if there are none.
// A daemon also gets the content of named pipes, because daemonizing is part of the same startup.
func SavedStreams(forDaemon bool) ([]byte, error) {
	mu.Lock()
	defer mu.Unlock()
	streams := maps.Clone(remembered)
	maps.DeleteFunc(streams, func(path string, _ entry) bool { return !IsStream(path) && !(forDaemon && IsPipe(path)) })
	if len(streams) == 0 {
		return nil, nil
	}
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(streams)
	return b.Bytes(), err
}

// Environment returns the environment entry for a process that inherits the saved files through the descriptor fd.
func Environment(fd int) string { return fmt.Sprintf("%s=%d:%d", Variable, fd, os.Getpid()) }
