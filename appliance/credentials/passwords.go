package credentials

import (
	"bytes"

	"github.com/pandabeardb/panda/internal/textfile"
)

// passwordsMax is the maximum combined length of a user name and password in MEMCACHED_SASL_PWDB (MAX_ENTRY_LEN - 4).
const passwordsMax = 252

// parsePasswords parses MEMCACHED_SASL_PWDB, whose lines are user:password, optionally followed by a colon and more
// text. memcached looks for a line that starts with what the client sent, followed by a colon or the end of the line,
// so any colon after the first may end the password. A line longer than fgets's buffer counts as two.
func parsePasswords(d *digester, text []byte) (*accounts, error) {
	text, err := textfile.Decode(text)
	if err != nil {
		return nil, err
	}
	a := newAccounts()
	for number := 1; len(text) > 0; number++ {
		var line []byte
		line, text = record(text)
		if end := bytes.IndexByte(line, 0); end >= 0 {
			line = line[:end]
		}
		colon := bytes.IndexByte(line, ':')
		if colon < 0 || colon == len(line)-1 { // a file that ends at the colon may have been truncated
			continue
		}
		first := len(line)
		for end := len(line); end > colon; end-- {
			if end == len(line) || line[end] == ':' || line[end] == '\n' || line[end] == '\r' {
				a.accepted[d.of(kindLine, line[:end])] = struct{}{}
				first = end
			}
		}
		if meant := bytes.TrimSpace(line); len(meant) > colon+1 { // editors leave invisible blanks
			a.accepted[d.of(kindLine, meant)] = struct{}{}
		}
		if first == colon+1 {
			a.note(number, "the user can log in with an empty password")
		}
		if bytes.HasPrefix(bytes.TrimSpace(line), []byte("#")) {
			a.note(number, commentNote)
		}
		user := d.of(kindUser, line[:colon])
		if _, known := a.secrets[user]; !known {
			a.secrets[user] = line[colon+1 : first : first]
		}
		if len(a.accepted) > accountsMax {
			return nil, errTooMany
		}
	}
	return a, nil
}
