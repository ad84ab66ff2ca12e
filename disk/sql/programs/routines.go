package programs

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/collation"
)

// Routines holds the routines of all databases. It is safe for concurrent use.
type Routines struct {
	mu  sync.Mutex
	all map[string]*Routine
}

func routineKey(schema, name string, function bool) string {
	return KindOf(function) + schema + "\x00" + strings.ToLower(name)
}

// Get returns a routine, or nil.
func (r *Routines) Get(schema, name string, function bool) *Routine {
	r.mu.Lock()
	defer r.mu.Unlock()
	if found := r.all[routineKey(schema, name, function)]; found != nil {
		return found
	}
	for _, one := range r.all {
		if one.Schema == schema && one.Function == function && isSameName(one.Name, name) {
			return one
		}
	}
	return nil
}

// isSameName compares names ignoring case and accents, as the keys of mysql.proc and mysql.event do.
func isSameName(a, b string) bool { return nameOrder()([]byte(a), []byte(b)) == 0 }

var nameOrder = sync.OnceValue(func() collation.Compare { return collation.Comparer(collation.ByName("utf8_general_ci")) })

// Put adds a routine or replaces the one of the same name.
func (r *Routines) Put(made *Routine) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[string]*Routine{}
	}
	r.all[routineKey(made.Schema, made.Name, made.Function)] = made
}

// Drop removes a routine.
func (r *Routines) Drop(gone *Routine) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.all, routineKey(gone.Schema, gone.Name, gone.Function))
}

// List returns all routines, sorted by name.
func (r *Routines) List() (all []*Routine) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, one := range r.all {
		all = append(all, one)
	}
	slices.SortFunc(all, func(a, b *Routine) int {
		return cmp.Or(strings.Compare(a.Schema+"\x00"+strings.ToLower(a.Name), b.Schema+"\x00"+strings.ToLower(b.Name)),
			strings.Compare(KindOf(a.Function), KindOf(b.Function)))
	})
	return all
}
