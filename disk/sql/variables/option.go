package variables

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Configure sets a global variable, even a read-only one, from the text of an option.
func (g *Global) Configure(name, option string) error {
	i, err := lookupIndex(strings.ReplaceAll(name, "-", "_"))
	if err != nil {
		return err
	}
	s, err := sysVars[i].withKind(g.kindOf(i)).parseOption(option)
	if v := values.OfString([]byte(option)); err == nil {
		s, err = g.adaptToPersonality(&sysVars[i], s, &v)
	}
	if err = cmp.Or(err, g.checkOptimizerSwitch(i, s)); err == nil {
		g.set(i, s)
	}
	return err
}

// Normalize returns the value of an option as SHOW VARIABLES would print it.
func Normalize(name, option string) (string, error) {
	i, err := lookupIndex(name)
	if err != nil {
		return "", err
	}
	r := &sysVars[i]
	s, err := r.parseOption(option)
	if k := newerKinds[r.name]; err != nil && k != nil { // Configure decides whether the personality has the value
		r = r.withKind(k)
		s, err = r.parseOption(option)
	}
	if err != nil {
		return "", err
	}
	return r.kind.format(s), nil
}

// IsText reports whether a variable accepts any string, such as a file name.
func IsText(name string) bool {
	i, known := indexes[name]
	_, isText := sysVars[i].kind.(stringKind)
	return known && isText
}

// SetMaximum keeps SET from raising an integer variable above a value (--maximum-name). It must be called
// before the first session begins.
func (g *Global) SetMaximum(name, option string) error {
	i, err := lookupIndex(name)
	if err != nil {
		return err
	}
	if _, ok := sysVars[i].kind.(integerKind); !ok {
		return fmt.Errorf("%s is not an integer variable, and has no maximum", name)
	}
	s, err := sysVars[i].parseOption(option)
	if err == nil {
		g.maxima[aliasTargets[i]] = s.number
	}
	return err
}

// InheritServerCollation makes the server's collation the default of clients and databases, as mysqld does at startup.
func (g *Global) InheritServerCollation() {
	server := g.get(indexes["collation_server"])
	g.set(indexes["collation_database"], server)
	if info, _ := collation.Lookup(uint16(server.number)); info.CharMin > 1 { // a client cannot use ucs2, utf16 or utf32
		return
	}
	for _, name := range []string{"character_set_client", "character_set_results", "collation_connection"} {
		g.set(indexes[name], server)
	}
}

// AbsolutePath resolves a file's name against datadir.
func (g *Global) AbsolutePath(file string) string {
	if !filepath.IsAbs(file) {
		file = filepath.Join(g.Text("datadir"), file)
	}
	whole, _ := filepath.Abs(file) // empty if there is no working directory
	return cmp.Or(whole, file)
}

// IsSet reports whether an option or SET GLOBAL has set a variable. The variable must exist.
func (g *Global) IsSet(name string) bool { return g.isSet[aliasTargets[indexes[name]]].Load() }

// IsSettable reports whether SET GLOBAL can change the variable.
func IsSettable(name string) bool {
	i, known := indexes[name]
	return known && sysVars[i].flags&readOnly == 0
}

// IsBoolean reports whether the variable is a switch.
func IsBoolean(name string) bool {
	i, known := indexes[name]
	return known && isSwitch(sysVars[i].kind)
}

func (r *sysVar) parseOption(option string) (setting, error) {
	v := values.OfString([]byte(option))
	switch r.kind.(type) {
	case integerKind, retentionKind:
		n, err := parseSize(option)
		if err != nil {
			return setting{}, fmt.Errorf("%s: %q is not a number", r.name, option)
		}
		v = values.OfUint(n)
	case signedKind:
		digits, negative := strings.CutPrefix(option, "-")
		n, err := parseSize(digits)
		if err != nil {
			return setting{}, fmt.Errorf("%s: %q is not a number", r.name, option)
		}
		if v = values.OfUint(n); negative {
			v = values.OfInt(-int64(min(n, math.MaxInt64)))
		}
	case secondsKind:
		x, err := parseFloat(option)
		if err != nil {
			return setting{}, fmt.Errorf("%s: %q is not a number", r.name, option)
		}
		v = values.OfDouble(x)
	case boolKind, readOnlyKind, superReadOnlyKind, enumKind:
		if n, err := parseUint(option); err == nil {
			v = values.OfUint(n)
		} else if isSwitch(r.kind) && (strings.EqualFold(option, "true") || strings.EqualFold(option, "false")) {
			v = values.OfBool(strings.EqualFold(option, "true"))
		}
	case stringKind:
		if r.name != "ft_boolean_syntax" {
			return setting{text: option}, nil
		}
	}
	s, _, err := r.kind.check(r, &v)
	return s, err
}

// parseSize reads a number that may end with K, M or G. mysqld ignores what follows that letter, so 16MB is 16M.
func parseSize(text string) (uint64, error) {
	suffix := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseUint(text[:len(text)-len(suffix)], 10, 64)
	if err != nil || suffix == "" {
		return n, err
	}
	shift := 10 * (strings.IndexByte("kmg", suffix[0]|0x20) + 1)
	switch {
	case shift == 0:
		return 0, strconv.ErrSyntax
	case n<<shift>>shift != n:
		return 0, strconv.ErrRange
	}
	return n << shift, nil
}
