package mysqlimport

import (
	"errors"
	"fmt"
	"strings"
)

// The source may itself be a slave. The application then writes to the source's master, which the import never sees.

const resetAdvice = "If the source has been promoted, run RESET SLAVE ALL or RESET REPLICA ALL there"

// channels returns the server's status as a slave, for each of its masters. If the account may not see that, as in MariaDB
// without SLAVE MONITOR, the server counts as not being a slave, and isKnown is false.
func (s *server) channels() (list []slaveStatus, isKnown bool, err error) {
	query := s.inOwnTerms("SHOW SLAVE STATUS")
	if s.isMariaDB() && !s.isPanda && !strings.HasPrefix(s.variables["version"], "5.") {
		query = "SHOW ALL SLAVES STATUS"
	}
	rows, err := s.records(query)
	if hasCode(err, codeNeedsSuper) {
		return nil, false, nil
	}
	for _, r := range rows {
		if status := toSlaveStatus(r); status != nil {
			list = append(list, status)
		}
	}
	return list, true, err
}

// checkChain refuses a source that would not pass its masters' changes on to the target.
func (im *importer) checkChain() error {
	channels, isKnown, err := im.source.channels()
	if !isKnown {
		im.config.Note("the source's account may not run SHOW SLAVE STATUS, so the import assumes that the source is not a slave")
	}
	for _, c := range channels {
		switch id := c["master_server_id"]; {
		case im.source.variables["log_slave_updates"] != "ON":
			return errors.New("the source is a slave without log-slave-updates, so its binary log lacks its master's changes")
		case id != "0" && id == im.target.variables["server_id"]:
			return errors.New("the target has the server_id of the source's master, and would ignore that server's changes; give the target another server-id")
		}
	}
	return err
}

// checkPause refuses Config.Pause if the source is a slave.
func (im *importer) checkPause(source *server) error {
	if im.config.Pause == 0 {
		return nil
	}
	channels, _, err := source.channels()
	if len(channels) == 0 {
		return err
	}
	return fmt.Errorf("the source is a slave of %s, so --pause cannot stop the writes; import from its master, or leave --pause out and stop the writers yourself. %s",
		channels[0].master(), resetAdvice)
}

// checkCurrent fails if the source is a slave that may lack changes of a master.
func (s *server) checkCurrent() error {
	channels, _, err := s.channels()
	for _, c := range channels {
		switch {
		case c["slave_io_running"] != "Yes" || c["slave_sql_running"] != "Yes":
			return fmt.Errorf("%s: the source is a slave of %s, and is stopped or disconnected; let it catch up, and run the import again. %s",
				noSwitchOver, c.master(), resetAdvice)
		case c.applied() != c.received():
			return fmt.Errorf("%s: the source is a slave of %s, and has applied its changes only up to %s of %s; let it catch up, and run the import again",
				noSwitchOver, c.master(), c.applied(), c.received())
		}
	}
	return err
}

// listDisabledEvents records the selected events that the source has disabled as a slave does. That status does not show
// whether they are enabled on the master.
func (im *importer) listDisabledEvents(source *server) error {
	events, err := source.records("SELECT EVENT_SCHEMA AS db, EVENT_NAME AS name FROM information_schema.EVENTS WHERE STATUS LIKE '%SIDE_DISABLED' ORDER BY 1, 2")
	for _, r := range events {
		if path := r["db"] + "." + r["name"]; !source.isSystemDatabase(r["db"]) && im.selected.includes(r["db"]) && !im.selected.skips(path) {
			im.result.DisabledEvents = append(im.result.DisabledEvents, path)
		}
	}
	return err
}
