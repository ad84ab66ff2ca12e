package sql

import (
	"sync"

	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// defaultSettings holds the compiled-in values of the system variables. The server's own statements run with these
// values, so that no global sql_mode, autocommit, sql_select_limit or the like changes their effect.
var defaultSettings = sync.OnceValue(func() *variables.Global { return variables.NewGlobal(nil) })

// withInternalSession calls the callback `do` with a new internal session that has all privileges.
func (s *Server) withInternalSession(do func(own *Session) error) error {
	own, err := s.Connect(&Client{User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: utf8ID,
		MultiStatements: true, AllPrivileges: true, internal: true}, nil)
	if err != nil {
		return err
	}
	defer own.Close()
	own.locks.owner.SkipsQueue = true // see useCatalog
	return do(own)
}

// RunInternal runs statements that the server wrote itself, in UTF-8, with all privileges and the default settings.
func (s *Server) RunInternal(statements string) error {
	return s.withInternalSession(func(own *Session) error { return own.Run([]byte(statements), results.Discard{}) })
}
