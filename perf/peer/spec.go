package peer

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// Kind is a kind of server that the package can start.
type Kind string

// The server kinds. Reports use these strings as server names.
const (
	Memcached Kind = "memcached"
	Panda     Kind = "panda"
	Floor     Kind = "floor"
	Redis     Kind = "redis"
)

// Spec says which server to start.
type Spec struct {
	Kind      Kind
	Binary    string // required for Panda and Floor; for Memcached and Redis, PATH is searched by default
	Threads   int    // the -t option; the floor always has one thread
	MemoryMB  int    // the -m option; the default is 64, as in memcached
	Unix      bool   // a unix socket instead of a port
	TLS       bool   // TLS on the port, with a generated certificate; see Server.TLS
	UDP       bool   // also serve UDP on the same port
	ValueSize int    // size of the values that the floor returns
	Pprof     bool   // for Panda: serve profiles; see Server.Pprof
	RESP      bool   // for Panda: start it under the name redis-server
	// Persist configures the persistence of Panda and Redis; nil means none. With persistence, panda is started under its
	// own name and always serves profiles.
	Persist *Persist
	Extra   []string // further arguments; for Floor, they replace ValueSize
	// BoxMB limits the server's memory and the page cache of its files together, with a control group. 0 means no
	// limit. Starting fails with ErrNoGroup if control groups are unavailable.
	BoxMB int
	// StartLimit is how long the server may take until it answers; 0: 10 s.
	StartLimit time.Duration
}

// arguments returns the server's arguments for an address, which is a port or
// a socket's path.
func (s *Spec) arguments(address, pprof string) []string {
	switch {
	case s.Kind == Floor && len(s.Extra) > 0:
		return append([]string{address}, s.Extra...)
	case s.Kind == Floor:
		return []string{address, strconv.Itoa(s.ValueSize)}
	case s.Kind == Redis:
		return s.redisArguments(address)
	case s.RESP:
		return append([]string{"redis-server"}, s.redisArguments(address)...)
	case s.Persist != nil:
		return s.serveArguments(address, pprof)
	}
	var a []string
	if s.Kind == Panda {
		a = append(a, "memcached")
	}
	if s.Unix {
		a = append(a, "-s", address)
	} else {
		a = append(a, "-l", "127.0.0.1", "-p", address)
	}
	udp := "0"
	if s.UDP {
		udp = address
	}
	a = append(a, "-U", udp, "-t", strconv.Itoa(max(s.Threads, 1)))
	a = append(a, "-m", strconv.Itoa(max(s.MemoryMB, 64)))
	if os.Geteuid() == 0 {
		a = append(a, "-u", "root")
	}
	if pprof != "" {
		a = append(a, "-o", "panda_pprof="+pprof)
	}
	return append(a, s.Extra...)
}

// program returns the file to run.
func (s *Spec) program() (string, error) {
	name := s.Binary
	switch {
	case name == "" && s.Kind == Memcached:
		name = string(Memcached)
	case name == "" && s.Kind == Redis:
		name = "redis-server"
	}
	if name == "" {
		return "", fmt.Errorf("%w: no binary given for %s", ErrMissing, s.Kind)
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%w: %s", ErrMissing, name)
	}
	return path, nil
}

// Version returns the version line of a memcached, Redis or panda binary.
func (s *Spec) Version() (string, error) {
	if s.Kind == Floor {
		return string(Floor), nil
	}
	program, err := s.program()
	if err != nil {
		return "", err
	}
	args := []string{"-V"}
	switch s.Kind {
	case Panda:
		args = []string{"memcached", "-V"}
	case Redis:
		args = []string{"--version"}
	}
	out, err := exec.Command(program, args...).Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", s.Kind, args[len(args)-1], err)
	}
	line, _, _ := strings.Cut(string(out), "\n")
	return line, nil
}
