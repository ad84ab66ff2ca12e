package lua

import (
	"hash/maphash"
	"math/rand/v2"
)

// Config connects a State to the program that embeds it.
type Config struct {
	// Poll is called some ten thousand times a second while Lua code runs. An error ends the outermost call with the
	// error's text, and no pcall can catch it. Poll must not use the State. Poll may be nil.
	Poll func() error

	// MemoryLimit returns how many bytes the State may use. It is called only when the State needs more than
	// GuaranteedBytes and more than the last result of MemoryLimit. If the function is nil, the limit is 1 GiB.
	MemoryLimit func() int
}

const (
	// GuaranteedBytes is the memory that a State may use regardless of its limit.
	GuaranteedBytes   = 16 << 20
	defaultLimitBytes = 1 << 30

	// pollInterval is how many calls, loop iterations and similar steps pass between two polls.
	pollInterval = 2048
)

// State is an interpreter. It is for one goroutine at a time, and shares nothing with other States.
type State struct {
	thread     // of the running coroutine
	budget int // steps until the next poll
	heap
	collector

	config      Config
	current     *coroutine
	globals     *Table
	stringMeta  *Table
	names       [nameCount]Value
	typeNames   [len(typeNames)]Value
	thrown      Value // the error that is being raised
	interrupted bool  // the error being raised comes from Poll
	inHandler   bool  // an error handler is running, and may exceed the call depth limits slightly
	depth       int   // the nesting depth of calls from Go into Lua
	random      uint64
}

// name is the index of a string that every State has.
type name int

const (
	nameAdd name = iota // in the order of the opcodes
	nameSub
	nameMul
	nameDiv
	nameMod
	namePow
	nameNegate
	nameIndex
	nameNewIndex
	nameCall
	nameConcat
	nameEqual
	nameLess
	nameLessEqual
	nameMode
	nameMetatable
	nameToString
	nameNoMemory
	nameHandlerFailed
	nameCount
)

var nameTexts = [nameCount]string{
	"__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm", "__index", "__newindex", "__call", "__concat", "__eq", "__lt", "__le",
	"__mode", "__metatable", "__tostring", "not enough memory", "error in error handling",
}

// NewState returns an interpreter whose globals are the base, coroutine, string, table and math libraries, without
// the functions that read files or write output.
func NewState(config Config) *State {
	s := &State{config: config, budget: pollInterval, random: rand.Uint64()}
	s.seed, s.buckets, s.pinned = maphash.MakeSeed(), make([]*stringObject, minBuckets), map[Value]int{}
	s.bytePool.itemBytes, s.valuePool.itemBytes, s.nodePool.itemBytes = 1, valueBytes, nodeBytes
	s.limitBytes, s.thresholdBytes = GuaranteedBytes, minGrowthBytes
	s.current = s.newCoroutine()
	s.thread, s.current.status = s.current.thread, statusRunning
	for i, text := range nameTexts {
		s.names[i] = s.NewString(text)
	}
	for i, text := range typeNames {
		s.typeNames[i] = s.NewString(text)
	}
	s.globals = s.NewTable(0, 64)
	s.openBase()
	s.openCoroutine()
	s.openString()
	s.openTable()
	s.openMath()
	return s
}

// Globals returns the table of globals that loadstring gives to new functions.
func (s *State) Globals() *Table { return s.globals }

// StringMetatable returns the metatable that all strings share.
func (s *State) StringMetatable() *Table { return s.stringMeta }

// Native is a function written in Go. It finds its arguments with Arg, pushes its results, and returns their number.
type Native func(s *State) int

// Export is a named function of a library.
type Export struct {
	Name     string
	Function Native
}

// NewLibrary returns a table of functions.
func (s *State) NewLibrary(exports []Export) *Table {
	t := s.NewTable(0, len(exports))
	s.Register(t, exports)
	return t
}

// Register adds functions to a table.
func (s *State) Register(t *Table, exports []Export) {
	for _, e := range exports {
		s.SetField(t, e.Name, s.NewFunction(e.Function))
	}
}

// spend counts steps of work, and polls when that is due.
func (s *State) spend(steps int) {
	if s.budget -= steps; s.budget <= 0 {
		s.poll()
	}
}

// Spend counts steps of work, so that a long-running Native can be interrupted. A step takes about as long as a call.
func (s *State) Spend(steps int) { s.spend(steps) }

// bytesPerStep is how many bytes a function scans or copies in the time of a step.
const bytesPerStep = 64

func (s *State) poll() {
	s.budget = pollInterval
	if s.config.Poll == nil {
		return
	}
	if err := s.config.Poll(); err != nil {
		s.interrupted = true
		s.Raise(s.NewString(err.Error()))
	}
}
