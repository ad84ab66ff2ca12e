package configfiles

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"
	"syscall"
)

// Variable is the environment variable that names the file that Save has written, as "descriptor:PID".
const Variable = "PANDA_CONFIG_FILES"

// An entry is a file, a directory or the matches of a pattern.
type entry struct {
	Data    []byte
	Names   []string
	Missing bool
}

var (
	mu         sync.Mutex
	remembered = map[string]entry{} // by absolute path
	started    bool
	saved      = os.Getenv(Variable) // read early, because the start removes it from the environment
)

// inherited returns what Save has written before the restart.
var inherited = sync.OnceValues(func() (entries map[string]entry, err error) {
	var fd, pid int
	if n, _ := fmt.Sscanf(saved, "%d:%d", &fd, &pid); n != 2 || pid != os.Getpid() {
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

func lookUp(name string, read func() (entry, error)) (entry, error) {
	mu.Lock()
	defer mu.Unlock()
	if started {
		return read()
	}
	earlier, err := inherited()
	path := absolute(name)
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

// ReadCurrent is os.ReadFile for a file that may change at run time, such as a password file. If a restart finds that the
// file has been moved away, it gets the content that was last read.
func ReadCurrent(name string) ([]byte, error) { return ReadCurrentWith(name, os.ReadFile) }

// ReadCurrentWith is like ReadCurrent, but reads from the disk with the given function.
func ReadCurrentWith(name string, fromDisk func(name string) ([]byte, error)) ([]byte, error) {
	data, err := fromDisk(name)
	path := absolute(name)
	mu.Lock()
	defer mu.Unlock()
	if !started && errors.Is(err, fs.ErrNotExist) {
		earlier, _ := inherited() // after an error, the file is reported as missing
		if e, found := earlier[path]; found && !e.Missing {
			data, err = e.Data, nil
		}
	}
	if err == nil {
		remembered[path] = entry{Data: data}
	}
	return bytes.Clone(data), err
}

// List returns the sorted names in a directory.
func List(name string) ([]string, error) {
	e, err := lookUp(name, func() (e entry, err error) {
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

// Save writes the remembered files to f, and returns the environment entry for a restart that inherits f.
func Save(f *os.File) (string, error) {
	mu.Lock()
	defer mu.Unlock()
	return fmt.Sprintf("%s=%d:%d", Variable, f.Fd(), os.Getpid()), gob.NewEncoder(f).Encode(remembered)
}
