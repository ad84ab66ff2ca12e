package sql

import (
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// defineEvent executes CREATE EVENT and ALTER EVENT.
func (s schemaChange) defineEvent(q *ast.CreateEvent) error {
	schema := s.resolveSchema(q.Schema)
	if schema == "" {
		return errno.New(errno.NoDbError)
	}
	if exists, err := s.server.hasSchema(schema); err != nil || !exists {
		return firstError(err, errno.New(errno.BadDbError, schema))
	}
	if q.Alter {
		return s.alterEvent(q, schema)
	}
	return s.createEvent(q, schema)
}

func (s schemaChange) createEvent(q *ast.CreateEvent, schema string) error {
	if s.server.events.Get(schema, q.Name) != nil {
		return s.noteOrError(q.IfNotExists, errno.New(errno.EventAlreadyExists, q.Name))
	}
	made, err := programs.DefineEvent(&programHost{session: s.Session}, q, schema, s.newProgramAttributes())
	if err != nil {
		return err
	}
	made.Zone, made.Originator = s.variables.Text("time_zone"), uint32(s.server.variables.Number("server_id"))
	if r := s.client.replicator; r != nil && r.replay != nil { // a restore does not have the server's server_id
		made.Originator = r.origin
	}
	if made.IsExpired(s.evalSession.Now) {
		if !made.Preserve {
			s.warn("Note", errno.New(errno.EventCannotCreateInThePast))
			return nil
		}
		made.Status = "DISABLED"
		s.warn("Note", errno.New(errno.EventExecTimeInThePast))
	}
	return s.saveEvent(made, nil, s.realStartTime())
}

func (s schemaChange) alterEvent(q *ast.CreateEvent, schema string) error {
	if to := q.RenameTo; to != nil {
		target := s.resolveSchema(to.Schema)
		if exists, err := s.server.hasSchema(target); err != nil || !exists {
			return firstError(err, errno.New(errno.BadDbError, target))
		}
		if s.server.events.Get(target, to.Name) != nil {
			return errno.New(errno.EventAlreadyExists, to.Name)
		}
	}
	old := s.server.events.Get(schema, q.Name)
	if old == nil {
		return errno.New(errno.EventDoesNotExist, q.Name)
	}
	if err := s.checkOwner(programs.SplitDefiner(old.Definer)); err != nil {
		return err
	}
	changed := *old
	if err := changed.Alter(&programHost{session: s.Session}, q); err != nil {
		return err
	}
	now := s.newProgramAttributes()
	now.Created = old.Created
	if q.Body == nil { // the body keeps the sql_mode and the character sets that it was written in
		now.Mode, now.Client, now.Connection = old.Mode, old.Client, old.Connection
	}
	if changed.Attributes = now; q.Definer != nil && !q.Definer.Current {
		changed.Definer = q.Definer.User + "@" + q.Definer.Host
	}
	since := s.realStartTime()
	if q.At != nil || q.Every != nil {
		changed.Zone = s.variables.Text("time_zone")
		if q.At != nil { // a recurring event keeps its last execution, or it could run again in the same second
			changed.LastExecuted = time.Time{}
		}
		if changed.IsExpired(s.evalSession.Now) {
			if !changed.Preserve {
				return errno.New(errno.EventCannotAlterInThePast)
			}
			changed.Status = "DISABLED"
			s.warn("Note", errno.New(errno.EventExecTimeInThePast))
		}
	} else if due := s.server.events.DueTime(old); !due.IsZero() && due.Before(since) {
		since = due // the scheduler is waiting for a lock
	}
	if q.RenameTo == nil {
		return s.saveEvent(&changed, nil, since)
	}
	changed.Schema = s.resolveSchema(q.RenameTo.Schema)
	return s.saveEvent(&changed, old, since)
}

// realStartTime returns the time at which the statement began, or the current time after SET timestamp.
func (s schemaChange) realStartTime() time.Time {
	if s.variables.Timestamp != 0 {
		return time.Now()
	}
	return s.evalSession.Now
}

const eventCommentMax = 64 // the characters in a comment of mysql.event

// saveEvent checks that an event's body compiles, stores the event, and schedules its executions from `since` on. For
// a rename, `renamed` is the old definition.
func (s schemaChange) saveEvent(d, renamed *programs.EventDefinition, since time.Time) (err error) {
	if d.SchemaCollation, err = s.server.schemaCollation(d.Schema, s.serverCollation()); err != nil {
		return err
	}
	if _, err := d.Compile(&programs.Settings{Schema: d.Schema, Collation: d.SchemaCollation, Session: &s.evalSession}); err != nil {
		return err
	}
	if utf8.RuneCount(d.Comment) > eventCommentMax {
		s.warn("Warning", errno.New(errno.WarnDataTruncated, "comment", 1))
	}
	s.markReplicatedEvent(d)
	if renamed == nil {
		err = s.server.StoreEvent(d.ReplaceSQL())
	} else if err = s.server.StoreEvent(d.UpdateSQL(renamed)); err == nil {
		s.server.events.Drop(renamed)
	}
	if err != nil {
		return err
	}
	s.server.events.Put(d, since)
	return nil
}

func (s schemaChange) dropEvent(q *ast.DropEvent) error {
	schema := s.resolveSchema(q.Schema)
	if schema == "" {
		return errno.New(errno.NoDbError)
	}
	d := s.server.events.Get(schema, q.Name)
	if d == nil {
		if q.IfExists {
			s.warn("Note", errno.New(errno.SpDoesNotExist, "Event", q.Name))
			return nil
		}
		return errno.New(errno.EventDoesNotExist, q.Name)
	}
	if err := s.checkOwner(programs.SplitDefiner(d.Definer)); err != nil {
		return err
	}
	return s.server.events.DropEvent(s.server, d)
}

// showCreateEvent executes SHOW CREATE EVENT.
func (s showStatement) showCreateEvent(q *ast.Show, out Output) error {
	if s.resolveSchema(q.Schema) == "" {
		return errno.New(errno.NoDbError)
	}
	d := s.server.events.Get(s.resolveSchema(q.Schema), q.Name)
	if d == nil {
		return errno.New(errno.EventDoesNotExist, q.Name)
	}
	client, connection, database := d.Collations()
	columns := []Column{results.StringColumn("Event", 64), results.StringColumn("sql_mode", 256), results.StringColumn("time_zone", 64), results.StringColumn("Create Event", 1024),
		results.StringColumn("character_set_client", 32), results.StringColumn("collation_connection", 32), results.StringColumn("Database Collation", 32)}
	return s.sendRows(out, columns, []values.Value{stringValue(d.Name), stringValue(variables.FormatMode(d.Mode)), stringValue(d.Zone), s.definitionValue(d.ShowCreate(), d.CreateStatement()),
		s.charsetValue(client), s.charsetValue(connection), s.charsetValue(database)})
}

// Events returns the events that the session may see.
func (s infoSchemaHost) Events() (all []infoschema.Event) {
	r := s.securityContext()
	for _, d := range s.server.events.List() {
		if r != nil && r.RequireSchema(accounts.Event, d.Schema) != nil {
			continue
		}
		client, connection, database := d.Collations()
		every, unit := d.Interval()
		all = append(all, infoschema.Event{
			Schema: d.Schema, Name: d.Name, Definer: d.Definer, Zone: d.Zone, Body: programs.FromClient(d.Body, d.Client), Every: every, Unit: unit, Mode: variables.FormatMode(d.Mode),
			At: d.At, Starts: d.Starts, Ends: d.Ends, Executed: d.LastExecuted, Created: d.Created, Modified: d.Modified, Status: d.Status, Preserve: d.Preserve,
			Comment: string(d.Comment), Origin: int64(d.Originator), Client: client, Connection: connection, Database: database,
		})
	}
	return all
}

// RunEvents enables events, which then run whenever event_scheduler is ON. The callback `log` receives their warnings
// and errors.
func (s *Server) RunEvents(log func(text string)) {
	s.events.Serve(s, log)
	s.applyEventScheduler()
}

// applyEventScheduler starts or stops the scheduler according to event_scheduler. Under super_read_only an event would
// fail, so the scheduler stops then, too.
func (s *Server) applyEventScheduler() {
	s.events.SetEnabled(s.variables.Text("event_scheduler") == "ON" && s.variables.Text("super_read_only") != "ON")
}

// StoreEvent runs a statement that changes mysql.event.
func (s *Server) StoreEvent(statement string) error { return s.writeSystemTable("event", statement) }

// LockEvents runs a change on behalf of the scheduler, and blocks event DDL in the meantime. A leader first confirms that
// it has a majority. Otherwise it would record an execution that it cannot run, and that the next term would skip.
func (s *Server) LockEvents(change func() error) error {
	return s.withInternalSession(func(own *Session) error {
		return own.runAsStatement([]byte("event scheduler"), func() error {
			return own.locks.changeCatalog(programsLock, func() error {
				if s.replica != nil {
					if err := s.replica.confirmMajority(); err != nil {
						return err
					}
				}
				return s.replicateSystemWrites(change)
			})
		})
	})
}

// RunEvent runs an event in a new session, as the event's definer.
func (s *Server) RunEvent(d *programs.EventDefinition, say func(what any)) error {
	user, from := programs.SplitDefiner(d.Definer)
	accountHost := from
	if a := s.accounts.Load(); a != nil {
		if l := a.Definer(user, from); l != nil {
			accountHost = l.Host
		}
	}
	own, err := s.Connect(&Client{ID: s.NextID(), User: user, Host: from, IP: accounts.AddressOf(from), AccountUser: user, AccountHost: accountHost, Schema: d.Schema, runsEvent: true}, nil)
	if err != nil {
		return err
	}
	defer own.Close()
	if r := own.securityContext(); r != nil { // privileges may have been revoked since the event was created
		if r = r.ForDefiner(user, from); r == nil {
			return errno.New(errno.NoSuchUser, user, from)
		}
		if err := r.RequireSchema(accounts.Event, d.Schema); err != nil {
			return err
		}
	}
	own.evalSession.User, own.command = "event_scheduler@localhost", "Connect"
	client, _ := collation.Lookup(d.Client)
	if err := own.variables.SetNames(client.Charset, d.Connection); err != nil {
		return err
	}
	for name, v := range map[string]values.Value{"sql_mode": values.OfUint(uint64(d.Mode)), "time_zone": stringValue(d.Zone)} {
		if _, err := own.variables.Set(name, ast.ScopeSession, &v); err != nil {
			return err
		}
	}
	err = own.runAsStatement([]byte(d.Body), func() error {
		p, err := d.Compile(&programs.Settings{Schema: d.Schema, Collation: d.SchemaCollation, Session: s.programSession(d.Mode, d.Client, d.Connection)})
		if err != nil {
			return err
		}
		return p.RunEvent(own.newProgramHost(results.Discard{}))
	})
	for _, w := range own.stmt.warnings.Conditions {
		if w.Level != "Error" {
			say(w.Text)
		}
	}
	return err
}
