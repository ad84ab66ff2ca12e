package credentials

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// maxFile limits the size of a SASL file, which is read on an event loop. It has room for ten thousand users.
	maxFile = 1 << 20

	// accountsMax limits the number of accounts from one file.
	accountsMax = 1 << 16

	// settledAfter is how old a file must be before its modification time reliably shows changes. File systems store
	// times in steps of up to 2 s.
	settledAfter = 2 * time.Second
)

// accounts holds the accounts of one file. It is immutable.
type accounts struct {
	accepted map[digest]struct{} // user and password
	secrets  map[digest][]byte   // password by user, for CRAM-MD5
	notes
}

func newAccounts() *accounts {
	return &accounts{accepted: map[digest]struct{}{}, secrets: map[digest][]byte{}}
}

// has reports whether any of the candidates is accepted. It always looks up all of them.
func (a *accounts) has(candidates ...digest) bool {
	found := false
	for _, c := range candidates {
		_, ok := a.accepted[c]
		found = found || ok
	}
	return found
}

// secret returns the password of the first of these users that exists.
func (a *accounts) secret(users ...digest) (password []byte, ok bool) {
	for _, u := range users {
		if p, found := a.secrets[u]; found && !ok {
			password, ok = p, true
		}
	}
	return password, ok
}

// source is a file of accounts that may change at any time.
type source struct {
	path  string
	parse func(text []byte) (*accounts, error)
	log   *slog.Logger
	now   func() time.Time

	mu     sync.Mutex // held while reading the file
	said   string     // the last problem that was logged
	loaded atomic.Pointer[loaded]
}

// loaded holds the accounts that were read, and the file's state at that time.
type loaded struct {
	accounts *accounts
	sum      [sha256.Size]byte // of the text
	info     fs.FileInfo       // nil: the file did not exist
	err      error             // the parse error
	settled  bool              // the file is old enough that its modification time reliably shows changes
}

// current returns the file's current accounts, rereading it if it has changed.
func (s *source) current() *accounts {
	info, _ := os.Stat(s.path)
	if l := s.loaded.Load(); l.fits(info) {
		return l.accounts
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.loaded.Load(); l.fits(info) {
		return l.accounts // another loop has already reread the file
	}
	return s.read()
}

// reload reads the file, whether it has changed or not.
func (s *source) reload() *accounts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.read()
}

// fits reports whether the file is unchanged.
func (l *loaded) fits(info fs.FileInfo) bool {
	switch {
	case l == nil:
		return false
	case info == nil || l.info == nil:
		return info == nil && l.info == nil
	}
	return l.settled && os.SameFile(info, l.info) && info.Size() == l.info.Size() && info.ModTime().Equal(l.info.ModTime())
}

// read reads the file. If it cannot be parsed, the previous users stay valid; if it cannot be read, there are no users.
func (s *source) read() *accounts {
	next := &loaded{accounts: newAccounts()}
	text, info, err := readBounded(s.path)
	if err == nil {
		next.info, next.settled = info, s.now().Sub(info.ModTime()) > settledAfter
		err = s.understand(next, text)
	}
	s.logProblem(err)
	s.loaded.Store(next)
	return next.accounts
}

// understand parses the text and stores the accounts in `next`.
func (s *source) understand(next *loaded, text []byte) error {
	next.sum = sha256.Sum256(text)
	old := s.loaded.Load()
	if old != nil && old.info != nil {
		next.accounts = old.accounts
		if old.sum == next.sum {
			return old.err
		}
	}
	a, err := s.parse(text)
	if next.err = err; err == nil {
		next.accounts = a
		for _, note := range a.notes {
			s.log.Warn("the passwords for SASL: "+note, "file", s.path)
		}
	}
	return err
}

// logProblem logs an error unless it repeats the last one.
func (s *source) logProblem(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != s.said {
		s.log.Warn("the passwords for SASL cannot be read", "file", s.path, "error", text)
	}
	s.said = text
}

// readBounded reads a regular file of at most maxFile bytes.
func readBounded(path string) ([]byte, fs.FileInfo, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, nil, errors.New("it is not a regular file")
	}
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err == nil && len(text) > maxFile {
		err = errTooLarge
	}
	return text, info, err
}
