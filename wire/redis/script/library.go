package script

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire/redis/lua"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A Library is the set of functions that one FUNCTION LOAD defines. It is immutable.
type Library struct {
	Name      string
	Text      string
	Functions []*Function // sorted by name

	chunk *lua.Chunk
}

// A Function is a function that a library has registered.
type Function struct {
	Name        string
	Description string
	Described   bool
	Flags       Flags
	Library     *Library
	KeyUse      KeyUse
}

// ParseLibrary compiles a library, and runs it in a new Machine to find its functions.
func ParseLibrary(text string, host Host) (*Library, error) {
	line, body, ok := strings.Cut(text, "\n")
	if !strings.HasPrefix(text, "#!") {
		return nil, errorText("ERR Missing library metadata")
	}
	if !ok {
		return nil, errorText("ERR Invalid library metadata")
	}
	x := &Library{Text: text}
	words, ok := resp.AppendWords(nil, []byte(line))
	if !ok || len(words) == 0 {
		return nil, errorText("ERR Invalid library metadata")
	}
	if engine := string(words[0][2:]); !strings.EqualFold(engine, "lua") {
		return nil, errorText("ERR Engine '" + engine + "' not found")
	}
	for _, word := range words[1:] {
		name, ok := strings.CutPrefix(string(word), "name=")
		switch {
		case !ok:
			return nil, errorText("ERR Invalid metadata value given: " + string(word))
		case x.Name != "":
			return nil, errorText("ERR Invalid metadata value, name argument was given multiple times")
		}
		x.Name = name
	}
	switch {
	case len(words) == 1:
		return nil, errorText("ERR Library name was not given")
	case !validName(x.Name):
		return nil, errorText("ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long")
	}
	chunk, err := lua.Compile("\n"+body, functionsName)
	if err != nil {
		return nil, errorText("ERR Error compiling function: " + err.Error())
	}
	x.chunk = chunk
	if _, err := NewMachine().callbacks(x, host); err != nil {
		return nil, errorText("ERR Error registering functions: " + err.Error())
	}
	if len(x.Functions) == 0 {
		return nil, errorText("ERR No functions registered")
	}
	slices.SortFunc(x.Functions, func(a, b *Function) int { return strings.Compare(a.Name, b.Name) })
	return x, nil
}

func validName(name string) bool {
	return name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
}

// An ExistsError reports that a library with this name already exists.
type ExistsError struct{ Name string }

func (e *ExistsError) Error() string { return "ERR Library '" + e.Name + "' already exists" }

// Libraries holds all libraries of a server.
type Libraries struct {
	mu      sync.Mutex // serializes changes
	current atomic.Pointer[libraries]
}

type libraries struct {
	byName    map[string]*Library
	functions map[string]*Function
}

func (x *Libraries) get() libraries {
	if p := x.current.Load(); p != nil {
		return *p
	}
	return libraries{}
}

// Find returns the function with the given name, in any letter case, or nil.
func (x *Libraries) Find(name []byte) *Function {
	functions := x.get().functions
	if f := functions[string(name)]; f != nil {
		return f
	}
	return functions[strings.ToLower(string(name))]
}

// All returns the libraries, sorted by name.
func (x *Libraries) All() []*Library {
	return slices.SortedFunc(maps.Values(x.get().byName), func(a, b *Library) int { return strings.Compare(a.Name, b.Name) })
}

// Size returns the numbers of libraries and functions.
func (x *Libraries) Size() (libraries, functions int) {
	l := x.get()
	return len(l.byName), len(l.functions)
}

// Change atomically changes the set of libraries. It removes all libraries if `flush` is set, removes the library named
// by `remove` unless that is "", and then adds the given libraries. If `replace` is set, an added library may replace
// one with the same name.
func (x *Libraries) Change(remove string, flush, replace bool, more ...*Library) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	next := libraries{map[string]*Library{}, map[string]*Function{}}
	if !flush {
		maps.Copy(next.byName, x.get().byName)
	}
	if remove != "" {
		if next.byName[remove] == nil {
			return errorText("ERR Library not found")
		}
		delete(next.byName, remove)
	}
	for _, l := range more {
		if next.byName[l.Name] != nil && !replace {
			return &ExistsError{l.Name}
		}
		next.byName[l.Name] = l
	}
	for _, l := range next.byName {
		for _, f := range l.Functions {
			name := strings.ToLower(f.Name)
			if next.functions[name] != nil {
				return errorText("ERR Function " + f.Name + " already exists")
			}
			next.functions[name] = f
		}
	}
	x.current.Store(&next)
	return nil
}
