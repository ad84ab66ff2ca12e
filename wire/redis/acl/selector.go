package acl

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// A selector is a set of rules that are evaluated together.
type selector struct {
	allCommands bool   // includes commands that are added later
	commands    []bool // indexed by Spec.ID
	firstArgs   map[int][]string
	keys        []keyPattern
	allKeys     bool
	channels    []string
	allChannels bool
}

// keyPattern is ~pattern, or %RW~pattern.
type keyPattern struct {
	read, write bool
	pattern     string
}

func (s *selector) clone() selector {
	c := *s
	c.commands = slices.Clone(s.commands)
	c.keys, c.channels = slices.Clone(s.keys), slices.Clone(s.channels)
	c.firstArgs = map[int][]string{}
	for id, list := range s.firstArgs {
		c.firstArgs[id] = slices.Clone(list)
	}
	return c
}

// allow enables or disables a command and its subcommands.
func (s *selector) allow(r *command.Spec, on bool) {
	s.commands[r.ID] = on
	delete(s.firstArgs, r.ID)
	for _, sub := range r.Subcommands() {
		s.allow(sub, on)
	}
}

func (s *selector) allowAll(t *command.Table, on bool) {
	s.allCommands = on
	clear(s.firstArgs)
	for _, r := range t.Rows() {
		s.commands[r.ID] = on
	}
}

func (s *selector) allowCategory(t *command.Table, c command.Categories, on bool) {
	for _, r := range t.Rows() {
		if r.Categories&c != 0 {
			s.commands[r.ID] = on
			delete(s.firstArgs, r.ID)
		}
	}
}

// category looks up an ACL category by name.
func category(name string) (c command.Categories, ok bool) {
	i := slices.Index(command.CategoryNames(), strings.ToLower(name))
	return 1 << max(i, 0), i >= 0
}

// find looks up a command by its name in a rule, such as "config|get".
func find(t *command.Table, name string) *command.Spec {
	container, sub, ok := strings.Cut(name, "|")
	r := t.Named([]byte(container))
	if r != nil && ok {
		return r.Subcommand([]byte(sub))
	}
	return r
}

// set applies a rule.
func (s *selector) set(t *command.Table, rule string) error {
	switch lower := strings.ToLower(rule); {
	case lower == "allkeys" || rule == "~*":
		s.allKeys, s.keys = true, nil
	case lower == "resetkeys":
		s.allKeys, s.keys = false, nil
	case lower == "allchannels" || rule == "&*":
		s.allChannels, s.channels = true, nil
	case lower == "resetchannels":
		s.allChannels, s.channels = false, nil
	case lower == "allcommands" || lower == "+@all":
		s.allowAll(t, true)
	case lower == "nocommands" || lower == "-@all":
		s.allowAll(t, false)
	case rule == "":
		return errSyntax
	case rule[0] == '~':
		return s.addKey(keyPattern{true, true, rule[1:]})
	case rule[0] == '%':
		return s.setKey(rule[1:])
	case rule[0] == '&':
		return s.addChannel(rule[1:])
	case strings.HasPrefix(rule, "+@") || strings.HasPrefix(rule, "-@"):
		c, ok := category(rule[2:])
		if !ok {
			return errUnknown
		}
		s.allowCategory(t, c, rule[0] == '+')
	case rule[0] == '+':
		return s.addCommand(t, rule[1:])
	case rule[0] == '-':
		r := find(t, rule[1:])
		if r == nil {
			return errUnknown
		}
		s.allow(r, false)
	default:
		return errSyntax
	}
	return nil
}

func (s *selector) setKey(rule string) error {
	rights, pattern, ok := strings.Cut(rule, "~")
	if !ok || rights == "" || strings.Trim(strings.ToUpper(rights), "RW") != "" {
		return errSyntax
	}
	rights = strings.ToUpper(rights)
	k := keyPattern{strings.Contains(rights, "R"), strings.Contains(rights, "W"), pattern}
	if pattern == "*" && k.read && k.write {
		s.allKeys, s.keys = true, nil
		return nil
	}
	return s.addKey(k)
}

func (s *selector) addKey(k keyPattern) error {
	switch {
	case !IsWord(k.pattern):
		return errSyntax
	case s.allKeys:
		return errAfterAllKeys
	}
	for i := range s.keys {
		if s.keys[i].pattern == k.pattern {
			s.keys[i].read, s.keys[i].write = s.keys[i].read || k.read, s.keys[i].write || k.write
			return nil
		}
	}
	s.keys = append(s.keys, k)
	return nil
}

func (s *selector) addChannel(pattern string) error {
	switch {
	case !IsWord(pattern):
		return errSyntax
	case s.allChannels:
		return errAfterAllChannels
	case !slices.Contains(s.channels, pattern):
		s.channels = append(s.channels, pattern)
	}
	return nil
}

// addCommand applies +name, +name|subcommand, or +name|first-argument for a command without subcommands.
func (s *selector) addCommand(t *command.Table, name string) error {
	if r := find(t, name); r != nil {
		s.allow(r, true)
		return nil
	}
	container, arg, ok := strings.Cut(name, "|")
	r := t.Named([]byte(container))
	if sub, _, third := strings.Cut(arg, "|"); third && r != nil && r.Subcommand([]byte(sub)) != nil {
		return errThird
	}
	switch {
	case !ok || r == nil || r.HasSubcommands() || strings.Contains(arg, "|"):
		return errUnknown
	case arg == "" || !IsWord(arg):
		return errSyntax
	case s.commands[r.ID]:
		return nil
	}
	if s.firstArgs == nil {
		s.firstArgs = map[int][]string{}
	}
	if arg = strings.ToLower(arg); !slices.Contains(s.firstArgs[r.ID], arg) {
		s.firstArgs[r.ID] = append(s.firstArgs[r.ID], arg)
	}
	return nil
}

// commandRules describes the allowed commands with as few categories as possible, followed by rules for individual
// commands.
func (s *selector) commandRules(t *command.Table) string {
	said, left := selector{commands: make([]bool, len(s.commands))}, s.clone()
	out, sign := "-@all", "+"
	if s.allCommands {
		out, sign = "+@all", "-"
		said.allowAll(t, true)
	}
	add := !s.allCommands
	used := command.Categories(0)
	for {
		best, least, most := command.Categories(0), len(s.commands), 0
		for i := range command.CategoryNames() {
			c := command.Categories(1) << i
			if used&c != 0 {
				continue
			}
			same, differ := 0, 0
			for _, r := range t.Rows() {
				switch {
				case r.Categories&c == 0:
				case left.commands[r.ID] == add:
					same++
				default:
					differ++
				}
			}
			if same > differ && (differ < least || differ == least && same > most) {
				best, least, most = c, differ, same
			}
		}
		if best == 0 {
			break
		}
		used |= best
		out += " " + sign + "@" + best.Names()[0]
		said.allowCategory(t, best, add)
		left.allowCategory(t, best, !add)
	}
	return out + s.singles(t, &said)
}

// singles returns rules for the commands on which s and the rules written so far disagree.
func (s *selector) singles(t *command.Table, said *selector) (out string) {
	var each func(r *command.Spec)
	each = func(r *command.Spec) {
		if on := s.commands[r.ID]; on != said.commands[r.ID] {
			sign := map[bool]string{true: " +", false: " -"}[on]
			out += sign + r.Name
			said.allow(r, on)
		}
		for _, sub := range r.Subcommands() {
			each(sub)
		}
		for _, arg := range s.firstArgs[r.ID] {
			out += " +" + r.Name + "|" + arg
		}
	}
	for _, r := range sorted(t) {
		if !strings.Contains(r.Name, "|") {
			each(r)
		}
	}
	return out
}

func sorted(t *command.Table) []*command.Spec {
	rows := slices.Clone(t.Rows())
	slices.SortFunc(rows, func(a, b *command.Spec) int { return strings.Compare(a.Name, b.Name) })
	return rows
}

// keyRules returns the rules for keys.
func (s *selector) keyRules() string {
	if s.allKeys {
		return "~*"
	}
	var list []string
	for _, k := range s.keys {
		switch {
		case k.read && k.write:
			list = append(list, "~"+k.pattern)
		case k.read:
			list = append(list, "%R~"+k.pattern)
		default:
			list = append(list, "%W~"+k.pattern)
		}
	}
	return strings.Join(list, " ")
}

func (s *selector) channelRules() string {
	if s.allChannels {
		return "&*"
	}
	var list []string
	for _, c := range s.channels {
		list = append(list, "&"+c)
	}
	return strings.Join(list, " ")
}

// text returns the selector as ACL LIST shows it.
func (s *selector) text(t *command.Table) string {
	words := []string{}
	if keys := s.keyRules(); keys != "" {
		words = append(words, keys)
	}
	if s.allChannels {
		words = append(words, "&*")
	} else {
		words = append(words, strings.TrimSpace("resetchannels "+s.channelRules()))
	}
	return strings.Join(append(words, s.commandRules(t)), " ")
}

// A refusal is the reason why a selector denies a request.
type refusal struct {
	reason Reason
	object string
	at     int // the denied argument's position in the request
}

// The method `check` reports whether the selector allows a request, and if not, why.
func (s *selector) check(r *command.Spec, args [][]byte, keys []command.KeyRef) (refusal, bool) {
	if !s.commands[r.ID] && !s.firstArgOK(r, args) {
		return refusal{ByCommand, r.Name, 0}, false
	}
	if !s.allKeys {
		for _, k := range keys {
			if k.Access&command.NotKey == 0 && !s.keyOK(string(args[k.Arg]), k.Access) {
				return refusal{ByKey, string(args[k.Arg]), k.Arg}, false
			}
		}
	}
	if s.allChannels || r.Flags&command.PubSub == 0 {
		return refusal{}, true
	}
	for i, c := range channelsOf(r, args) {
		if !s.channelOK(string(c.name), c.pattern) {
			return refusal{ByChannel, string(c.name), i}, false
		}
	}
	return refusal{}, true
}

func (s *selector) firstArgOK(r *command.Spec, args [][]byte) bool {
	list := s.firstArgs[r.ID]
	return len(list) > 0 && len(args) > 1 && slices.Contains(list, strings.ToLower(string(args[1])))
}

const (
	accessReads  = command.GetsData
	accessWrites = command.Updates | command.Inserts | command.Deletes
)

func (s *selector) keyOK(key string, access command.Access) bool {
	for _, k := range s.keys {
		if (access&accessReads == 0 || k.read) && (access&accessWrites == 0 || k.write) && command.Match(k.pattern, key, false) {
			return true
		}
	}
	return false
}

// channelOK reports whether a channel or pattern is allowed. A subscription pattern is allowed only if it is identical
// to a rule's pattern.
func (s *selector) channelOK(name string, pattern bool) bool {
	return slices.ContainsFunc(s.channels, func(c string) bool {
		return pattern && c == name || !pattern && command.Match(c, name, false)
	})
}

type channelRef struct {
	name    []byte
	pattern bool
}

func channelsOf(r *command.Spec, args [][]byte) (list []channelRef) {
	switch r.Name {
	case "publish", "spublish":
		return []channelRef{{args[1], false}}
	case "subscribe", "ssubscribe", "psubscribe":
		for _, a := range args[1:] {
			list = append(list, channelRef{a, r.Name[0] == 'p'})
		}
	}
	return list
}
