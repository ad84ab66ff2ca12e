package config

import (
	"encoding/gob"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"sync"
	"syscall"

	"github.com/pandabeardb/panda/internal/starter"
)

// CarriedVariable is the environment variable that identifies the file that holds a Carried value, as "descriptor:PID
// of the writer".
const CarriedVariable = "PANDA_CARRIED"

// Carried holds the changes that clients have made at run time. In an upgrade, these changes override the new process's
// configuration. They include passwords and arbitrary bytes, so they are passed in an unnamed file, in gob format.
type Carried struct {
	Redis      map[string]string // parameters, and the master
	RedisUsers map[string]string // each as a line of an ACL file; "": deleted
	MySQL      map[string]string // see mysqld.Service.RuntimeChanges
	Memcache   map[string]string // see memcache.Server.RuntimeChanges

	MemoryTables   map[string][]byte // see mysqld.Service.TableState; only in FinalCarried
	AutoIncrements map[string]uint64 // likewise
	InitVariables  map[string]string // likewise
	DataFolder     string            // the folder that holds the items; "" if there is none, or if the items may be left behind
	MemoryFile     string            // likewise, for a node without a data folder
	Flash          Flash             // holds the values that are not in MemoryFile
}

// carriedFile returns the file that the previous process passed on, or nil. An older release leaves a stale
// CarriedVariable in the environment, and later processes must ignore it.
var carriedFile = sync.OnceValue(func() *os.File {
	var fd, from int
	if n, _ := fmt.Sscanf(os.Getenv(CarriedVariable), "%d:%d", &fd, &from); n != 2 || from != starter.PID() && from != os.Getpid() {
		return nil
	}
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), CarriedVariable)
})

// IsCarried reports whether the previous process has passed its changes on. Releases up to 1.0.0-rc1 never pass them
// on.
func IsCarried() bool { return carriedFile() != nil }

func readCarried() (c Carried, err error) {
	if f := carriedFile(); f != nil {
		if err := gob.NewDecoder(io.NewSectionReader(f, 0, math.MaxInt64)).Decode(&c); err != nil {
			return Carried{}, fmt.Errorf("reading the run-time changes of the previous process: %w", err)
		}
	}
	return c, nil
}

// ReadCarried returns what the previous process passed on when it started this one.
var ReadCarried = sync.OnceValues(func() (Carried, error) {
	c, err := readCarried()
	c.MemoryTables, c.AutoIncrements = nil, nil // the file contains them if this program is restarted after a failed upgrade
	return c, err
})

// FinalCarried reads the file again, and closes it. The previous process updates MySQL's part before it gives up the
// data directory.
var FinalCarried = sync.OnceValues(func() (Carried, error) {
	defer carriedFile().Close()
	return readCarried()
})

// CarriedChanges is like ReadCarried, but ignores the error, because the node reports it at startup.
func CarriedChanges() Carried {
	c, _ := ReadCarried()
	return c
}

// Write overwrites the file with c, for ReadCarried.
func (c Carried) Write(f *os.File) error { return gob.NewEncoder(io.NewOffsetWriter(f, 0)).Encode(c) }

// HasSameKeyspace reports whether two Carried values have the same Redis and memcache changes.
func (c Carried) HasSameKeyspace(other Carried) bool {
	return maps.Equal(c.Memcache, other.Memcache) && maps.Equal(c.Redis, other.Redis) && maps.Equal(c.RedisUsers, other.RedisUsers)
}

// Names lists the changes without their values, which may be passwords.
func (c Carried) Names() (names []string) {
	for _, part := range []struct {
		prefix  string
		changes map[string]string
	}{{"Redis's ", c.Redis}, {"Redis's user ", c.RedisUsers}, {"MySQL's ", c.MySQL}, {"memcache's ", c.Memcache}} {
		for _, name := range slices.Sorted(maps.Keys(part.changes)) {
			names = append(names, part.prefix+name)
		}
	}
	return names
}
