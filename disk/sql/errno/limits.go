package errno

import "fmt"

// TooDeep is the error of a statement that exceeds a limit on nesting. It has the code of a stack
// overrun, but not its text, because thread_stack does not raise these limits.
func TooDeep(format string, values ...any) *Error {
	return newWithMessage(StackOverrunNeedMore, "Thread stack overrun: "+format, values)
}

// ParserStackFull begins the syntax error of a statement that is nested too deeply, as in MySQL.
const ParserStackFull = "memory exhausted"

// NoMemory is the error of a statement that would use up the server's memory.
func NoMemory(forWhat string) *Error {
	return newWithMessage(OutOfResources, "Out of memory: the server has no room for %s", []any{forWhat})
}

// IsCircumstantial reports whether a KILL, another session's lock or a lack of resources has caused an error. Such an
// error says nothing about the statement or its tables.
func (e *Error) IsCircumstantial() bool {
	switch e.Code {
	case QueryInterrupted, LockWaitTimeout, LockDeadlock, OutOfResources, ErrorOnWrite:
		return true
	}
	return false
}

// TooComplex is the error of an input that would take far longer than its size suggests.
func TooComplex(format string, values ...any) *Error {
	return newWithMessage(TooBigSelect, "Too complex: "+format, values)
}

// Internal is the error of a statement that panicked.
func Internal() *Error {
	return newWithMessage(UnknownError, "Internal error: the transaction is rolled back and the connection closed; see the server's log", nil)
}

func newWithMessage(c Code, format string, values []any) *Error {
	return &Error{Code: c, State: State(c), Text: fmt.Sprintf(format, values...)}
}
