package warmup

import "errors"

// Errors of the key dump.
var (
	ErrLine       = errors.New("a line is too long for a key dump")
	ErrKey        = errors.New("not the URI encoding of a key")
	ErrBusy       = errors.New("timed out waiting for the source's busy crawler")
	ErrLocked     = errors.New("timed out waiting for the source's locked hash table")
	ErrNotAllowed = errors.New("the source does not allow dumps (it was started with -X)")
	ErrDisabled   = errors.New("the source's crawler is off (`lru_crawler enable` starts it)")
	ErrRefused    = errors.New("the source refuses to list its keys")
	ErrDumpCut    = errors.New("closed the connection in the middle of the list of its keys")
)

// Errors in transferring values.
var (
	ErrReply  = errors.New("unexpected reply to a meta command")
	ErrNoMeta = errors.New("does not support the meta commands (memcached has them since 1.6)")
	// ErrUnauthenticated and ErrMute come from a server that requires a login.
	ErrUnauthenticated = errors.New("it requires a login (-Y): use --from-auth-file or --to-auth-file")
	ErrMute            = errors.New("it does not answer the text protocol; a server with SASL (-S) does not speak it")

	ErrFlushed = errors.New("a client has sent flush_all during the import, so copied items may be gone; run the import again")
	ErrStalled = errors.New("the connection timed out")
)
