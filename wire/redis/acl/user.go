package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Errors in rules, in Redis's wording.
const (
	errSyntax           = resp.ErrorText("Syntax error")
	errUnknown          = resp.ErrorText("Unknown command or category name in ACL")
	errThird            = resp.ErrorText("Allowing first-arg of a subcommand is not supported")
	errAfterAllKeys     = resp.ErrorText("Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns")
	errAfterAllChannels = resp.ErrorText("Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels")
	errNoPassword       = resp.ErrorText("The password you are trying to remove from the user does not exist")
	errHash             = resp.ErrorText("The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters")
)

// A User is an immutable snapshot of one user.
type User struct {
	Name      string
	on        bool
	noPass    bool
	skipCheck bool     // skip-sanitize-payload
	passwords []string // SHA-256 in hexadecimal
	selectors []selector
	free      bool // the user may do everything, so no checks are needed

	hasPasswordRules bool // see HasPasswordRules
	implicit         bool // see IsImplicit

	selectorText atomic.Pointer[string] // caches Selectors
}

func (u *User) clone() *User {
	c := User{Name: u.Name, on: u.on, noPass: u.noPass, skipCheck: u.skipCheck, passwords: slices.Clone(u.passwords), free: u.free,
		hasPasswordRules: u.hasPasswordRules}
	for i := range u.selectors {
		c.selectors = append(c.selectors, u.selectors[i].clone())
	}
	return &c
}

// Open reports whether any client can authenticate as this user without a password.
func (u *User) Open() bool { return u.on && u.noPass }

// UsesAllKeys reports whether the user may read and write the string value of every key.
func (u *User) UsesAllKeys(x *Users) bool {
	get, set := x.table.Named([]byte("get")), x.table.Named([]byte("set"))
	return slices.ContainsFunc(u.selectors, func(s selector) bool { return s.allKeys && s.commands[get.ID] && s.commands[set.ID] })
}

// Free reports whether the user may do everything.
func (u *User) Free() bool { return u.free }

func hash(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

// knows reports whether the given password is one of the user's passwords. It compares in constant time.
func (u *User) knows(password string) bool {
	h, ok := []byte(hash(password)), 0
	for _, p := range u.passwords {
		ok |= subtle.ConstantTimeCompare(h, []byte(p))
	}
	return u.noPass || ok == 1
}

// set applies a rule.
func (u *User) set(x *Users, rule string) error {
	switch lower := strings.ToLower(rule); {
	case rule == "":
	case lower == "on":
		u.on = true
	case lower == "off":
		u.on = false
	case lower == "nopass":
		u.noPass, u.hasPasswordRules, u.passwords = true, false, nil
	case lower == "resetpass":
		u.noPass, u.hasPasswordRules, u.passwords = false, true, nil
	case lower == "skip-sanitize-payload":
		u.skipCheck = true
	case lower == "sanitize-payload":
		u.skipCheck = false
	case lower == "clearselectors":
		u.selectors = u.selectors[:1]
	case lower == "reset":
		u.on, u.noPass, u.skipCheck, u.passwords, u.selectors = false, false, false, nil, []selector{x.blankSelector()}
		u.hasPasswordRules = false
	case rule != "" && strings.ContainsRune("><#!", rune(rule[0])):
		return u.setPassword(rule[0], rule[1:])
	case strings.HasPrefix(rule, "("):
		s := x.blankSelector()
		for _, word := range strings.FieldsFunc(strings.TrimSuffix(rule[1:], ")"), isSpace) {
			if err := s.set(x.table, word); err != nil {
				return err
			}
		}
		u.selectors = append(u.selectors, s)
	default:
		return u.selectors[0].set(x.table, rule)
	}
	return nil
}

func (u *User) setPassword(sign byte, text string) error {
	if sign == '>' || sign == '<' {
		text = hash(text)
	}
	if len(text) != 64 || strings.Trim(text, "0123456789abcdef") != "" {
		return errHash
	}
	i := slices.Index(u.passwords, text)
	switch {
	case sign == '>' || sign == '#':
		if i < 0 {
			u.passwords = append(u.passwords, text)
		}
		u.noPass, u.hasPasswordRules = false, true
	case i < 0:
		return errNoPassword
	default:
		u.passwords = slices.Delete(u.passwords, i, i+1)
	}
	return nil
}

func (u *User) finish() {
	s := &u.selectors[0]
	u.free = s.allCommands && s.allKeys && s.allChannels && !slices.Contains(s.commands, false)
}

// Flags returns the flags that ACL GETUSER shows.
func (u *User) Flags() []string {
	flags := []string{map[bool]string{true: "on", false: "off"}[u.on]}
	if u.noPass {
		flags = append(flags, "nopass")
	}
	if u.skipCheck {
		flags = append(flags, "skip-sanitize-payload")
	}
	return flags
}

// Passwords returns the password hashes.
func (u *User) Passwords() []string { return u.passwords }

// Rules holds a selector's rules in ACL syntax.
type Rules struct{ Commands, Keys, Channels string }

// Rules returns the user's root rules, followed by those of its other selectors.
func (u *User) Rules(x *Users) (list []Rules) {
	for i := range u.selectors {
		s := &u.selectors[i]
		list = append(list, Rules{s.commandRules(x.table), s.keyRules(), s.channelRules()})
	}
	return list
}

// Text returns the user's line in ACL files and ACL LIST, without the word "user".
func (u *User) Text(x *Users) string {
	words := append([]string{u.Name}, u.Flags()...)
	for _, p := range u.passwords {
		words = append(words, "#"+p)
	}
	words = append(words, u.selectors[0].text(x.table))
	for i := range u.selectors[1:] {
		words = append(words, "("+u.selectors[i+1].text(x.table)+")")
	}
	return strings.Join(words, " ")
}

// Selectors returns the user's rights without the passwords, one selector per line. Users.Restricted parses this
// format.
func (u *User) Selectors(x *Users) string {
	if text := u.selectorText.Load(); text != nil {
		return *text
	}
	var lines []string
	for i := range u.selectors {
		lines = append(lines, u.selectors[i].text(x.table))
	}
	text := strings.Join(lines, "\n")
	u.selectorText.Store(&text)
	return text
}

// A Reason says why a request is denied.
type Reason uint8

const (
	Allowed   Reason = iota
	ByCommand        // the user may not run the command
	ByKey            // the user may not access a key
	ByChannel        // the user may not access a channel
	ByAuth           // authentication failed
)

// Check returns Allowed if the user may run a request. Otherwise it returns the reason and the denied object, taken
// from the selector that passed the most checks.
func (u *User) Check(r *command.Spec, args [][]byte, keys []command.KeyRef) (why Reason, object string) {
	if u.free || r.Flags&command.NoAuth != 0 {
		return Allowed, ""
	}
	at := 0
	for i := range u.selectors {
		no, ok := u.selectors[i].check(r, args, keys)
		if ok {
			return Allowed, ""
		}
		if no.reason > why || no.reason == why && no.at > at {
			why, object, at = no.reason, no.object, no.at
		}
	}
	return why, object
}

// ReadsAll reports whether the user may run a command regardless of which keys the command reads.
func (u *User) ReadsAll(r *command.Spec, args [][]byte) bool {
	return u.free || slices.ContainsFunc(u.selectors, func(s selector) bool {
		return (s.commands[r.ID] || s.firstArgOK(r, args)) &&
			(s.allKeys || slices.ContainsFunc(s.keys, func(k keyPattern) bool { return k.read && k.pattern == "*" }))
	})
}

// ChannelAllowed reports whether a subscription may stay after the user's rules have changed.
func (u *User) ChannelAllowed(name string, pattern bool) bool {
	for i := range u.selectors {
		if s := &u.selectors[i]; s.allChannels || s.channelOK(name, pattern) {
			return true
		}
	}
	return false
}
