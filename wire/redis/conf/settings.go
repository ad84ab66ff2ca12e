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

// kind is what a parameter's value is.
type kind uint8

const (
	text    kind = iota
	truth        // yes, no
	integer      // 128
	octal        // 755
	memory       // 1gb; shown in bytes
	word         // one of words
	list         // words with blanks between them
	special      // what check says
)

// row is a parameter.
type row struct {
	name     string
	same     string // another name for the parameter of that name
	kind     kind
	initial  string
	min, max int64 // max 0: the largest number there is
	words    []string
	check    func(args []string) (string, error) // returns the normal form
	many     bool                                // in a file it may stand on several lines
	fixed    bool                                // it cannot change while the server runs
	guarded  bool                                // nor that, unless enable-protected-configs allows it
}

// hidden are parameters that CONFIG GET shows by their full name only.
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

// Set is the values of all parameters. Its methods may be called by several goroutines.
type Set struct {
	mu      sync.Mutex
	values  []string // by row
	given   []bool   // by a file, the command line, or CONFIG SET
	version atomic.Uint64

	configured []string        // the values that the next start would have
	arguments  map[string]bool // see BeginArguments

	File       string      // that was read, and is written by Rewrite; "": none
	Directives []Directive // of the file and the command line, in order
	SkippedDir bool        // a file names dir, and Beside has it passed over
	Beside     bool        // a node's own settings say where its files are: dir is passed over

	// InForce maps a parameter's value to the one that holds, where the node's own settings decide. CONFIG GET and
	// INFO show its result, and CONFIG REWRITE does not write it. It must not call the Set. nil: all values hold.
	InForce func(name, value string) string
}

// New returns the defaults.
func New() *Set {
	s := &Set{values: make([]string, len(all)), given: make([]bool, len(all))}
	for i := range all {
		s.values[i] = all[i].initial
	}
	s.version.Store(1)
	return s
}

// Version grows with every change.
func (s *Set) Version() uint64 { return s.version.Load() }

// Text is a parameter's value.
func (s *Set) Text(name string) string {
	i, ok := byName[name]
	if !ok {
		panic("BUG: conf: no parameter " + name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[i]
}

// Shown is the value of a parameter that clients are told.
func (s *Set) Shown(name string) string { return s.inForce(name, s.Text(name)) }

func (s *Set) inForce(name, value string) string {
	if s.InForce == nil {
		return value
	}
	return s.InForce(name, value)
}

// Int is the value of a number.
func (s *Set) Int(name string) int64 {
	n, _ := strconv.ParseInt(s.Text(name), 10, 64)
	return n
}

// On is the value of yes or no.
func (s *Set) On(name string) bool { return s.Text(name) == "yes" }

// Put sets a parameter from within, whatever may change: where the server listens in fact. The
// value must be in its normal form.
func (s *Set) Put(name, value string) {
	s.mu.Lock()
	s.values[byName[name]] = value
	if s.configured != nil && name != "replicaof" { // no client has asked for it
		s.configured[byName[name]] = value
	}
	s.mu.Unlock()
	s.version.Add(1)
}

// Match calls f with the parameters whose names match one of the patterns, in the order of names.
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

// SetError is why CONFIG SET changed nothing. Name is the parameter; "": there is none of that name.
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

// Change sets parameters, names and values in turn, all of them or none. local says whether the
// client is on this host. apply is called with what is new, may refuse it, and is then called
// with what was before.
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
		for _, i := range done { // another client may have changed the others since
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

// merge is what a parameter of several parts is after some of them were given.
func (r *row) merge(old, value string) string {
	if r.name == "client-output-buffer-limit" {
		return mergeBufferLimits(old, value)
	}
	return value
}
