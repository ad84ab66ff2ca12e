package frm

import "errors"

var (
	// ErrFormat means that the file lacks the header of a .frm file.
	ErrFormat = errors.New("frm: not a table's definition")
	// ErrView means that the file defines a view, which ParseView reads.
	ErrView = errors.New("frm: the file defines a view")
	// ErrDamaged means that the file is truncated or inconsistent.
	ErrDamaged = errors.New("frm: the definition is damaged")
)
