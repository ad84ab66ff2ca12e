package migration

import "errors"

var (
	// ErrAddress means that an address is not a valid Redis URL.
	ErrAddress = errors.New("expected a URL: redis://[user:password@]host[:port], rediss:// for TLS, or redis+unix:///path")
	// ErrSource means that the source does not accept a replica.
	ErrSource = errors.New("the source does not send its data")
	// ErrTarget means that the target cannot be used.
	ErrTarget = errors.New("the target does not accept the data")
	// ErrNotEmpty means that the target already has keys.
	ErrNotEmpty = errors.New("the target has keys already, which may be memcache items: pass --overwrite, which replaces keys of the same name and keeps the others. " +
		"Use FLUSHALL only to repeat a failed import: it erases all keys, including shared memcache items")
	// ErrNotHeld means that the source has data that the target cannot hold.
	ErrNotHeld = errors.New("the target cannot hold all of the source's data")
	// ErrPostponed means that the import could not restore the expiry times that it had postponed.
	ErrPostponed = errors.New("keys on the target still expire 206 years late; run `panda import --restore-expiry --to URL`")
	// ErrReservedTime means that the source has an expiry time that would look like a postponed one.
	ErrReservedTime = errors.New("it expires in 201 to 211 years, and panda reserves that range for the keys of an unfinished import; change its expiry time, or run `panda import --restore-expiry` on the source")
	// ErrOtherImport means that the postponed expiry times on the target may belong to a running import.
	ErrOtherImport = errors.New("another import is connected to the target, and restores its own expiry times when it ends")
	// ErrLastChanges means that the import cannot confirm that it had all changes when it ended.
	ErrLastChanges = errors.New("the target may lack the source's last changes")
	// ErrTargetLost means that the target has lost data during the import.
	ErrTargetLost = errors.New("the target may have lost some of the imported data")
	// ErrUncounted means that neither the target's INFO nor its key count shows whether it has evicted keys.
	ErrUncounted = errors.New("cannot confirm that the target has evicted no keys: it does not report all evictions. Comparing key counts instead requires a source that answers INFO and receives no writes; use --pause, or import a dump file")
	// ErrSecondImport means that another import already sends the source's changes to the target.
	ErrSecondImport = errors.New("another import from this source is connected to the target, so the target would get every change twice")
	// ErrSameServer means that both addresses lead to the same server.
	ErrSameServer = errors.New("the source and the target are the same server")
	// ErrPauseOnReplica means that the source is a replica, which cannot pause its master's writes.
	ErrPauseOnReplica = errors.New("the source is a replica, so --pause cannot stop the writes: import from its master, or leave --pause out and stop the clients first")
	// ErrResharded means that keys have moved between the nodes of a Redis Cluster that is being imported.
	ErrResharded = errors.New("slots of the source's cluster are moving or have moved, so the imports of its masters may lose keys: repeat all of them when the resharding has ended")
	// ErrAppendOnlyFile means that a dump file is followed by commands.
	ErrAppendOnlyFile = errors.New("it is an append-only file, not just a dump: start a server on this file, and import from that server")
	// ErrAbandoned is a cancellation cause for Run's context. It ends the import without applying Config.Pause.
	ErrAbandoned = errors.New("the import was abandoned")
	// ErrLost means that changes were missed, so the import must start again.
	ErrLost = errors.New("the connection was interrupted for too long, and the source no longer has the missed changes: start the import again")
)
