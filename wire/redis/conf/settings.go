package conf

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

// kind is the type of a parameter's value.
type kind uint8

const (
	text    kind = iota
	truth        // yes, no
	integer      // 128
	octal        // 755
	memory       // 1gb; shown in bytes
	word         // one of row.words
	list         // words separated by blanks
	special      // validated by row.check
)

// A row describes a parameter.
type row struct {
	name     string
	same     string // if set, name is an alias of this parameter
	kind     kind
	initial  string
	min, max int64 // a max of 0 means no upper limit
	words    []string
	check    func(args []string) (string, error) // returns the normal form
	many     bool                                // it may appear on several lines of a file
	fixed    bool                                // it cannot change while the server runs
	guarded  bool                                // it can change only if enable-protected-configs allows that
}

// The variable `hidden` lists the parameters that CONFIG GET shows only when given their full name.
var hidden = []row{
	{name: "key-load-delay", kind: integer, initial: "0", min: math.MinInt32, max: math.MaxInt32},
	{name: "rdb-key-save-delay", kind: integer, initial: "0", min: math.MinInt32, max: math.MaxInt32},
	{name: "loading-process-events-interval-bytes", kind: integer, initial: "2097152", min: 1024},
	{name: "use-exit-on-panic", kind: truth, initial: "no"},
}

var all = slices.Concat(rows, laterRows, hidden, laterHidden)

var byName = func() map[string]int {
	m := map[string]int{}
	for i := range all {
		m[all[i].name] = i
	}
	for i := range all {
		if all[i].same != "" {
			m[all[i].name] = m[all[i].same]
		}
	}
	return m
}()

// A Set holds the values of all parameters. It is safe for concurrent use.
type Set struct {
	mu      sync.Mutex
	values  []string // by row
	given   []bool   // set by a file, the command line, or CONFIG SET
	version atomic.Uint64

	configured  []string        // the values that the next start would have
	overrides   map[string]bool // the names on the command line and in included files, which Rewrite does not change
	inArguments bool            // see BeginArguments

	File       string      // the file that was read and that Rewrite writes; may be ""
	Directives []Directive // from the file and the command line, in order
	SkippedDir bool        // a file sets dir, which was ignored because of Beside
	Beside     bool        // the server runs under panda serve, whose settings determine where the files are stored, so `dir` is ignored

	// InForce maps a parameter's value to the effective one, where the node's own settings take precedence. CONFIG GET
	// and INFO show the result of InForce, but CONFIG REWRITE does not write that result. InForce must not call methods of
	// the Set.
	// If InForce is nil, every value takes effect as it is.
	InForce func(name, value string) string
}

// New returns a Set with the default values.
func New() *Set {
	s := &Set{values: make([]string, len(all)), given: make([]bool, len(all))}
	for i := range all {
		s.values[i] = all[i].initial
	}
	s.version.Store(1)
	return s
}

// Version returns a number that increases with every change.
func (s *Set) Version() uint64 { return s.version.Load() }

// Text returns a parameter's value.
func (s *Set) Text(name string) string {
	i, ok := byName[name]
	if !ok {
		panic("BUG: conf: no parameter " + name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[i]
}

// Shown returns a parameter's effective value, as clients see it.
func (s *Set) Shown(name string) string { return s.inForce(name, s.Text(name)) }

func (s *Set) inForce(name, value string) string {
	if s.InForce == nil {
		return value
	}
	return s.InForce(name, value)
}

// Int returns the value of a numeric parameter.
func (s *Set) Int(name string) int64 {
	n, _ := strconv.ParseInt(s.Text(name), 10, 64)
	return n
}

// On reports whether a yes/no parameter is yes.
func (s *Set) On(name string) bool { return s.Text(name) == "yes" }

// Put sets a parameter on behalf of the server. It can set even an immutable parameter, such as the port on which the
// server actually listens.
// The value must be normalized.
func (s *Set) Put(name, value string) {
	s.mu.Lock()
	s.values[byName[name]] = value
	if s.configured != nil && name != "replicaof" { // not a client's change, so not one of the RuntimeChanges
		s.configured[byName[name]] = value
	}
	s.mu.Unlock()
	s.version.Add(1)
}

// Match calls f for each parameter whose name matches one of the patterns, in table order.
func (s *Set) Match(patterns []string, match func(pattern, name string) bool, f func(name, value string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range all {
		name := all[i].name
		if slices.ContainsFunc(patterns, func(p string) bool {
			return p == name || i < len(rows)+len(laterRows) && match(p, name)
		}) {
			f(name, s.inForce(all[byName[name]].name, s.values[byName[name]]))
		}
	}
}

// Lookup returns the effective value of the parameter with exactly this name, as Match would report it.
func (s *Set) Lookup(name []byte) (value string, ok bool) {
	i, ok := byName[string(name)]
	if !ok {
		return "", false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inForce(all[i].name, s.values[i]), true
}

// A SetError is the reason why CONFIG SET changed nothing. Name is the parameter, or "" if it is unknown.
type SetError struct {
	Name, Unknown string
	Why           error
}

func (e *SetError) Error() string {
	if e.Name == "" {
		return fmt.Sprintf("Unknown option or number of arguments for CONFIG SET - '%s'", e.Unknown)
	}
	return fmt.Sprintf("CONFIG SET failed (possibly related to argument '%s') - %s", e.Name, e.Why)
}

var (
	errFixed     = errors.New("can't set immutable config")
	errGuarded   = errors.New("can't set protected config")
	errDuplicate = errors.New("duplicate parameter")
	errNumber    = errors.New("wrong number of arguments")
)

// Change sets all of the given parameters or none. `pairs` holds alternating names and values, and `local` says whether
// the client is on this host. Change calls `apply` with the new values in place. If that fails, Change restores the old
// values and calls `apply` again.
func (s *Set) Change(pairs []string, local bool, apply func() error) error {
	guard := s.Text("enable-protected-configs")
	s.mu.Lock()
	before := slices.Clone(s.values)
	var done []int
	err := func() error {
		for n := 0; n < len(pairs); n += 2 {
			i, ok := byName[strings.ToLower(pairs[n])]
			if !ok {
				return &SetError{Unknown: pairs[n]}
			}
			refuse := func(why error) error { return &SetError{Name: pairs[n], Why: why} }
			r := &all[i]
			switch {
			case r.fixed:
				return refuse(errFixed)
			case r.guarded && guard != "yes" && (guard != "local" || !local):
				return refuse(errGuarded)
			case slices.Contains(done, i):
				return refuse(errDuplicate)
			}
			value, err := r.parse([]string{pairs[n+1]})
			if err != nil {
				return refuse(err)
			}
			if r.many {
				value = r.merge(s.values[i], value)
			}
			s.values[i] = value
			done = append(done, i)
		}
		return nil
	}()
	if err != nil {
		s.values = before
		s.mu.Unlock()
		return err
	}
	s.mu.Unlock()
	s.version.Add(1)
	if err = apply(); err != nil {
		s.mu.Lock()
		for _, i := range done { // restore only these parameters, because another client may have changed others meanwhile
			s.values[i] = before[i]
		}
		s.mu.Unlock()
		s.version.Add(1)
		_ = apply()
		if which := (*SetError)(nil); errors.As(err, &which) {
			return which
		}
		return &SetError{Name: pairs[0], Why: err}
	}
	s.mu.Lock()
	for _, i := range done {
		s.given[i] = true
	}
	s.mu.Unlock()
	return nil
}

// merge returns the value of a multi-part parameter after the given parts have been set.
func (r *row) merge(old, value string) string {
	if r.name == "client-output-buffer-limit" {
		return mergeBufferLimits(old, value)
	}
	return value
}
