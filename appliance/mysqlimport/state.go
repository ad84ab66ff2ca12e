package mysqlimport

import (
	"errors"
	"strconv"
	"strings"
)

// stateDatabase exists on the target from an import's first change until its end.
const stateDatabase = "panda_import"

// The phases of an import.
const (
	phaseCopying   = "copying"   // the listed databases and accounts are incomplete
	phaseCopied    = "copied"    // the copy is complete as of the recorded position
	phaseFollowing = "following" // the target is the source's slave
)

// A state is the target's record of an unfinished import, so that the next run can continue or start over.
type state struct {
	run       string // the import that wrote this state
	source    string
	sourceID  string // its server_id at the copy
	phase     string
	position  Position
	gtids     string // the source's gtid_executed at that position
	databases []string
	accounts  []accountName
	skipped   []string // Config.Skip

	doubt string // a setting, current or earlier, that may have given the target different rows
}

// readState returns nil if the target has no unfinished import.
func readState(c *conn) (*state, error) {
	rows, err := c.records("SELECT name, value FROM " + stateDatabase + ".state")
	if hasCode(err, codeNoSuchTable) || hasCode(err, codeUnknownDatabase) || err == nil && len(rows) == 0 {
		return nil, nil
	}
	s := &state{}
	for _, r := range rows {
		switch value := r["value"]; r["name"] {
		case "run":
			s.run = value
		case "source":
			s.source = value
		case "source id":
			s.sourceID = value
		case "skipped":
			s.skipped = append(s.skipped, value)
		case "phase":
			s.phase = value
		case "binlog file":
			s.position.File = value
		case "binlog offset":
			s.position.Offset = parsePosition("", value).Offset
		case "gtids":
			s.gtids = value
		case "doubt":
			s.doubt = value
		case "database":
			s.databases = append(s.databases, value)
		case "account":
			s.accounts = append(s.accounts, parseAccountName(value))
		}
	}
	return s, err
}

// owner returns the run that has written the state. It accepts nil.
func (s *state) owner() string {
	if s == nil {
		return ""
	}
	return s.run
}

// write replaces the stored state in one transaction.
func (s *state) write(c *conn) error {
	var rows []string
	add := func(name, value string) { rows = append(rows, "("+quoteString(name)+", "+quoteString(value)+")") }
	add("run", s.run)
	add("source", s.source)
	add("source id", s.sourceID)
	add("phase", s.phase)
	add("binlog file", s.position.File)
	add("binlog offset", strconv.FormatUint(s.position.Offset, 10))
	add("gtids", s.gtids)
	add("doubt", s.doubt)
	for _, name := range s.databases {
		add("database", name)
	}
	for _, name := range s.accounts {
		add("account", name.String())
	}
	for _, name := range s.skipped {
		add("skipped", name)
	}
	const table = stateDatabase + ".state"
	return c.exec("CREATE DATABASE IF NOT EXISTS " + stateDatabase + "; CREATE TABLE IF NOT EXISTS " + table +
		" (name VARCHAR(16) NOT NULL, value MEDIUMTEXT NOT NULL) ENGINE=InnoDB CHARSET=utf8 COMMENT='an unfinished panda import'; " +
		"BEGIN; DELETE FROM " + table + "; INSERT INTO " + table + " VALUES " + strings.Join(rows, ", ") + "; COMMIT")
}

func removeState(c *conn) error { return dropDatabases(c, []string{stateDatabase}) }

// undo removes what an unfinished copy has created.
func (s *state) undo(c *conn) error {
	if err := errors.Join(dropDatabases(c, s.databases), dropAccounts(c, s.accounts)); err != nil {
		return err
	}
	return removeState(c)
}

func dropDatabases(c *conn, names []string) error {
	for _, name := range names {
		if err := c.exec("SET foreign_key_checks = 0; DROP DATABASE IF EXISTS " + quoteName(name)); err != nil {
			return err
		}
	}
	return nil
}
