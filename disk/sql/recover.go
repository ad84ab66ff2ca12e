package sql

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// LogPanics sets the function that logs panics which end a connection. The default writes to standard error.
func (s *Server) LogPanics(log func(cause, stack string)) { s.panicLog.Store(&log) }

// Recovered handles a panic. Call it with the result of recover, from the deferred function that called recover. It
// logs the panic, and the caller then closes the connection. If tables may be partly changed, Recovered panics again,
// so that the process exits and the next start recovers from the redo log.
func (s *Server) Recovered(cause any) {
	if damagesStorage(stackFunctions()) {
		panic(cause)
	}
	if log := s.panicLog.Load(); log != nil {
		(*log)(fmt.Sprint(cause), string(debug.Stack()))
		return
	}
	fmt.Fprintf(os.Stderr, "panic in a statement; its connection is closed: %v\n\n%s\n", cause, debug.Stack())
}

// recoverPanic turns a panic into the session's final error. It rolls back and releases all locks at once, because the
// client may be slow to read that error.
func (s *Session) recoverPanic(err *error) {
	cause := recover()
	if cause == nil {
		return
	}
	s.server.Recovered(cause)
	s.mustDisconnect = true
	s.calls.subStatementDepth, s.calls.locals = 0, nil
	s.txn.Rollback() // tables without transactions keep their changes
	if s.locks.releaseStatement(); !s.txn.IsPrepared() {
		s.locks.releaseTransaction()
	}
	if s.replica != nil {
		s.replica.afterPanic()
	}
	*err = s.recordError(errno.Internal())
}

// stackFunctions returns the functions of this goroutine's stack, the innermost first.
func stackFunctions() (names []string) {
	callers := make([]uintptr, 256)
	for runtime.Callers(0, callers) == len(callers) {
		callers = make([]uintptr, 4*len(callers))
	}
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		names = append(names, frame.Function)
	}
	return names
}

var (
	// storagePackages lists the packages that own pages, files and rows.
	storagePackages = []string{"disk/innodb", "disk/myisam", "disk/csv", "disk/datadir", "disk/memory", "disk/sql/txn.(*composite)"}
	// sharedState lists the code whose state changes even during a read: the buffer pool, file descriptors, row
	// locks and metadata locks.
	sharedState = []string{"disk/buffer.", "disk/dio.", "disk/datadir.(*tableFile)", "disk/innodb/mvcc.(*Trx)", "disk/innodb/mvcc.(*Store)", "disk/sql/mdl.(*Manager)"}
	// readMethods are the entry points of storagePackages that change nothing and use defer to release their latches.
	readMethods = []string{"Scan", "Next", "Definition", "View", "Triggers"}
)

// damagesStorage reports whether a panic through these functions may leave storage inconsistent or latched.
func damagesStorage(functions []string) bool {
	entry := "" // the outermost function of the storage
	for _, name := range functions {
		_, name, _ = strings.Cut(name, "/panda/")
		in := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		if slices.ContainsFunc(sharedState, in) {
			return true
		}
		if slices.ContainsFunc(storagePackages, in) {
			entry = name
		}
	}
	return entry != "" && !slices.Contains(readMethods, entry[strings.LastIndexByte(entry, '.')+1:])
}

// checkStack refuses to nest stored programs further when the stack is large. The parser bounds the stack growth of one
// level, so only every fourth level is checked.
func checkStack(level int) error {
	if level%4 == 3 && memlimit.StackFull() {
		return errno.TooDeep("stored programs are nested too deeply")
	}
	return nil
}
