package acl

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Users holds all users by name.
type Users struct {
	table *command.Table
	mu    sync.Mutex
	all   map[string]*User

	// OpenChannels reports whether new users may access all channels (acl-pubsub-default).
	OpenChannels func() bool
}

// New returns Users with only the default user, who may do everything without a password.
func New(t *command.Table) *Users {
	x := &Users{table: t, all: map[string]*User{}, OpenChannels: func() bool { return false }}
	x.all["default"] = x.first()
	return x
}

func (x *Users) first() *User {
	u := x.blank("default")
	u.implicit = true
	for _, rule := range []string{"on", "nopass", "~*", "&*", "+@all"} {
		_ = u.set(x, rule)
	}
	u.finish()
	return u
}

func (x *Users) blankSelector() selector {
	return selector{commands: make([]bool, len(x.table.Rows())), firstArgs: map[int][]string{}, allChannels: x.OpenChannels()}
}

func (x *Users) blank(name string) *User {
	return &User{Name: name, selectors: []selector{x.blankSelector()}}
}

// Default returns the user of clients that have not authenticated.
func (x *Users) Default() *User { return x.Find("default") }

// Find returns the user with the given name, or nil.
func (x *Users) Find(name string) *User {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.all[name]
}

// All returns the users, sorted by name.
func (x *Users) All() (list []*User) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, u := range x.all {
		list = append(list, u)
	}
	slices.SortFunc(list, func(a, b *User) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// Logins says what a client can do without a password.
type Logins struct {
	PrivateKeys bool // the default user needs a password, or may not read and write every key
	PublicKeys  bool // the client can read or change some keys
	Open        bool // the client can stop the server, or give itself the right to do so
}

// Logins reports what the current users allow without a password.
func (x *Users) Logins() Logins {
	anyone := func(may func(selector) bool) bool {
		return slices.ContainsFunc(x.All(), func(u *User) bool { return u.Open() && slices.ContainsFunc(u.selectors, may) })
	}
	runs := func(names ...string) func(selector) bool {
		return func(s selector) bool {
			return slices.ContainsFunc(names, func(name string) bool { return s.commands[x.table.Row(name).ID] })
		}
	}
	u := x.Default()
	return Logins{
		PrivateKeys: !u.Open() || !u.UsesAllKeys(x),
		PublicKeys: anyone(func(s selector) bool { return s.allKeys || len(s.keys) > 0 }) ||
			anyone(runs("keys", "scan", "randomkey", "flushall", "flushdb", "swapdb", "sync", "psync", "replicaof", "slaveof")),
		Open: anyone(runs("shutdown", "debug", "acl|setuser", "config|set")),
	}
}

// Authenticate returns the named user if it is enabled and the password is correct, or else nil.
func (x *Users) Authenticate(name, password string) *User {
	u := x.Find(name)
	if u == nil || !u.on || !u.knows(password) {
		return nil
	}
	return u
}

// A RuleError reports an invalid rule.
type RuleError struct {
	Rule string
	Why  error
}

func (e *RuleError) Error() string {
	return fmt.Sprintf("Error in ACL SETUSER modifier '%s': %v", e.Rule, e.Why)
}

// Set applies rules to a user, and creates the user if necessary.
func (x *Users) Set(name string, rules []string) error {
	rules, err := joinSelectors(rules)
	if err != nil {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	u := x.all[name]
	if u == nil {
		u = x.blank(name)
	}
	if u, err = x.changed(u, rules); err == nil {
		x.all[name] = u
	}
	return err
}

func (x *Users) changed(u *User, rules []string) (*User, error) {
	u = u.clone()
	for _, rule := range rules {
		if err := u.set(x, rule); err != nil {
			return nil, &RuleError{rule, err}
		}
	}
	u.finish()
	return u, nil
}

// savedSelector matches a selector as User.Text writes it.
var savedSelector = regexp.MustCompile(`^\(([~%]\S* )*(&\*|resetchannels( &\S*)*) [+-]@all( [+-]\S+)*\)$`)

// savedSelectorLen returns how many words at the start of the rules form a saved selector, or 1 if they form none. In
// such a selector, a pattern that ends with a parenthesis does not close the selector.
func savedSelectorLen(rules []string) int {
	n := 1
	for n < len(rules) && !strings.HasPrefix(rules[n], "(") {
		n++
	}
	if strings.Contains(rules[0], " ") || !savedSelector.MatchString(strings.Join(rules[:n], " ")) {
		return 1
	}
	return n
}

// joinSelectors joins the words of each parenthesized selector into one rule.
func joinSelectors(rules []string) (out []string, err error) {
	for i := 0; i < len(rules); i++ {
		rule := rules[i]
		if strings.HasPrefix(rule, "(") {
			from, n := rule, savedSelectorLen(rules[i:])
			rule, i = strings.Join(rules[i:i+n], " "), i+n-1
			for !strings.HasSuffix(rule, ")") {
				if i++; i == len(rules) {
					return nil, resp.ErrorText("Unmatched parenthesis in acl selector starting at '" + from + "'.")
				}
				rule += " " + rules[i]
			}
		}
		out = append(out, rule)
	}
	return out, nil
}

// Restricted returns a user with the rights that User.Selectors described. The user is not added to x.
func (x *Users) Restricted(name, selectors string) (*User, error) {
	u := &User{Name: name, on: true}
	for line := range strings.SplitSeq(selectors, "\n") {
		s := x.blankSelector()
		for rule := range strings.SplitSeq(line, " ") {
			if err := s.set(x.table, rule); err != nil {
				return nil, &RuleError{rule, err}
			}
		}
		u.selectors = append(u.selectors, s)
	}
	u.finish()
	return u, nil
}

// Replace replaces a user's rules with those in `text`, which is a line from User.Text.
func (x *Users) Replace(name, text string) error {
	rules := strings.Split(strings.TrimPrefix(text, name+" "), " ")
	return x.Set(name, append([]string{"reset"}, rules...))
}

// Delete removes a user and reports whether it existed.
func (x *Users) Delete(name string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	_, ok := x.all[name]
	delete(x.all, name)
	return ok
}

func isSpace(r rune) bool { return r == ' ' || '\t' <= r && r <= '\r' }

// IsWord reports whether a name or pattern would be read back from an ACL file in one piece.
func IsWord(text string) bool {
	return !strings.ContainsFunc(text, isSpace) && !strings.ContainsRune(text, 0)
}

// Load replaces all users with those in `text`, which has the format of Lines. `name` identifies the text in errors.
// If changeDefault is not nil, its result replaces the default user before any client can see that user.
func (x *Users) Load(name, text string, changeDefault func(*User) *User) error {
	users, problems := map[string]*User{}, []string{}
	line := 0
	for l := range strings.Lines(text) {
		line++
		words := strings.FieldsFunc(l, isSpace)
		if len(words) == 0 || words[0][0] == '#' {
			continue
		}
		wrong := func(why string) { problems = append(problems, fmt.Sprintf("%s:%d: %s. ", name, line, why)) }
		if words[0] != "user" || len(words) < 2 {
			wrong("should start with user keyword")
			continue
		}
		if users[words[1]] != nil {
			wrong(fmt.Sprintf("Duplicate user '%s' found", words[1]))
			continue
		}
		rules, err := joinSelectors(words[2:])
		if err == nil {
			users[words[1]], err = x.changed(x.blank(words[1]), rules)
		}
		if err != nil {
			if r, ok := err.(*RuleError); ok {
				err = r.Why
			}
			wrong(err.Error())
		}
	}
	if len(problems) > 0 {
		return resp.ErrorText(strings.Join(problems, "") + "WARNING: ACL errors detected, no change to the previously active ACL rules was performed")
	}
	if users["default"] == nil {
		users["default"] = x.first()
	}
	if changeDefault != nil {
		users["default"] = changeDefault(users["default"])
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.all = users
	return nil
}

// Lines returns the users as the lines of an ACL file.
func (x *Users) Lines() (lines []string) {
	for _, u := range x.All() {
		lines = append(lines, u.Line(x))
	}
	return lines
}
