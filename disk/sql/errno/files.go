package errno

import (
	"errors"
	"fmt"
	"syscall"
)

// Codes of file errors, which are outside the server's range of error codes.
const (
	CantWriteFile    Code = 1
	CantStatFile     Code = 13
	DataFileNotFound Code = 29
	WrongFormat      Code = 130
)

const errnoENOENT = 2 // ENOENT

// FileMissing returns the CantStatFile or DataFileNotFound error for a table file that does not exist.
func FileMissing(c Code, path string) *Error {
	text := "File './" + path + "' not found (Errcode: 2)"
	if c == CantStatFile {
		text = "Can't get stat of './" + path + "' (Errcode: 2)"
	}
	return &Error{Code: c, State: State(c), Text: text}
}

// StatFailed returns the error for a file that a statement names and that cannot be accessed.
func StatFailed(path string, err error) *Error {
	return newFileError(CantStatFile, "Can't get stat of", path, err)
}

// WriteFailed returns the error for a file that cannot be created or written.
func WriteFailed(path string, err error) *Error {
	return newFileError(CantWriteFile, "Can't create/write to file", path, err)
}

func newFileError(c Code, what, path string, err error) *Error {
	var number syscall.Errno
	errors.As(err, &number)
	return &Error{Code: c, State: State(c), Text: fmt.Sprintf("%s '%s' (Errcode: %d)", what, path, int(number))}
}

// IndexFileMissing returns the error for a table whose index file does not exist.
func IndexFileMissing(table string) *Error { return New(FileNotFound, table, errnoENOENT) }

// BadIndexFile returns the error for a table whose index file has the wrong format.
func BadIndexFile(table string) *Error {
	return &Error{Code: WrongFormat, State: State(WrongFormat), Text: "Incorrect file format '" + table + "'"}
}

// RowsLost returns the error for a table that a crash has left with unreadable rows.
func RowsLost(table string) *Error {
	e := New(CrashedOnUsage, table)
	e.Text += "; some rows are unreadable, so restore the table, or salvage the remaining rows with REPAIR TABLE ... USE_FRM"
	return e
}

// IsTableFileError reports whether err means that a table is defined but its data or index file cannot be read.
func IsTableFileError(err error) bool {
	var e *Error
	return errors.As(err, &e) && (e.Code == CantStatFile || e.Code == DataFileNotFound || e.Code == WrongFormat || e.Code == FileNotFound || e.Code == CrashedOnUsage)
}

// IsNoSuchTable reports whether err is ER_NO_SUCH_TABLE.
func IsNoSuchTable(err error) bool {
	e, ok := err.(*Error)
	return ok && e.Code == NoSuchTable
}
