package status

import "errors"

var (
	// ErrAnswer means that the server is neither memcached nor panda's admin port.
	ErrAnswer = errors.New("neither memcached nor panda's admin port answers there")
	// ErrUnauthenticated means that the server requires a login.
	ErrUnauthenticated = errors.New("the server requires authentication: pass --auth-file, or use panda's admin port instead")
	// ErrMute means that the server does not answer the text protocol.
	ErrMute = errors.New("the server does not answer memcached's text protocol, which SASL (-S) turns off; use panda's admin port instead")
	// ErrFormat means that the admin port uses another version of the JSON format.
	ErrFormat = errors.New("the port answers in another format: it belongs to another version of panda")
	// ErrClosed means that the server has stopped or is stopping.
	ErrClosed = errors.New("the server closed the connection")
	// ErrSilent means that the server has stopped responding, although the connection is open.
	ErrSilent = errors.New("the node has not responded for a minute; see its log for the result of the snapshot")
	// ErrTooLong means that a reply exceeds the size limit.
	ErrTooLong = errors.New("the reply is too long")
)
