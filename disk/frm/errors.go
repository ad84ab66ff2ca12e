package frm

import "errors"

var (
	// ErrFormat means that the file lacks the header of a .frm file.
	ErrFormat = errors.New("frm: not a table's definition")
	// ErrView means that the file defines a view, which ParseView reads.
	ErrView = errors.New("frm: the file defines a view")
	// ErrDamaged means that the file is truncated or inconsistent.
	ErrDamaged = errors.New("frm: the definition is damaged")
	// ErrFileTooLarge means that a file is not written, because ReadFile would refuse it.
	ErrFileTooLarge = errors.New("the file would be larger than 64 MB, the limit for a view and for a table's triggers")
)
