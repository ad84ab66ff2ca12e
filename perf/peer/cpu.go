package peer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// threadTimes holds the last seen CPU time of each thread of a process.
type threadTimes map[string]int64 // by thread id

// read updates the times and returns their sum.
func (t threadTimes) read(proc string) (time.Duration, error) {
	tasks, err := os.ReadDir(filepath.Join(proc, "task"))
	if err != nil {
		return 0, err
	}
	for _, task := range tasks {
		b, err := os.ReadFile(filepath.Join(proc, "task", task.Name(), "schedstat"))
		if err != nil {
			continue // the thread has just exited; keep its last reading
		}
		ns, err := parseSchedstat(b)
		if err != nil {
			return 0, err
		}
		t[task.Name()] = ns
	}
	var sum int64
	for _, ns := range t {
		sum += ns
	}
	return time.Duration(sum), nil
}

// parseSchedstat returns the CPU time in nanoseconds from a schedstat file, whose fields are run time, wait time and
// number of time slices.
func parseSchedstat(b []byte) (int64, error) {
	f := bytes.Fields(b)
	if len(f) != 3 {
		return 0, fmt.Errorf("%w: schedstat %q", ErrProc, b)
	}
	ns, err := strconv.ParseInt(string(f[0]), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: schedstat %q", ErrProc, b)
	}
	return ns, nil
}

// statTick is the time unit of /proc/PID/stat. USER_HZ is 100 on every architecture that Go supports.
const statTick = 10 * time.Millisecond

// Positions of the user time in /proc/PID/stat, counted from the field after the program name. The system time is the
// next field. statOwn is for the process itself, and statGone for its reaped children.
const (
	statOwn  = 11 // fields 14 and 15
	statGone = 13 // fields 16 and 17
)

// parseStat returns the sum of user and system time from a /proc/PID/stat file, including that of exited threads. The
// program's name may contain spaces and parentheses.
func parseStat(b []byte, field int) (time.Duration, error) {
	f := bytes.Fields(b[bytes.LastIndexByte(b, ')')+1:])
	if len(f) < field+2 {
		return 0, fmt.Errorf("%w: stat %q", ErrProc, b)
	}
	var ticks int64
	for _, s := range f[field : field+2] {
		n, err := strconv.ParseInt(string(s), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%w: stat %q", ErrProc, b)
		}
		ticks += n
	}
	return time.Duration(ticks) * statTick, nil
}

// CPU returns the CPU time of all threads since the server started, including child processes. Redis forks a child to
// rewrite its append-only file.
func (s *Server) CPU() (time.Duration, error) {
	own, err := s.times.read(s.proc())
	if err != nil || s.Spec.Kind != Redis {
		return own, err
	}
	children, err := s.children()
	return own + children, err
}

// The method `children` returns the CPU time of the server's child processes. For those that have exited, the
// resolution is 10 ms.
func (s *Server) children() (time.Duration, error) {
	b, err := os.ReadFile(filepath.Join(s.proc(), "stat"))
	if err != nil {
		return 0, err
	}
	sum, err := parseStat(b, statGone)
	if err != nil {
		return 0, err
	}
	list, err := os.ReadFile(filepath.Join(s.proc(), "task", strconv.Itoa(s.PID), "children"))
	if err != nil {
		return 0, err
	}
	for _, pid := range bytes.Fields(list) {
		// If a child has just exited, the next call counts it among the reaped children.
		if running, err := (threadTimes{}).read(filepath.Join("/proc", string(pid))); err == nil {
			sum += running
		}
	}
	return sum, nil
}

// CoarseCPU returns the CPU time from /proc/PID/stat, with a resolution of 10 ms, as a cross-check.
func (s *Server) CoarseCPU() (time.Duration, error) {
	b, err := os.ReadFile(filepath.Join(s.proc(), "stat"))
	if err != nil {
		return 0, err
	}
	return parseStat(b, statOwn)
}

func (s *Server) proc() string { return filepath.Join("/proc", strconv.Itoa(s.PID)) }
