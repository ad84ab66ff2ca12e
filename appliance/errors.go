package appliance

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
)

// Errors that New returns, each wrapped with its details.
var (
	ErrResolve = errors.New("getaddrinfo()")
	ErrListen  = errors.New("failed to listen")
	ErrAdmin   = errors.New("admin port")
	ErrTLS     = errors.New("TLS")
)

// listenError is an ErrListen in memcached's format: a line that names the failed call, and then a sentence that ends
// with the reason. The first line is omitted if the address was merely in use.
type listenError struct {
	where string // "on TCP port 11211"
	cause error
}

func (e *listenError) Error() string {
	said, reason := "", e.cause.Error()
	var number syscall.Errno
	switch {
	case errors.Is(e.cause, ErrResolve): // memcached prints "Success" here, since no system call failed
		reason = resolveText(e.cause)
		said = ErrResolve.Error() + ": " + reason + "\n"
	case errors.As(e.cause, &number):
		reason = errnoText(number)
		if number != syscall.EADDRINUSE {
			said = "bind(): " + reason + "\n"
		}
	}
	text := said + ErrListen.Error() + " " + e.where + ": " + reason
	if at := new(addressError); errors.As(e.cause, &at) && number == syscall.EADDRINUSE {
		text += "\n" + at.taken()
	}
	return text
}

// addressError is the error for one address.
type addressError struct {
	address string
	cause   error
}

func (e *addressError) Error() string { return e.address + ": " + e.cause.Error() }
func (e *addressError) Unwrap() error { return e.cause }

// taken returns advice for an address that is already in use.
func (e *addressError) taken() string {
	if strings.HasPrefix(e.address, "/") {
		return "Another process serves " + e.address + ": stop that process, or choose another path."
	}
	return "Another process has " + e.address + ": `ss -ltnp` shows which process. Stop that process, or choose another port."
}

// Unwrap returns ErrListen and the cause.
func (e *listenError) Unwrap() []error { return []error{ErrListen, e.cause} }

// redisListenError is a failure to bind an address, in redis-server's wording.
type redisListenError struct {
	host  string
	port  int
	cause error
}

func (e *redisListenError) Error() string {
	return fmt.Sprintf("Warning: Could not create server TCP listening socket %s:%d: bind: %s\nFailed listening on port %[2]d (TCP), aborting.",
		e.host, e.port, reasonText(e.cause))
}

// Unwrap returns ErrListen and the cause.
func (e *redisListenError) Unwrap() []error { return []error{ErrListen, e.cause} }

// resolveText returns the C library's message for a failed name lookup.
func resolveText(err error) string {
	var failed *net.DNSError
	switch {
	case errors.As(err, &failed) && failed.IsNotFound:
		return "Name or service not known"
	case errors.As(err, &failed) && failed.Temporary():
		return "Temporary failure in name resolution"
	}
	return err.Error()
}

// reasonText returns the bare cause of an error, without the operation and address, as memcached prints it.
func reasonText(err error) string {
	if number := syscall.Errno(0); errors.As(err, &number) {
		return errnoText(number)
	}
	return err.Error()
}

// errnoText returns the C library's message for an error number. The message begins with a capital letter.
func errnoText(number syscall.Errno) string {
	text := number.Error()
	return strings.ToUpper(text[:1]) + text[1:]
}

// certificateError is an error in the TLS files, in memcached's format.
type certificateError struct {
	what   string // "loading the key"
	file   string
	reason string // OpenSSL's wording of the reason
}

func (e *certificateError) Error() string {
	switch {
	case e.reason == reasonOtherKind:
		return "Error " + e.what + ": " + e.reason
	case e.file == "":
		return "Error " + e.what + ": no file is named; TLS requires tls.certificate and tls.key, or -o ssl_chain_cert=FILE,ssl_key=FILE"
	}
	return "Error " + e.what + ": " + e.file + " : " + e.reason
}

// Unwrap returns ErrTLS.
func (e *certificateError) Unwrap() error { return ErrTLS }

// cipherError reports a cipher list that has no supported cipher.
type cipherError struct{ list string }

func (e *cipherError) Error() string { return "Error setting the provided cipher(s): " + e.list }

// Unwrap returns ErrTLS.
func (e *cipherError) Unwrap() error { return ErrTLS }
