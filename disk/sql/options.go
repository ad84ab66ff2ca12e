package sql

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/internal/namecase"
)

// Options are the settings of a server that are fixed when it starts.
type Options struct {
	FoldNames            bool               // lower_case_table_names=1
	FlushEnablesAccounts bool               // if the server runs without accounts, a client's FLUSH PRIVILEGES loads them
	SafeUserCreate       bool               // GRANT creates an account only if the grantor may insert into mysql.user
	SysdateIsNow         bool               // SYSDATE() is NOW(), which a slave can repeat
	Fulltext             *fulltext.Settings // nil: the defaults
	FlushHosts           func()             // called by FLUSH HOSTS; it may be nil
}

// Configure sets the options. It must be called before the first client connects.
func (s *Server) Configure(o Options) {
	s.options = o
	s.viewDialect.FoldNames = o.FoldNames
	if o.FoldNames {
		s.infoSchema = infoschema.New(s.Personality(), true)
	}
}

// foldName converts a database or table name to the form that the server stores. It is for names that did not pass
// through the parser.
func (s *Server) foldName(name string) string {
	if s.options.FoldNames {
		return namecase.Lower(name)
	}
	return name
}

// ReportsLaterVersion implements infoschema.VersionReporter. Its result selects the definition of
// information_schema.COLUMNS.
func (s infoSchemaHost) ReportsLaterVersion() bool { return s.server.variables.ReportsLaterVersion() }

// FoldName implements infoschema.Server.
func (s infoSchemaHost) FoldName(name string) string { return s.server.foldName(name) }

// programSession returns the context in which a stored program is compiled.
func (s *Server) programSession(mode eval.Mode, client, connection uint16) *eval.Session {
	known := eval.NewSession(mode, client, connection)
	known.Version, known.FoldNames, known.Fulltext = s.variables.Version(), s.options.FoldNames, s.options.Fulltext
	known.Personality, known.SysdateIsNow = s.Personality(), s.options.SysdateIsNow
	known.ReportsLaterVersion = s.variables.ReportsLaterVersion()
	return known
}

// HasSuper reports whether the client has SUPER, or CONNECTION_ADMIN in its place.
func (s *Session) HasSuper() bool {
	r := s.securityContext()
	return r == nil || r.Global&accounts.Super != 0 || r.Has(accounts.ConnectionAdmin)
}

// RunInitConnect runs the statements of init_connect for a client without SUPER.
func (s *Session) RunInitConnect() error {
	text := s.server.variables.Text("init_connect")
	if text == "" || s.HasSuper() {
		return nil
	}
	several := s.client.MultiStatements
	s.client.MultiStatements = true
	defer func() { s.client.MultiStatements = several }()
	return s.Run([]byte(text), results.Discard{})
}

// ScannedTable reports whether the last statement read a table without an index.
func (s *Session) ScannedTable() bool { return s.stmt.previousReads.RndNext > 0 }

// limitHeap gives a MEMORY table the session's max_heap_table_size, if the table has no limit yet.
func (s *Session) limitHeap(source *planner.Source) {
	if m, ok := source.Rows.(*memory.Table); ok && source.Table.Kind() == disk.Memory {
		m.LimitOnce(s.variables.MaxHeapTableSize)
	}
}
