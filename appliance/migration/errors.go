package migration

import "errors"

var (
	// ErrAddress: not redis://[user:password@]host[:port].
	ErrAddress = errors.New("a URL is wanted: redis://[user:password@]host[:port], rediss:// for TLS, or redis+unix:///path")
	// ErrSource: the source is no Redis that has replicas.
	ErrSource = errors.New("the source does not send its data")
	// ErrTarget: the target cannot be used.
	ErrTarget = errors.New("the target does not take the data")
	// ErrNotEmpty: the target has keys.
	ErrNotEmpty = errors.New("the target has keys already: empty it with FLUSHALL to repeat an import, or add to them with --overwrite, which replaces those of the same name and keeps the others")
	// ErrNotHeld: the source has something that the target cannot hold.
	ErrNotHeld = errors.New("the target cannot hold all of the source's data")
	// ErrPostponed: the import could not restore the expiry times that it had postponed.
	ErrPostponed = errors.New("keys on the target still expire 206 years late; run `panda import --restore-expiry --to URL`")
	// ErrReservedTime: the source has an expiry time that could not be told from a postponed one.
	ErrReservedTime = errors.New("it expires in 201 to 211 years, which marks the keys of an unfinished import; change its expiry time, or run `panda import --restore-expiry` on the source")
	// ErrOtherImport: the postponed expiry times on the target may be those of a running import.
	ErrOtherImport = errors.New("another import is connected to the target, and restores its own expiry times when it ends")
	// ErrLastChanges: the import cannot tell that it had all changes when it ended.
	ErrLastChanges = errors.New("the target may lack the source's last changes")
	// ErrTargetLost: the target has lost data during the import.
	ErrTargetLost = errors.New("the target may have lost what it was sent")
	// ErrSecondImport: the target gets the source's changes already.
	ErrSecondImport = errors.New("another import from this source is connected to the target, which would get every change twice")
	// ErrSameServer: both addresses lead to one server.
	ErrSameServer = errors.New("the source and the target are the same server")
	// ErrPauseOnReplica: a replica cannot stop its master's writes.
	ErrPauseOnReplica = errors.New("the source is a replica, so --pause cannot stop the writes: import from its master, or leave --pause out and stop the clients first")
	// ErrAppendOnlyFile: a dump is followed by commands.
	ErrAppendOnlyFile = errors.New("it is an append-only file, of which only the first part is a dump: start a server on it, and import from that")
	// ErrAbandoned is a cause for Run's context. It ends the import without Config.Pause.
	ErrAbandoned = errors.New("the import was abandoned")
	// ErrLost: changes were missed, and only a new import has all.
	ErrLost = errors.New("the connection was interrupted for too long, and the source has not kept what changed since: begin again")
)
