package sql

import (
	"maps"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/varbin"
)

// A sharedPart is the state that all servers of a cluster share: the values of SET GLOBAL, and the accounts. The home
// shard is the source of both. Each shard replicates an encoded copy. The home shard's copy omits the accounts, which
// are in its grant tables.
type sharedPart struct {
	mu           sync.Mutex
	encoded      []byte
	globals      map[string]variables.Assignment
	copiesGrants bool              // the accounts are a copy, and the server's own grant tables are ignored
	unapplied    []string          // the global variables that logUnapplied has yet to get
	logUnapplied func(name string) // may be nil
}

// LogUnappliedVariables sets the function that gets the name of each shared global variable whose value this server
// cannot apply. It also gets the names from before this call.
func (s *Server) LogUnappliedVariables(log func(name string)) {
	s.shared.mu.Lock()
	s.shared.logUnapplied = log
	s.shared.mu.Unlock()
	s.shared.reportUnapplied()
}

func (p *sharedPart) reportUnapplied(names ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unapplied = append(p.unapplied, names...); p.logUnapplied == nil {
		return
	}
	for _, name := range p.unapplied {
		p.logUnapplied(name)
	}
	p.unapplied = nil
}

// SharedChanges are the changes that a statement has made to the state shared by all shards.
type SharedChanges struct {
	Accounts  bool
	Forwarded []string                         // statements on the grant tables that the home shard has not run yet
	globals   map[string]*variables.Assignment // nil value: DEFAULT
	defaults  map[string]*variables.Assignment // the values that DEFAULT stood for
}

// Globals reports whether SET GLOBAL has run.
func (c *SharedChanges) Globals() bool { return len(c.globals) > 0 }

// Defaults returns the DEFAULT assignments, with DEFAULT replaced by its value. They must be shared first: DEFAULT only
// removes a variable from the shared state, and that removal has no effect on a server that has the value from its
// options.
func (c *SharedChanges) Defaults() SharedChanges { return SharedChanges{globals: c.defaults} }

// TakeSharedChanges returns the changes since the last call.
func (r *Route) TakeSharedChanges() (c SharedChanges) {
	c, r.shared = r.shared, SharedChanges{}
	c.Accounts, r.accounts = r.accounts != nil && r.accounts != r.session.server.accounts.Load(), nil
	return c
}

// noteGlobal records a SET GLOBAL. After DEFAULT the variable is no longer shared, so at their next start the servers
// take it from their options again.
func (r *Route) noteGlobal(name string, toDefault bool) {
	a := r.session.server.variables.Assignment(name)
	if a.Name() == "sql_slave_skip_counter" { // the slave thread counts it down
		return
	}
	if r.shared.globals == nil {
		r.shared.globals, r.shared.defaults = map[string]*variables.Assignment{}, map[string]*variables.Assignment{}
	}
	delete(r.shared.defaults, a.Name())
	if r.shared.globals[a.Name()] = &a; toDefault {
		r.shared.globals[a.Name()], r.shared.defaults[a.Name()] = nil, &a
	}
}

// Shared returns the state that ApplyShared has applied last, or nil.
func (s *Server) Shared() []byte {
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	return s.shared.encoded
}

// SharedAfter returns the shared state of the home shard, with a statement's changes applied.
func (s *Server) SharedAfter(c SharedChanges) []byte {
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	globals := map[string]variables.Assignment{}
	maps.Copy(globals, s.shared.globals)
	for name, a := range c.globals {
		if delete(globals, name); a != nil {
			globals[name] = *a
		}
	}
	return varbin.AppendFlags(appendGlobals(nil, globals), false)
}

// SharedForOthers returns the state that the home shard gives the other shards.
func (s *Server) SharedForOthers() []byte {
	s.shared.mu.Lock()
	state := appendGlobals(nil, s.shared.globals)
	s.shared.mu.Unlock()
	a := s.accounts.Load()
	if state = varbin.AppendFlags(state, true, a != nil); a != nil {
		state = a.AppendEncoded(state)
	}
	return state
}

func appendGlobals(dst []byte, globals map[string]variables.Assignment) []byte {
	dst = varbin.AppendUints(dst, uint64(len(globals)))
	for _, name := range slices.Sorted(maps.Keys(globals)) {
		dst = globals[name].AppendEncoded(dst)
	}
	return dst
}

// ApplyShared applies the result of SharedAfter or SharedForOthers. Every replica of a shard calls it.
func (s *Server) ApplyShared(state []byte) error {
	r := varbin.NewReader(state)
	globals := map[string]variables.Assignment{}
	for range r.Count() {
		a := variables.DecodeAssignment(&r)
		globals[a.Name()] = a
	}
	var copiesGrants, checksPrivileges bool
	var copied *accounts.Accounts
	if r.Flags(&copiesGrants, &checksPrivileges); checksPrivileges {
		copied = accounts.Decode(&r)
	}
	if err := r.Err(); err != nil {
		return err
	}
	s.shared.mu.Lock()
	before := s.shared.globals
	s.shared.encoded, s.shared.globals, s.shared.copiesGrants = slices.Clone(state), globals, copiesGrants
	if copiesGrants {
		s.publishAccounts(copied)
	}
	s.shared.mu.Unlock()
	for name := range before {
		if _, stays := globals[name]; !stays {
			s.variables.AssignDefault(name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(globals)) {
		// Apply only changed values, so as not to undo a SET GLOBAL that is about to be shared.
		if globals[name] != before[name] && !s.variables.Assign(globals[name]) {
			s.shared.reportUnapplied(name)
		}
	}
	return nil
}

// storeAccounts puts a snapshot of the server's own grant tables into effect, unless the server uses the accounts of
// the home shard.
func (s *Server) storeAccounts(a *accounts.Accounts) {
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	if !s.shared.copiesGrants {
		s.publishAccounts(a)
	}
}

// copiesGrants reports whether the server uses the accounts of the home shard.
func (s *Server) copiesGrants() bool {
	s.shared.mu.Lock()
	defer s.shared.mu.Unlock()
	return s.shared.copiesGrants
}

// checkOwnAccounts refuses an account statement outside the home shard. A scheduled event in another shard can attempt
// such a statement.
func (s accountChange) checkOwnAccounts() error {
	if s.session.server.copiesGrants() {
		return errno.New(errno.NotSupportedYet, "changing accounts from a spread database")
	}
	return nil
}

// forwardGrants sends privilege changes to the home shard, when a routine is created or dropped in another shard. The
// changes are applied after the statement. forwardGrants does nothing on a replica that repeats the statement.
func (s accountChange) forwardGrants(changes []accounts.Change) {
	for i := range changes {
		if r := s.session.client.replicator; r != nil && r.servesHome {
			r.forwardedGrants = append(r.forwardedGrants, changes[i].SQL())
		} else if s.session.route != nil {
			s.session.route.shared.Forwarded = append(s.session.route.shared.Forwarded, changes[i].SQL())
		}
	}
}

// WriteGrantTables runs the forwarded statements of SharedChanges in the home shard.
func (s *Server) WriteGrantTables(statements []string) error {
	own, err := s.Connect(&Client{ID: s.NextID(), User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: utf8ID, AllPrivileges: true}, nil)
	if err != nil {
		return err
	}
	defer own.Close()
	for _, text := range slices.Concat([]string{"SET sql_mode = '', autocommit = 1, sql_safe_updates = 0, NAMES utf8"}, statements, []string{"FLUSH PRIVILEGES"}) {
		if err := own.Run([]byte(text), results.Discard{}); err != nil {
			return err
		}
	}
	return nil
}

// An Object is a table, view or routine on which a privilege is to be granted.
type Object struct {
	Database, Name    string
	Routine, Function bool
}

// Describe reports whether an object exists, and returns the columns of a table or view.
func (s *Server) Describe(o Object) (columns []string, exists bool) {
	if o.Routine {
		return nil, s.routines.Get(o.Database, o.Name, o.Function) != nil
	}
	s.withInternalSession(func(own *Session) error {
		columns, exists = own.accountChange().columnNames(o.Database, o.Name)
		return nil
	})
	return columns, exists
}

// describeElsewhere looks up an object if it belongs to another shard.
func (s showStatement) describeElsewhere(o Object) (columns []string, exists, elsewhere bool) {
	server := s.server
	if s.seesAllDatabases() || server.ownsDatabase(o.Database) || server.isVirtual(o.Database) {
		return nil, false, false
	}
	if shards := server.cluster.Shards(o.Database); len(shards) > 0 {
		columns, exists = server.cluster.Describe(shards[0], o, s.evalSession.Killed)
	}
	return columns, exists, true
}
