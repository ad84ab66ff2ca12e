package credentials

import (
	"bytes"
	"crypto/subtle"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

// memcached's limits on an authentication file.
const (
	memcachedMax = 8   // MAX_ENTRIES: memcached ignores further users
	recordMax    = 255 // MAX_ENTRY_LEN minus the NUL: the most that one call of fgets reads

	// tokensMax limits the users. Each login compares all of them, which takes about 5 µs.
	tokensMax = 256
	// notesMax limits the number of suspicious lines that are reported.
	notesMax = 20
)

// Tokens are the users of the text protocol (-Y).
type Tokens struct {
	path     string
	digester *digester
	users    atomic.Pointer[tokenUsers]
}

// tokenUsers holds the users of the file. It is immutable.
type tokenUsers struct {
	digests []digest // digests of user and password; some users have two, see entry.meant
	count   int
	notes   []string
}

// OpenTokens reads an authentication file. Errors use memcached's wording.
func OpenTokens(path string) (*Tokens, error) {
	t := &Tokens{path: path, digester: newDigester()}
	if err := t.Reload(); err != nil {
		return nil, err
	}
	return t, nil
}

// Reload reads the file again. If that fails, the previous users stay valid.
func (t *Tokens) Reload() error {
	text, err := configfiles.ReadCurrentWith(t.path, readTokens)
	if err != nil {
		return &tokensError{t.path, err}
	}
	file, err := parseTokens(text)
	if err != nil {
		return &tokensError{t.path, err}
	}
	users := &tokenUsers{count: len(file.entries), notes: file.notes}
	for _, e := range file.entries {
		exact, meant := t.digester.of(kindToken, e.user, e.password), e.meant()
		users.digests = append(users.digests, exact)
		if d := t.digester.of(kindToken, meant.user, meant.password); d != exact {
			users.digests = append(users.digests, d)
		}
	}
	t.users.Store(users)
	return nil
}

// Users is the number of users that are known.
func (t *Tokens) Users() int { return t.users.Load().count }

// Notes describes the lines of the file that are probably mistakes. It contains no passwords.
func (t *Tokens) Notes() []string { return t.users.Load().notes }

// Check reports whether a user has this password. It always compares all users. An empty password never matches, because
// the file may have been truncated.
func (t *Tokens) Check(user, password []byte) bool {
	given, users, found := t.digester.of(kindToken, user, password), t.users.Load().digests, 0
	for i := range users {
		found |= subtle.ConstantTimeCompare(given[:], users[i][:])
	}
	return found != 0 && len(password) > 0
}

// readTokens reads the file and decodes its text encoding. As in memcached, a file that is not regular has size 0 and
// so counts as empty.
func readTokens(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, syscall.EISDIR
	case !info.Mode().IsRegular():
		return nil, nil
	}
	return readText(f)
}

func readText(f *os.File) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err == nil && len(text) > maxFile {
		err = errTooLarge
	}
	if err != nil {
		return nil, err
	}
	return textfile.Decode(text)
}

// FirstToken returns the first user of an authentication file, for a client that logs in as that user.
func FirstToken(path string) (user, password string, err error) {
	text, err := readTokens(path)
	if err != nil {
		return "", "", err
	}
	return firstToken(path, text)
}

// ReadLogin is FirstToken for a file that a command line names. That may be a pipe, which keeps the password off the disk.
func ReadLogin(path string) (user, password string, err error) {
	f, err := os.Open(path)
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	text, err := readText(f)
	if err != nil {
		return "", "", err
	}
	return firstToken(path, text)
}

func firstToken(path string, text []byte) (user, password string, err error) {
	file, err := parseTokens(text)
	if err != nil {
		return "", "", fmt.Errorf("%s: %w", path, err)
	}
	return string(file.entries[0].user), string(file.entries[0].password), nil
}

// entry is one line of an authentication file.
type entry struct{ user, password []byte }

// tokenFile is a parsed authentication file.
type tokenFile struct {
	entries []entry
	notes
}

// notes describes the lines of a file that are probably mistakes.
type notes []string

const commentNote = "# does not start a comment: it is part of the name of a user who can log in"

func (n *notes) note(line int, format string, args ...any) {
	if len(*n) < notesMax {
		*n = append(*n, fmt.Sprintf("line %d: ", line)+fmt.Sprintf(format, args...))
	}
}

// lineError is the number of a line that makes the file invalid.
type lineError int

func (e lineError) Error() string { return fmt.Sprintf("%v in line %d", ErrMalformed, int(e)) }
func (e lineError) Unwrap() error { return ErrMalformed }

// parseTokens parses an authentication file as memcached does. A user name ends at the first colon, a password ends at
// the end of the line or at a \r, and a line without a colon makes the file invalid. Parsing stops after a line that
// has a NUL or is too long for fgets. Unlike memcached, parseTokens skips empty lines and reads more than eight users;
// a bad line after the eighth does not make the file invalid.
func parseTokens(text []byte) (f tokenFile, err error) {
	for number := 1; len(text) > 0; number++ {
		var line []byte
		line, text = record(text)
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		user, password, ok := bytes.Cut(line, []byte{':'})
		if !ok || bytes.IndexByte(user, 0) >= 0 {
			if len(f.entries) < memcachedMax {
				return tokenFile{}, lineError(number)
			}
			f.note(number, "it is not user:password, and is skipped")
			continue
		}
		end := bytes.IndexAny(password, "\r\n\x00")
		if end < 0 || password[end] == 0 {
			if len(text) > 0 {
				f.note(number, "it has more than %d bytes or a NUL: its password is truncated there, and the rest is not read", recordMax)
			}
			text = nil
		}
		if end >= 0 {
			password = password[:end]
		}
		f.entries = append(f.entries, entry{user, password})
		f.noteOdd(number, user, password)
		if len(f.entries) == tokensMax && len(text) > 0 {
			f.note(number, "at most %d users are read: users after this line cannot log in", tokensMax)
			break
		}
	}
	if len(f.entries) == 0 {
		return tokenFile{}, ErrMalformed
	}
	return f, nil
}

// noteOdd records a note if an entry is probably a mistake.
func (f *tokenFile) noteOdd(line int, user, password []byte) {
	name := bytes.TrimSpace(user)
	switch {
	case bytes.ContainsAny(name, " \t"):
		f.note(line, "a user with a blank in the name cannot log in")
	case len(password) == 0:
		f.note(line, "a user without a password cannot log in")
	case bytes.HasPrefix(name, []byte("#")):
		f.note(line, commentNote)
	case !bytes.Equal(bytes.TrimSpace(password), password):
		f.note(line, "there are blanks around the password: it is accepted with and without them")
	case line == 1 && strings.HasPrefix(strings.ToLower(string(name)), "user") && strings.EqualFold(string(password), "password"):
		f.note(line, "it looks like a heading, but is read as a user and password")
	}
}

// meant returns the entry without the blanks that editors may leave around the user and the password. A password of
// only blanks is kept, because trimming it would admit clients without a password.
func (e entry) meant() entry {
	if user := bytes.TrimSpace(e.user); len(user) > 0 {
		e.user = user
	}
	if password := bytes.TrimSpace(e.password); len(password) > 0 {
		e.password = password
	}
	return e
}

// record splits off what one call of fgets would read: a line with its \n, or recordMax bytes.
func record(text []byte) (line, rest []byte) {
	n := min(len(text), recordMax)
	if end := bytes.IndexByte(text[:n], '\n'); end >= 0 {
		n = end + 1
	}
	return text[:n], text[n:]
}
