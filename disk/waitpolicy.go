package disk

import "errors"

// A WaitPolicy says what a locking read does about a row that another transaction has locked.
type WaitPolicy uint8

const (
	WaitForLock WaitPolicy = iota
	NoWait                 // fail with ErrRowLocked
	SkipLocked             // leave the row out
)

// ErrRowLocked means that a scan with NoWait has reached a locked row.
var ErrRowLocked = errors.New("another transaction has locked the row")
