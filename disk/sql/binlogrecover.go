package sql

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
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
	"github.com/pandabeardb/panda/disk/sql/tablecache"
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
	digest, _ := s.examine(o)
	return digest
}

// examine is like digest, and also returns an error if a file could not be read. The digest then differs from that of the
// readable object, even if nothing has changed.
func (s *Server) examine(o *binlog.ObjectState) (digest string, err error) {
	h := sha256.New()
	exists := true
	switch o.Kind {
	case objectTable:
		exists, err = s.describeTable(h, o.Schema, o.Name)
	case objectSchema:
		exists, err = s.describeSchema(h, o.Schema)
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
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)[:16]), err
}

// accessFailure returns err if it says nothing about a file's content, and nil if the file is missing or damaged.
func accessFailure(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return err
	}
	return datadir.ReadFailure(err)
}

func (s *Server) describeSchema(w io.Writer, schema string) (exists bool, err error) {
	exists, err = s.hasSchema(schema)
	id, noCollation := s.schemaCollation(schema, 0)
	if noCollation != nil { // a MySQL error does not wrap its cause
		_, noCollation = s.tables.Dir.SchemaCollation(datadir.Name{Schema: schema, Path: collation.FileName(schema) + "/db"})
	}
	names, noNames := s.tables.Names(schema)
	fmt.Fprint(w, id, names)
	return exists, cmp.Or(accessFailure(err), accessFailure(noCollation), accessFailure(noNames))
}

func (s *Server) describeTable(w io.Writer, schema, name string) (exists bool, err error) {
	source, err := s.tables.Open(schema, name)
	switch {
	case err != nil:
		return !errno.IsNoSuchTable(err), accessFailure(err)
	case source.View != nil:
		w.Write(frm.AppendCreateView(nil, source.View.Definition, schema, name))
		return true, nil
	}
	var keys disk.Details
	var noKeys error
	if d, ok := source.Rows.(disk.Describer); ok && isInnoDB(source.Table) {
		var details *disk.Details
		if details, noKeys = d.Details(); noKeys == nil {
			keys.ForeignKeys = s.inLastingOrder(details.ForeignKeys)
		}
	}
	w.Write(frm.AppendCreate(nil, source.Table, &keys))
	triggers, err := s.tables.Dir.Triggers(datadir.Name{Schema: schema, Table: name, Path: source.Table.Path})
	for _, t := range triggers {
		io.WriteString(w, t.Create)
	}
	return true, cmp.Or(accessFailure(noKeys), accessFailure(err))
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
			rows, _ := grantTableReader{own}.Table(table)
			io.WriteString(w, rows.Text())
		}
		return nil
	})
}

// countChanged returns the number of objects that have changed, or may have.
func (s *Server) countChanged(objects []binlog.ObjectState) int {
	changed, unknown, _ := s.compareObjects(objects)
	return changed + unknown
}

// compareObjects counts the objects that have changed, and those that look changed but cannot be read. It also returns the
// first error from reading any object.
func (s *Server) compareObjects(objects []binlog.ObjectState) (changed, unknown int, unread error) {
	for i := range objects {
		digest, err := s.examine(&objects[i])
		switch unread = cmp.Or(unread, err); {
		case digest == objects[i].Digest && s.tableID(&objects[i]) == objects[i].TableID:
		case err != nil:
			unknown++
		default:
			changed++
		}
	}
	return changed, unknown, unread
}

// findNewDamage returns the error of a table that looks changed and cannot be opened. Its earlier digest may have come from
// the table cache, so the difference does not show that a statement has changed it.
func (s *Server) findNewDamage(objects []binlog.ObjectState) error {
	for i := range objects {
		if o := &objects[i]; o.Kind == objectTable && o.Digest != "" && s.digest(o) != o.Digest {
			if _, err := s.tables.Open(o.Schema, o.Name); tablecache.IsDamage(err) {
				return err
			}
		}
	}
	return nil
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
	changed, unknown, unread := s.compareObjects(in.Objects)
	var isCommitted, isKnown bool
	var err error
	isIntact := true
	if dir := s.journalingDir(); dir != nil && in.Journal != "" {
		isCommitted, isKnown, err = dir.RenameOutcome(in.Journal)
	} else if dir != nil && in.Witness != "" {
		isIntact, err = dir.IsWitnessIntact(in.Witness)
	}
	giveUp := func(cause error) error {
		log.ReportLostEvents(fmt.Errorf("a crash interrupted a statement on %s.%s, and recovery cannot complete it: %w", first.Schema, first.Name, cause))
		return nil
	}
	switch {
	case err != nil:
		return err
	case isKnown:
		if !isCommitted {
			return nil
		}
	case !isIntact && (changed+unknown > 0 || in.Remedy == remedyRepeat):
		log.ReportLostEvents(fmt.Errorf("a crash interrupted a statement on %s.%s, and the data directory was then used without this log", first.Schema, first.Name))
		return nil
	case unread != nil && s.replica == nil: // the next start finds the intent again
		return fmt.Errorf("a crash interrupted a statement on %s.%s, and recovery cannot tell whether it took effect: %w", first.Schema, first.Name, unread)
	case unread != nil && in.Remedy != remedyDrop: // the shard has no other replica, so it must go on
		return giveUp(unread)
	case in.Remedy == remedyRepeat:
		if err := s.repeatStatement(in); isStorageFailure(err) {
			return giveUp(err)
		} else if err != nil { // the original statement was refused too
			return nil
		}
	case changed+unknown == 0 && (in.Remedy != remedyNone || s.replica != nil): // only a replica's table IDs show a swap of tables with equal definitions
		return nil
	case in.Remedy == remedyDrop:
		warn(fmt.Sprintf("a crash interrupted CREATE TABLE … SELECT; its table %s.%s is dropped", first.Schema, first.Name))
		return s.RunInternal("SET foreign_key_checks = 0; DROP TABLE IF EXISTS " + frm.QuoteIdentifier(first.Schema) + "." + frm.QuoteIdentifier(first.Name))
	case in.Remedy == remedyFinish:
		if err := s.repeatStatement(in); isStorageFailure(err) { // other errors only report objects that are already dropped
			return giveUp(err)
		}
	case in.Remedy == remedyNone || changed < len(in.Objects):
		log.ReportLostEvents(errors.New("a crash interrupted a statement that changes several tables, among them " + first.Schema + "." + first.Name))
		return nil
	}
	warn(fmt.Sprintf("a crash interrupted a statement on %s %s.%s after the statement took effect; the statement is added to the binary log", first.Kind, first.Schema, first.Name))
	return log.Write(&binlog.Group{Head: in.Events, GTID: in.GTID, WithEngine: true, Durable: true})
}

// isStorageFailure reports whether a statement has failed because of its files, and not because the server refuses it.
func isStorageFailure(err error) bool {
	return err != nil && (isTemporaryFailure(err) || errno.IsTableFileError(err) || toMySQLError(err).Code == errno.UnknownError)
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
