package sql

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A remedy says how recovery handles DDL that crashed before it reached the binary log. The remedies and the object
// kinds are stored in intent files.
const (
	remedyLog    = "log"    // the statement is atomic: log it if its objects have changed
	remedyFinish = "finish" // it drops objects one by one: if it has begun, drop the rest and log it
	remedyRepeat = "repeat" // it empties a table, which leaves no trace: run it again, and log it
	remedyDrop   = "drop"   // it fills a new table whose rows were not committed: drop the table
	remedyNone   = "none"   // it renames several tables: stop the slaves unless its journal has the outcome
)

const (
	objectTable    = "TABLE"
	objectSchema   = "SCHEMA"
	objectEvent    = "EVENT"
	objectAccounts = "ACCOUNTS"
	// These are object kinds. The remaining kinds come from programs.KindOf.
)

// digest returns a hash of an object's definition, or "" if it does not exist.
func (s *Server) digest(o *binlog.ObjectState) string {
	h := sha256.New()
	exists := true
	switch o.Kind {
	case objectTable:
		exists = s.describeTable(h, o.Schema, o.Name)
	case objectSchema:
		exists, _ = s.hasSchema(o.Schema)
		id, _ := s.schemaCollation(o.Schema, 0)
		names, _ := s.tables.Names(o.Schema)
		fmt.Fprint(h, id, names)
	case objectAccounts:
		s.describeAccounts(h)
	case objectEvent:
		d := s.events.Get(o.Schema, o.Name)
		if exists = d != nil; exists {
			io.WriteString(h, d.ShowCreate())
		}
	default:
		r := s.routines.Get(o.Schema, o.Name, o.Kind == programs.KindOf(true))
		if exists = r != nil; exists {
			io.WriteString(h, r.ShowCreate())
		}
	}
	if !exists {
		return ""
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

func (s *Server) describeTable(w io.Writer, schema, name string) (exists bool) {
	source, err := s.tables.Open(schema, name)
	switch {
	case err != nil:
		return !errno.IsNoSuchTable(err)
	case source.View != nil:
		w.Write(frm.AppendCreateView(nil, source.View.Definition, schema, name))
		return true
	}
	var keys disk.Details
	if d, ok := source.Rows.(disk.Describer); ok && isInnoDB(source.Table) {
		if details, err := d.Details(); err == nil {
			keys.ForeignKeys = s.inLastingOrder(details.ForeignKeys)
		}
	}
	w.Write(frm.AppendCreate(nil, source.Table, &keys))
	triggers, _ := s.tables.Dir.Triggers(datadir.Name{Schema: schema, Table: name, Path: source.Table.Path})
	for _, t := range triggers {
		io.WriteString(w, t.Create)
	}
	return true
}

// inLastingOrder sorts foreign keys as InnoDB's dictionary does. The engine lists them in the order of their creation, but
// only until a restart. Release 1.0.0-rc1 does not sort, so a cluster begins to once all its nodes are upgraded.
func (s *Server) inLastingOrder(keys []disk.ForeignKey) []disk.ForeignKey {
	if r := s.replica; r != nil && r.log != nil && !r.log.HasResults() && !s.Personality().IsRecorded() {
		return keys
	}
	compare := collation.Comparer(collation.DefaultOf("latin1"))
	return slices.SortedFunc(slices.Values(keys), func(a, b disk.ForeignKey) int { return compare([]byte(a.Name), []byte(b.Name)) })
}

func (s *Server) describeAccounts(w io.Writer) {
	s.withInternalSession(func(own *Session) error {
		for _, table := range []string{"user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "role_edges", "default_roles", "global_grants"} {
			grantTableReader{own}.Rows(table, func(_ []string, row []values.Value) error {
				for i := range row {
					w.Write(append(row[i].Text(nil), 0))
				}
				return nil
			})
		}
		return nil
	})
}

func (s *Server) countChanged(objects []binlog.ObjectState) (n int) {
	for i := range objects {
		if s.digest(&objects[i]) != objects[i].Digest || s.tableID(&objects[i]) != objects[i].TableID {
			n++
		}
	}
	return n
}

// addWitness gives an intent a witness if its remedy deletes data.
func (s *Server) addWitness(in *binlog.Intent) (err error) {
	if dir := s.journalingDir(); dir != nil && in.Witness == "" && in.Remedy != remedyLog && in.Remedy != remedyNone {
		in.Witness, err = dir.Witness()
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) { // DROP and TRUNCATE must work on a full disk
		in.Witness, err = "none", nil // it is never intact
	}
	return err
}

// resolveIntents calls resolveIntent for the statements that a crash interrupted.
func (s *Server) resolveIntents(log *binlog.Log, warn func(string)) error {
	err := log.ResolveIntents(func(in *binlog.Intent) error { return s.resolveIntent(in, warn) })
	if dir := s.journalingDir(); err == nil && dir != nil {
		err = dir.ForgetRenameOutcomes()
	}
	return err
}

// resolveIntent makes the binary log and the data directory agree about a statement that a crash interrupted.
func (s *Server) resolveIntent(in *binlog.Intent, warn func(string)) error {
	log, first := s.master.shared.Log, in.Objects[0]
	changed := s.countChanged(in.Objects)
	var isCommitted, isKnown bool
	var err error
	isIntact := true
	if dir := s.journalingDir(); dir != nil && in.Journal != "" {
		isCommitted, isKnown, err = dir.RenameOutcome(in.Journal)
	} else if dir != nil && in.Witness != "" {
		isIntact, err = dir.IsWitnessIntact(in.Witness)
	}
	switch {
	case err != nil:
		return err
	case isKnown:
		if !isCommitted {
			return nil
		}
	case !isIntact && (changed > 0 || in.Remedy == remedyRepeat):
		log.ReportLostEvents(fmt.Errorf("a crash interrupted a statement on %s.%s, and the data directory was then used without this log", first.Schema, first.Name))
		return nil
	case in.Remedy == remedyRepeat:
		if s.repeatStatement(in) != nil { // the original statement must have failed too
			return nil
		}
	case changed == 0 && (in.Remedy != remedyNone || s.replica != nil): // only a replica's table IDs show a swap of tables with equal definitions
		return nil
	case in.Remedy == remedyDrop:
		warn(fmt.Sprintf("a crash interrupted CREATE TABLE … SELECT; its table %s.%s is dropped", first.Schema, first.Name))
		return s.RunInternal("SET foreign_key_checks = 0; DROP TABLE IF EXISTS " + frm.QuoteIdentifier(first.Schema) + "." + frm.QuoteIdentifier(first.Name))
	case in.Remedy == remedyFinish:
		s.repeatStatement(in) // errors only report objects that are already dropped
	case in.Remedy == remedyNone || changed < len(in.Objects):
		log.ReportLostEvents(errors.New("a crash interrupted a statement that changes several tables, among them " + first.Schema + "." + first.Name))
		return nil
	}
	warn(fmt.Sprintf("a crash interrupted a statement on %s %s.%s after the statement took effect; the statement is added to the binary log", first.Kind, first.Schema, first.Name))
	return log.Write(&binlog.Group{Head: in.Events, GTID: in.GTID, WithEngine: true, Durable: true})
}

// repeatStatement runs the statement of an intent without logging it.
func (s *Server) repeatStatement(in *binlog.Intent) error {
	var q binlog.Query
	if err := q.Parse(in.Events); err != nil {
		return err
	}
	return s.withInternalSession(func(own *Session) error {
		client, _ := collation.Lookup(q.ClientCharset) // by name, because an internal session lacks the 0900 collations
		settings := fmt.Sprintf("SET foreign_key_checks = %t, sql_mode = %d, character_set_client = '%s'", q.Flags2&binlog.OptionNoForeignKeyChecks == 0, q.SQLMode, client.Charset)
		if err := own.Run([]byte(settings), results.Discard{}); err != nil {
			return err
		}
		if own.schema = q.Schema; in.Remedy == remedyFinish && s.Personality().DropsTablesTogether() {
			q.Text = withIfExists(q.Text, own.parserOptions())
		}
		return own.Run(q.Text, results.Discard{})
	})
}

// withIfExists adds IF EXISTS to a DROP that lacks it, so that an object which is already gone does not save the others.
func withIfExists(drop []byte, o *parser.Options) []byte {
	tokens, result := 0, drop
	parser.Tokens(slices.Clone(drop), o, func(kind lexer.Kind, from, _ int) { // the statement was parsed before
		if tokens++; tokens == 3 && kind != lexer.If {
			result = slices.Concat(drop[:from], []byte(" IF EXISTS "), drop[from:])
		}
	})
	return result
}
