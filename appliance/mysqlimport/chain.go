package mysqlimport

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The source may itself be a slave. The application then writes to the source's master, which the import never sees.

const resetAdvice = "If the source has been promoted, run STOP SLAVE and RESET SLAVE ALL, or STOP REPLICA and RESET REPLICA ALL, there"

// hasBacklog reports whether a slave has received changes that it has not applied.
func (s slaveStatus) hasBacklog() bool {
	return s["master_log_file"] != "" && s.applied() != s.received()
}

func (s slaveStatus) isRunning() bool {
	return s["slave_io_running"] == "Yes" && s["slave_sql_running"] == "Yes"
}

// isRetired reports whether a slave was stopped with nothing left to apply, as when it is promoted.
func (s slaveStatus) isRetired() bool {
	return s["slave_io_running"] == "No" && s["slave_sql_running"] == "No" && s["last_sql_errno"] == "0" && !s.hasBacklog()
}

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
		switch {
		case !im.source.logsReplicated():
			return errors.New("the source is a slave without log-slave-updates, so its binary log lacks its master's changes")
		case im.target.ignores(c):
			return errors.New("the target has the server_id of the source's master, and would ignore that server's changes; give the target another server-id")
		case !c.isRunning() && !c.isRetired():
			im.config.Note("WARNING: the source is a slave of " + c.master() + ", and is stopped or disconnected; the switch-over will be refused until it has caught up. " + resetAdvice)
		}
	}
	return err
}

// logsReplicated reports whether the server logs the changes that it gets from other servers.
func (s *server) logsReplicated() bool { return s.variables["log_slave_updates"] == "ON" }

// ignores reports whether the server would take the changes of another slave's master for its own.
func (s *server) ignores(channel slaveStatus) bool {
	id := channel["master_server_id"]
	return id != "0" && id == s.variables["server_id"]
}

// isGroupMember reports whether the server is a node of Galera or of Group Replication. SHOW SLAVE STATUS shows neither.
func (s *server) isGroupMember() bool {
	v := s.variables
	return v["wsrep_provider"] != "" && v["wsrep_provider"] != "none" && v["wsrep_on"] != "OFF" || v["group_replication_group_name"] != ""
}

// brokenChain returns the reason why other servers' changes may reach the source but not the target, or "". A failover
// can make the source a slave after checkChain has accepted it.
func (im *importer) brokenChain(source *server) (string, error) {
	if source.isGroupMember() && !source.logsReplicated() {
		return "a cluster node without log-slave-updates as the source", nil
	}
	channels, _, err := source.channels()
	switch {
	case len(channels) > 0 && !source.logsReplicated():
		return "a slave without log-slave-updates as the source", nil
	case slices.ContainsFunc(channels, im.target.ignores):
		return "a source whose master has the target's server_id", nil
	}
	return "", err
}

// checkMasters warns of the source's masters whose writes the switch-over could miss. It refuses Config.Pause if the
// application evidently writes to one of them.
func (im *importer) checkMasters(source *server, warn func(string)) error {
	if im.config.Once {
		return nil
	}
	if im.config.Pause > 0 && source.isGroupMember() {
		warn("WARNING: the source is a node of a cluster, and --pause blocks only its own writers; make sure that no client writes to the other nodes")
	}
	channels, _, err := source.channels()
	for _, c := range channels {
		switch {
		case c.isRetired() && im.source.variables["read_only"] == "ON": // as of the start, since the operator may stop the writers that way
			return fmt.Errorf("the source is a stopped, read-only slave of %s, and may lack its changes; start its replication. %s", c.master(), resetAdvice)
		case c.isRetired():
			warn("WARNING: the source is a stopped slave of " + c.master() + ". The import assumes that it has been promoted; later writes to that master do not reach the target")
		case im.config.Pause == 0:
		case source.mayBeMasterOf(c["master_server_id"]):
			warn("WARNING: the source is a slave of " + c.master() + ", and --pause blocks only the source's writers; make sure that no client writes to that master")
		default:
			return fmt.Errorf("the source is a slave of %s, so --pause cannot stop the writes; import from its master, or leave --pause out and stop the writers yourself. %s",
				c.master(), resetAdvice)
		}
	}
	return err
}

// mayBeMasterOf reports whether the server lists a slave with the given server id, or refuses to list its slaves.
func (s *server) mayBeMasterOf(id string) bool {
	query := "SHOW SLAVE HOSTS"
	if s.inOwnTerms(query) != query {
		query = "SHOW REPLICAS"
	}
	ids, err := s.column(query)
	return err != nil || slices.Contains(ids, id)
}

// checkCurrent fails if the source is a slave that may lack changes of a master.
func (s *server) checkCurrent() error {
	channels, _, err := s.channels()
	for _, c := range channels {
		switch {
		case c.isRetired():
		case !c.isRunning():
			return fmt.Errorf("%s: the source is a slave of %s, and is stopped or disconnected; let it catch up, and run the import again. %s",
				noSwitchOver, c.master(), resetAdvice)
		case c.hasBacklog():
			return fmt.Errorf("%s: the source is a slave of %s, and has applied its changes only up to %s of %s; let it catch up, and run the import again",
				noSwitchOver, c.master(), c.applied(), c.received())
		}
	}
	return err
}

// awaitCurrent is like checkCurrent, but gives the source time to skip its own last changes, which return to it in a
// master-master pair.
func (s *server) awaitCurrent() error {
	for deadline := time.Now().Add(quietFor); ; time.Sleep(pollEvery) {
		if err := s.checkCurrent(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// disabledEvents returns the selected events that the source has disabled as a slave does. That status does not show
// whether they are enabled on the master.
func (im *importer) disabledEvents(source *server) (paths []string, err error) {
	events, err := source.records("SELECT EVENT_SCHEMA AS db, EVENT_NAME AS name FROM information_schema.EVENTS WHERE STATUS LIKE '%SIDE_DISABLED' ORDER BY 1, 2")
	for _, r := range events {
		if path := r["db"] + "." + r["name"]; !source.isSystemDatabase(r["db"]) && im.selected.includes(r["db"]) && !im.selected.skips(path) {
			paths = append(paths, path)
		}
	}
	return paths, err
}
