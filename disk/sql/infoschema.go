package sql

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// infoSchemaHost implements infoschema.Server: it presents the server as one session may see it.
type infoSchemaHost struct{ *Session }

// Schemas returns the visible databases in MySQL's order, with information_schema first.
func (s infoSchemaHost) Schemas() ([]string, error) {
	names := []string{infoschema.Schema}
	if f := s.server.virtualSchema; f != nil {
		names = append(names, f.Name)
	}
	if s.server.Personality().HasVariableTables() {
		names = append(names, infoschema.PerformanceSchema)
	}
	all, err := s.server.tables.Dir.Schemas()
	r := s.securityContext()
	for _, schema := range all {
		if (r == nil || r.CanSeeSchema(schema.Name)) && (s.route == nil || s.route.owns(schema.Name)) && !s.server.isPerformanceSchema(schema.Name) {
			names = append(names, schema.Name)
		}
	}
	return names, err
}

// IsUnlisted reports whether a database is accessible by name but omitted from lists.
func (s infoSchemaHost) IsUnlisted(schema string) bool {
	return s.server.virtualSchema != nil && schema == s.server.virtualSchema.Name
}

func (s infoSchemaHost) SchemaCollation(schema string) (uint16, error) {
	id, err := s.server.schemaCollation(schema, s.serverCollation())
	if err != nil { // an error in one database must not hide the others
		s.warn("Warning", toMySQLError(err))
	}
	return id, nil
}

func (s infoSchemaHost) Tables(schema, name string) ([]string, error) {
	if schema == infoschema.Schema {
		return s.server.infoSchema.Names(), nil
	}
	if s.server.isPerformanceSchema(schema) {
		return s.server.infoSchema.PerformanceNames(), nil
	}
	if s.IsUnlisted(schema) {
		return s.server.virtualSchema.Names(), nil
	}
	names, err := s.server.tables.NamesIncluding(schema, name)
	if s.evalSession.Personality.HasDictionaryCatalog() {
		names = slices.DeleteFunc(names, disk.IsAlterCopy)
	}
	if r := s.securityContext(); r != nil {
		names = slices.DeleteFunc(names, func(name string) bool {
			return !r.CanSeeTable(schema, name)
		})
	}
	return names, err
}

// TemporaryTable returns a temporary table of the session. SHOW can find such a table by name, although it is never
// listed.
func (s infoSchemaHost) TemporaryTable(schema, name string) *planner.Source {
	if !s.stmt.inShow {
		return nil
	}
	return s.tempTables[tempKey(schema, name)]
}

func (s infoSchemaHost) Table(schema, name string) (*planner.Source, error) {
	if schema == infoschema.Schema {
		if t := s.infoSchema().Find(name); t != nil { // only the rows of InnoDB's tables need a privilege
			return t, nil
		}
	}
	if s.server.isVirtual(schema) {
		return s.Find(schema, name)
	}
	found, err := s.server.tables.Open(schema, name)
	if err != nil || found.View == nil {
		return found, err
	}
	defer s.locks.releaseSince(len(s.locks.owner.TransactionLocks)) // an open transaction must not block DDL on the view's tables
	defer s.stmt.tables.forgetSince(len(s.stmt.tables.uses))        // the statement reads no rows of them
	seen := planner.Source{Schema: found.Schema, Name: found.Name, View: found.View}
	if seen.Table, err = s.describeView(found); err != nil && isClosed(s.evalSession.Killed) {
		return nil, disk.ErrKilled
	} else if err != nil {
		seen.Table = nil // it is still listed, so that a user can drop it
	}
	return &seen, nil
}

// WarnInvalidView warns that a view cannot be read, and returns the message.
func (s infoSchemaHost) WarnInvalidView(view *planner.Source) string {
	e := errno.New(errno.ViewInvalid, view.Schema, view.Name)
	s.warn("Warning", e)
	return e.Text
}

func (s infoSchemaHost) WarnSkipped(why error) { s.warn("Warning", toMySQLError(why)) }

// DataDir asks the server, because an internal session has only the variables' defaults.
func (s infoSchemaHost) DataDir() string { return s.server.variables.Text("datadir") }

func (s infoSchemaHost) Variables(global bool, each func(name, value string)) {
	s.variables.Each(variableScope(global), each)
}
func (s infoSchemaHost) Status(global bool, each func(name, value string)) {
	s.counters.Each(variableScope(global), func(name, value string) {
		if name == "Table_locks_immediate" && s.evalSession.Personality.HasNewerVariables() { // the next in order
			each("Ssl_cipher", s.client.TLSCipher)
			each("Ssl_version", s.client.TLSVersion)
		}
		each(name, value)
	})
}

func variableScope(global bool) ast.Scope {
	if global {
		return ast.ScopeGlobal
	}
	return ast.ScopeSession
}

// Processes returns the visible connections in the order in which they connected.
func (s infoSchemaHost) Processes() []infoschema.Process {
	if s.route != nil {
		return s.route.addProcesses(s.ownProcesses())
	}
	return s.ownProcesses()
}

// ownProcesses is Processes without the other servers of a cluster.
func (s infoSchemaHost) ownProcesses() (all []infoschema.Process) {
	r := s.securityContext()
	if r == nil || r.Global&accounts.Process != 0 {
		all = s.server.events.Processes()
	}
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	for _, other := range s.server.sessions {
		if r == nil || r.Global&accounts.Process != 0 || other.client.User == currentAccount(s.Session).User {
			p := other.processListEntry()
			if other == s.Session && p.State != "" {
				p.State = "executing"
			}
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b infoschema.Process) int { return int(a.ID) - int(b.ID) })
	return all
}

// ColumnPrivileges returns the session's privileges on a column.
func (s infoSchemaHost) ColumnPrivileges(source *planner.Source, column string) string {
	r := s.securityContext()
	if r == nil || source == s.TemporaryTable(source.Schema, source.Name) {
		return "select,insert,update,references"
	}
	return r.FormatColumnPrivileges(source.Schema, source.Name, column)
}

// Grants returns the privileges of the accounts that the session may see.
func (s infoSchemaHost) Grants(kind string) (all []infoschema.Grant) {
	a, r := s.server.accounts.Load(), s.securityContext()
	if a == nil {
		return nil
	}
	if r == nil {
		r = a.Unrestricted()
	}
	names := map[string]int{"USER": 0, "SCHEMA": 1, "TABLE": 2, "COLUMN": 3}[kind]
	for _, g := range r.ListGrants(kind) {
		all = append(all, infoschema.Grant{Grantee: g.Grantee, Privilege: g.Privilege, Grantable: g.Grantable,
			On: []string{g.Schema, g.Table, g.Column}[:names]})
	}
	return all
}

// CanShowView reports whether the session may see the definition of a view.
func (s infoSchemaHost) CanShowView(view *planner.Source) bool {
	r := s.securityContext()
	return r == nil || r.IsAccount(view.View.Definition.Definer.User, view.View.Definition.Definer.Host) ||
		r.RequireTable(accounts.Select|accounts.ShowView, view.Schema, view.Name) == nil
}

// processListEntry returns the session's row of SHOW PROCESSLIST.
func (s *Session) processListEntry() infoschema.Process {
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	p := infoschema.Process{ID: s.client.ID, User: s.client.User, Host: s.client.Host, Schema: s.processInfo.schema, Command: "Sleep", Since: s.processInfo.since, InTransaction: s.processInfo.inTxn}
	if len(s.processInfo.query) > 0 {
		p.Command, p.Info = s.command, strings.ToValidUTF8(strings.TrimRight(string(s.processInfo.query), "; \t\r\n"), "?")
		p.State = cmp.Or(s.locks.manager.WaitState(&s.locks.owner), s.processInfo.waitState, infoschema.ProcessState(p.Info))
		p.Info = s.server.withoutPasswords(p.Info)
		if s.command == dumpCommand {
			p.Info = ""
		}
		if p.State == "Waiting for global read lock" && strings.EqualFold(p.Info, "commit") {
			p.State = "Waiting for commit lock"
		}
	}
	if r := s.client.replicator; r != nil {
		r.describeSlaveThread(&p)
	}
	return p
}

// withoutPasswords returns a statement as other sessions may see it.
func (s *Server) withoutPasswords(text string) string {
	if release := s.Personality(); release.HidesPasswords() {
		return parser.HidePasswords(text, &parser.Options{Charset: utf8ID, Personality: release})
	}
	return text
}

// setWaitState sets the state that SHOW PROCESSLIST shows while a function waits. An empty string ends the wait.
func (s *Session) setWaitState(what string) {
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	s.processInfo.waitState = what
}

func (s *Session) infoSchema() *infoschema.Tables {
	return s.server.infoSchema.WithServer(infoSchemaHost{s})
}

func (s infoSchemaHost) Profiles() []infoschema.Profile { return s.profiles.List() }

func (s infoSchemaHost) InShow() bool { return s.stmt.inShow }

func (s infoSchemaHost) Zone() *time.Location { return s.evalSession.Zone }
