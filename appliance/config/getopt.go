package config

import (
	"fmt"
	"strings"
)

// argument says whether a flag takes a value.
type argument uint8

const (
	none argument = iota
	required
	optional // --long only, and only as --long=value
)

// State says how panda treats an option.
type State uint8

const (
	Effective State = iota // works as in memcached
	Accepted               // validated but ignored, because it makes no difference to panda
	Refused                // rejected by name, because ignoring it would be wrong
)

func (s State) String() string { return [...]string{"effective", "accepted", "refused"}[s] }

// An option is one row in the table of flags or of -o suboptions. For a suboption, the field `short` is 0.
type option struct {
	short byte
	long  string
	arg   argument
	state State
	set   func(p *parser, value string) *Exit
	help  string // what -h says; "": not listed there
	note  string // what docs/flags.md says
	want  string // for -o names: the error for a missing value
}

// spelling is how messages and tables name the option.
func (o *option) spelling() string {
	switch {
	case o.short != 0:
		return "-" + string(o.short)
	case strings.HasPrefix(o.long, "compat"):
		return "--" + o.long
	}
	return "-o " + o.long
}

// parseFlags parses args as getopt_long does. Short flags may be combined, a value may be in the same argument or the
// next, long names may be abbreviated while they stay unique, "--" ends the flags, and other arguments are skipped.
func (p *parser) parseFlags(args []string) *Exit {
	for len(args) > 0 {
		word := args[0]
		args = args[1:]
		var exit *Exit
		switch {
		case word == "--":
			return nil
		case strings.HasPrefix(word, "--"):
			args, exit = p.parseLong(word[2:], args)
		case len(word) > 1 && word[0] == '-':
			args, exit = p.parseShorts(word[1:], args)
		}
		if exit != nil {
			return exit
		}
	}
	return nil
}

// parseShorts handles "-vvp11211" without its dash.
func (p *parser) parseShorts(word string, args []string) ([]string, *Exit) {
	for i := range len(word) {
		o := findShort(word[i])
		if o == nil {
			return args, p.illegal("invalid option -- '%c'", word[i])
		}
		value := ""
		if o.arg == required {
			switch {
			case i+1 < len(word):
				value = withoutBlanks(word[i+1:])
			case len(args) > 0:
				value, args = args[0], args[1:]
			default:
				return args, p.illegal("option requires an argument -- '%c'", word[i])
			}
		}
		if exit := p.apply(o, value); exit != nil || o.arg == required {
			return args, exit
		}
	}
	return args, nil
}

// parseLong handles "name" or "name=value", without the leading dashes.
func (p *parser) parseLong(word string, args []string) ([]string, *Exit) {
	name, value, given := strings.Cut(word, "=")
	if option, rest, joined := strings.Cut(word, " "); joined && len(option) < len(name) {
		name, value, given = option, withoutBlanks(rest), true
	}
	o, exit := p.findLong(name, word)
	if exit != nil {
		return args, exit
	}
	switch {
	case o.arg == none && given:
		return args, p.illegal("option '--%s' doesn't allow an argument", o.long)
	case o.arg == required && !given:
		if len(args) == 0 {
			return args, p.illegal("option '--%s' requires an argument", o.long)
		}
		value, args = args[0], args[1:]
	}
	return args, p.apply(o, value)
}

// withoutBlanks trims the blanks between an option and its value when both are in one argument, as in a container's "-l
// 127.0.0.1". memcached has done so since 1.6.32.
func withoutBlanks(value string) string {
	if rest := strings.TrimLeft(value, space); rest != "" {
		return rest
	}
	return value
}

func findShort(c byte) *option {
	for i := range flags {
		if flags[i].short == c && c != 0 {
			return &flags[i]
		}
	}
	return nil
}

// findLong finds an option by its long name or a unique prefix.
func (p *parser) findLong(name, word string) (*option, *Exit) {
	var found []*option
	for i := range flags {
		if flags[i].long == name && name != "" {
			return &flags[i], nil
		}
		// Only memcached's own flags may be abbreviated, so that panda's flags never make an abbreviation ambiguous.
		if flags[i].short != 0 && flags[i].long != "" && strings.HasPrefix(flags[i].long, name) {
			found = append(found, &flags[i])
		}
	}
	switch len(found) {
	case 0:
		return nil, p.illegal("unrecognized option '--%s'", word)
	case 1:
		return found[0], nil
	}
	var names strings.Builder
	for _, o := range found {
		fmt.Fprintf(&names, " '--%s'", o.long)
	}
	return nil, p.illegal("option '--%s' is ambiguous; possibilities:%s", word, names.String())
}

// illegal returns the messages of getopt and memcached for an invalid flag.
func (p *parser) illegal(format string, args ...any) *Exit {
	return fail(ExitFailure, "%s: %s\nIllegal argument \"?\"", p.program, fmt.Sprintf(format, args...))
}

// parseSuboptions walks the value of -o, "a,b=c", as getsubopt does.
func (p *parser) parseSuboptions(list string) *Exit {
	if list == "" {
		return nil
	}
	for token := range strings.SplitSeq(strings.TrimSuffix(list, ","), ",") {
		name, value, given := strings.Cut(token, "=")
		o := findSuboption(name)
		if o == nil {
			return fail(ExitFailure, "Illegal suboption \"%s\"", token)
		}
		if o.want != "" && !given {
			return fail(ExitFailure, "%s", o.want)
		}
		if exit := p.apply(o, value); exit != nil {
			return exit
		}
	}
	return nil
}

func findSuboption(name string) *option {
	for i := range suboptions {
		if suboptions[i].long == name {
			return &suboptions[i]
		}
	}
	return nil
}

// apply handles an option according to its row.
func (p *parser) apply(o *option, value string) *Exit {
	switch {
	case o.state == Refused && o.set == nil:
		return o.refuse()
	case o.set == nil:
		return nil
	}
	return o.set(p, value)
}

// refuse returns the error for an unsupported option. The exit codes are those of a memcached built without the option.
func (o *option) refuse() *Exit {
	code := ExitUsage
	if o.short == 0 {
		code = ExitFailure
	}
	return fail(code, notSupported, o.spelling(), o.note)
}
