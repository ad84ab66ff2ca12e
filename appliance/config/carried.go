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
)

// CarriedVariable is the environment variable that names the file with Carried, as "descriptor:process that wrote it".
const CarriedVariable = "PANDA_CARRIED"

// Carried is what clients have changed at run time. It overrides the configuration of the process that an upgrade starts.
// It has passwords and arbitrary bytes, so it is passed in a file without a name, in gob format.
type Carried struct {
	Redis      map[string]string // parameters, and the master
	RedisUsers map[string]string // each as a line of an ACL file; "": deleted
	MySQL      map[string]string // see mysqld.Service.RuntimeChanges
}

// ReadCarried returns what the previous process has passed on. An older release leaves the variable in the environment
// of later processes, which must not use it.
var ReadCarried = sync.OnceValues(func() (c Carried, err error) {
	var fd, from int
	if n, _ := fmt.Sscanf(os.Getenv(CarriedVariable), "%d:%d", &fd, &from); n != 2 || from != os.Getppid() && from != os.Getpid() {
		return c, nil
	}
	f := os.NewFile(uintptr(fd), CarriedVariable)
	defer f.Close()
	if err := gob.NewDecoder(io.NewSectionReader(f, 0, math.MaxInt64)).Decode(&c); err != nil {
		return Carried{}, fmt.Errorf("reading the run-time changes of process %d: %w", from, err)
	}
	return c, nil
})

// CarriedChanges is ReadCarried for callers that leave its error to the start of the node.
func CarriedChanges() Carried {
	c, _ := ReadCarried()
	return c
}

// Write writes c for ReadCarried.
func (c Carried) Write(w io.Writer) error { return gob.NewEncoder(w).Encode(c) }

// Equal reports whether both have the same changes.
func (c Carried) Equal(other Carried) bool {
	return maps.Equal(c.Redis, other.Redis) && maps.Equal(c.RedisUsers, other.RedisUsers) && maps.Equal(c.MySQL, other.MySQL)
}

// Names lists the changes without their values, which may be passwords.
func (c Carried) Names() (names []string) {
	for _, part := range []struct {
		prefix  string
		changes map[string]string
	}{{"Redis's ", c.Redis}, {"Redis's user ", c.RedisUsers}, {"MySQL's ", c.MySQL}} {
		for _, name := range slices.Sorted(maps.Keys(part.changes)) {
			names = append(names, part.prefix+name)
		}
	}
	return names
}
