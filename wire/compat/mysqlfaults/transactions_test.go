package mysqlfaults

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

type outcome string

const (
	acknowledged outcome = "acknowledged"
	refused      outcome = "refused" // by the server, or abandoned by the application before its commit
	unknown      outcome = "unknown"
	found        outcome = "unknown and found"  // a check has seen its effects, so they must remain
	absent       outcome = "unknown and absent" // its effects were still missing long after it ended, so they must never appear
)

// A step is one use of a form.
type step struct {
	*form
	variables
}

// An action is a call, together with an error code that the application ignores for that call.
type action struct {
	call
	ignores int
}

const anyError = -1

// A transaction holds the calls with which an application commits some steps together, and their outcome.
type transaction struct {
	steps    []step
	actions  []action
	decisive int    // the action that commits; -1: the application rolls back
	cleanup  []call // after an error
	pins     bool   // the session cannot change shards, so the transaction selects the database first

	driver, host string
	began, ended time.Time
	outcome      outcome
	failure      *failure
	failedCall   call
}

func (x *transaction) String() string {
	var names []string
	for _, s := range x.steps {
		names = append(names, fmt.Sprintf("%s %+v", s.name, s.variables))
	}
	const clock = "15:04:05.000"
	text := fmt.Sprintf("%s at %s, %s to %s, %s: %s", x.driver, x.host, x.began.Format(clock), x.ended.Format(clock), x.outcome, strings.Join(names, ", "))
	if x.failure != nil {
		text += fmt.Sprintf("; %q got %d %s", x.failedCall, x.failure.code, x.failure.text)
	}
	return text
}

func (x *transaction) effect() (all []change) {
	for _, s := range x.steps {
		all = append(all, s.effect(s.variables)...)
	}
	return all
}

var variablePattern = regexp.MustCompile(`\{.\}`)

func (s *shop) callOf(statement string, v variables) call {
	statement, asText := strings.CutPrefix(strings.NewReplacer("@@", s.name, "{file}", s.file).Replace(statement), "!")
	c := call{"execute", ""}
	statement = variablePattern.ReplaceAllStringFunc(statement, func(name string) string {
		value := strconv.Itoa([]int{v.s, v.o, v.m, v.a, v.b}[strings.IndexByte("somab", name[1])])
		if asText {
			return value
		}
		c = append(c, value)
		return "?"
	})
	if c[1] = statement; asText {
		c[0] = "text"
	}
	return c
}

// add appends a step, and returns the actions of its statements.
func (s *shop) add(x *transaction, st step) (actions []action) {
	x.steps = append(x.steps, st)
	for _, statement := range st.statements {
		actions = append(actions, action{call: s.callOf(statement, st.variables)})
	}
	if actions[0].ignores = st.fails; st.cleanup != "" {
		x.cleanup, x.pins = append(x.cleanup, s.callOf(st.cleanup, st.variables)), true
	}
	return actions
}

// The method `alone` returns a transaction of one step under autocommit.
func (s *shop) alone(st step) *transaction {
	x := &transaction{decisive: st.commits - 1}
	x.actions = s.add(x, st)
	return x
}

// A bracket is a way to begin and end a transaction.
type bracket int

const (
	committed bracket = iota
	rolledBack
	twoPhase
)

// The method `together` returns a transaction that runs the given steps between the statements of a transfer.
func (s *shop) together(random *rand.Rand, b bracket, steps ...step) *transaction {
	x, outer := &transaction{}, s.newStep(random, transfer)
	around := s.add(x, outer)
	body := around[:1:1]
	for _, st := range steps {
		if body = append(body, s.add(x, st)...); b != twoPhase && random.IntN(4) == 0 { // as a pool or a framework does
			body = append(body, action{call{"ping"}, anyError})
		}
	}
	xa := func(verb string) call { return call{"text", fmt.Sprintf("XA %s '%s %d'", verb, s.name, outer.s)} }
	begin, end, undo := call{"begin"}, []action{{call: call{"commit"}}}, []call{{"rollback"}}
	if b == twoPhase {
		x.pins = true
		begin, end, undo = xa("START"), []action{{call: xa("END")}, {call: xa("PREPARE")}, {call: xa("COMMIT")}}, []call{xa("END"), xa("ROLLBACK")}
	}
	x.actions, x.cleanup = slices.Concat([]action{{call: begin}}, body, around[1:], end), append(undo, x.cleanup...)
	if x.decisive = len(x.actions) - 1; b == rolledBack {
		x.actions[x.decisive].call, x.decisive = call{"rollback"}, -1
	}
	return x
}

// newTransaction returns a random transaction of rowForms.
func (s *shop) newTransaction(random *rand.Rand) *transaction {
	first := s.newStep(random, rowForms[random.IntN(len(rowForms))])
	if first.alone || first.commits > 0 && random.IntN(2) == 0 {
		return s.alone(first)
	}
	steps := []step{first}
	if second := s.newStep(random, rowForms[random.IntN(len(rowForms))]); !second.alone {
		steps = append(steps, second)
	}
	b := committed
	if n := random.IntN(20); n == 0 {
		b = rolledBack
	} else if n == 1 && !slices.ContainsFunc(steps, func(st step) bool { return st.cleanup != "" }) {
		b = twoPhase
	}
	return s.together(random, b, steps...)
}

// run executes a transaction as an application does. It calls the function `think` between the calls.
func (x *transaction) run(d driver, host, database string, think func()) {
	x.driver, x.host, x.began, x.outcome = d.name, host, time.Now(), refused
	defer func() { x.ended = time.Now() }()
	if x.fails(d, action{call: call{"take", host}}) || database != "" && x.fails(d, action{call: call{"use", database}}) {
		return
	}
	for i, a := range x.actions {
		if !x.fails(d, a) {
			if i == x.decisive {
				x.outcome = acknowledged
			}
			think()
			continue
		}
		if i == x.decisive && x.failure.code == 0 {
			x.outcome = unknown
		}
		for _, c := range x.cleanup {
			d.do(c)
		}
		return
	}
}

func (x *transaction) fails(d driver, a action) bool {
	f := d.do(a.call)
	if f == nil || a.ignores == anyError || a.ignores != 0 && f.code == a.ignores {
		return false
	}
	x.failure, x.failedCall = f, a.call
	return true
}
