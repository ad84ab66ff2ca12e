package variables

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/internal/syncmap"
)

// Global holds the global values of the system variables. New sessions start with them.
type Global struct {
	personality personality.Personality
	defaults    []setting

	mu       sync.Mutex // serializes writers
	settings atomic.Pointer[[]setting]
	template atomic.Pointer[Session] // copied for each new session
	onChange func(name string)
	isSet    []atomic.Bool    // by index: set by an option or by SET GLOBAL
	maxima   map[index]uint64 // --maximum-name

	computed  map[index]func() string
	installed syncmap.Map // whether a plugin is installed, by its name
	keyCaches keyCaches

	statementIDs atomic.Uint64 // the last value of statement_id
}

// NewGlobal is NewGlobalFor with the personality of MySQL 5.5.
func NewGlobal(changed func(name string)) *Global { return NewGlobalFor(personality.MySQL55, changed) }

// NewGlobalFor returns the default values. The callback `changed`, which may be nil, is called with a variable's name
// after its global value is set, possibly by several goroutines at once.
func NewGlobalFor(p personality.Personality, changed func(name string)) *Global {
	g := &Global{personality: p, onChange: changed, isSet: make([]atomic.Bool, len(sysVars)), maxima: map[index]uint64{}}
	g.keyCaches.byName = map[string]map[index]setting{}
	g.loadDefaults()
	first := g.defaults
	g.settings.Store(&first)
	fields := &Session{global: g, base: first}
	for i := range sysVars {
		if hook := hooks[i]; hook != nil {
			hook(fields, first[i])
		}
	}
	g.template.Store(fields)
	return g
}

func (g *Global) get(i index) setting { return (*g.settings.Load())[aliasTargets[i]] }

func (g *Global) set(i index, s setting) {
	g.mu.Lock()
	all := slices.Clone(*g.settings.Load())
	base := aliasTargets[i]
	all[base] = mergeSetting(i, all[base], s)
	fields := *g.template.Load()
	fields.base = all
	if hook := hooks[base]; hook != nil {
		hook(&fields, all[base])
	}
	g.isSet[base].Store(true)
	g.settings.Store(&all)
	g.template.Store(&fields)
	g.mu.Unlock()
	if g.onChange != nil {
		g.onChange(sysVars[base].name)
	}
}

// mergeSetting combines a new value with the old one, for kinds that allow partial assignment.
func mergeSetting(i index, old, s setting) setting {
	if k, ok := sysVars[i].kind.(mergingKind); ok {
		return k.merge(old, s)
	}
	return s
}

// Number returns the value of an integer variable, or 0 or 1 for a boolean. The variable must exist.
func (g *Global) Number(name string) uint64 { return g.get(indexes[name]).number }

// Text returns a value as SHOW VARIABLES prints it. The variable must exist.
func (g *Global) Text(name string) string {
	i := indexes[name]
	return g.kindOf(i).format(g.get(i))
}

// LogsToTable reports whether the server is writing to the log table general_log or slow_log.
func (g *Global) LogsToTable(table string) bool {
	name := "general_log"
	if table == "slow_log" {
		name = "slow_query_log"
	}
	return g.Number(name) != 0 && strings.Contains(g.Text("log_output"), "TABLE")
}

// A mergingKind combines a new value with the old one.
type mergingKind interface{ merge(old, s setting) setting }

var _ mergingKind = flagSetKind{}
