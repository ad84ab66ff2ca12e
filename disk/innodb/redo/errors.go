package redo

import "errors"

var (
	// ErrLogFull means that dirty pages must be flushed and a checkpoint written before more can be logged.
	ErrLogFull = errors.New("redo: the log is full")
	// ErrUnsynced means that the log must be synced before more can be logged.
	ErrUnsynced = errors.New("redo: too much of the log is not synced")
	// ErrGroupTooLarge means that a commit's records exceed GroupMax.
	ErrGroupTooLarge = errors.New("redo: the transaction changes too much at once")
	// ErrDamaged means that the log has no valid checkpoint, or that blocks after the checkpoint are missing or invalid.
	ErrDamaged = errors.New("the redo log (ib_logfile*) is damaged; if the server shut down cleanly, remove these files; otherwise restore a backup")
	// ErrForeign means that the log has records that only MySQL can apply.
	ErrForeign = errors.New("redo: a MySQL server has to recover this directory first: start and stop it once")
)
