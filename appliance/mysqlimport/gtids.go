package mysqlimport

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

func (s *server) hasGTIDs() bool { return s.variables["gtid_mode"] == "ON" }

// executedGTIDs returns "" unless the server has GTIDs.
func (s *server) executedGTIDs() (string, error) {
	if !s.hasGTIDs() {
		return "", nil
	}
	return s.value("@@global.gtid_executed")
}

// positionOptions returns the options of CHANGE MASTER that continue after the copy. If both servers have GTIDs, it
// first tells the target which transactions the copy contains.
func (im *importer) positionOptions(s *state) (string, error) {
	if err := im.guardWayBack(); err != nil {
		return "", err
	}
	if s.gtids == "" || !im.target.hasGTIDs() {
		options := fmt.Sprintf("MASTER_LOG_FILE = %s, MASTER_LOG_POS = %d", quoteString(s.position.File), s.position.Offset)
		if im.target.is8 {
			options += ", MASTER_AUTO_POSITION = 0"
		}
		return options, nil
	}
	missing, err := im.target.value("GTID_SUBTRACT(" + quoteString(s.gtids) + ", @@global.gtid_executed)")
	if err == nil && missing != "" {
		err = im.target.exec("SET GLOBAL gtid_purged = " + quoteString("+"+missing))
	}
	return "MASTER_AUTO_POSITION = 1", err
}

// checkGTIDsApplied fails if the target follows by GTIDs and lacks one of the source's. Positions cannot prove that it has
// all, because they may be those of a former master.
func (im *importer) checkGTIDsApplied(source *server) error {
	status, err := im.target.slaveStatus()
	if err != nil || status["auto_position"] != "1" {
		return err
	}
	missing, err := source.value("GTID_SUBTRACT(@@global.gtid_executed, " + quoteString(status["executed_gtid_set"]) + ")")
	if err != nil || missing == "" {
		return err
	}
	return fmt.Errorf("%s: it lacks the source's transactions %s. Run the import again; if they do not arrive, copy again with --overwrite",
		noSwitchOver, strings.ReplaceAll(missing, "\n", ""))
}

// guardWayBack gives the target a purged GTID that the source lacks. The target then refuses the source as a replica
// with SOURCE_AUTO_POSITION until the source has been told to skip the copy, whose replay would damage its databases.
func (im *importer) guardWayBack() error {
	if !im.source.hasGTIDs() || !im.target.hasGTIDs() {
		return nil
	}
	return im.target.exec("SET GLOBAL gtid_purged = '+" + gtid.NewUUID().String() + ":1'")
}

// checkGTIDs fails before the copy if the target would refuse the source's GTIDs after it, as it does tagged ones.
func (im *importer) checkGTIDs() error {
	executed, err := im.source.executedGTIDs()
	if err != nil || executed == "" || !im.target.hasGTIDs() {
		return err
	}
	if _, err = im.target.value("GTID_SUBSET(" + quoteString(executed) + ", '')"); err != nil {
		return fmt.Errorf("%w; with gtid_mode=OFF the target follows by file and position", err)
	}
	return nil
}

// noteGTIDModes warns of settings that would keep the source from following the target later.
func (im *importer) noteGTIDModes() {
	if from, to := im.source.variables["gtid_mode"], im.target.variables["gtid_mode"]; im.source.is8 && from != to {
		im.config.Note("gtid_mode is " + from + " on the source and " + to + " on the target, so the target follows by file and position; " +
			"give the target the source's gtid_mode if you want to be able to switch back")
	}
}

// ownGTIDs returns those of the target's transactions that the source lacks, such as those of the copy.
func (im *importer) ownGTIDs(source *server, all string) (string, error) {
	if source == nil || !source.hasGTIDs() || !im.target.hasGTIDs() {
		return "", nil
	}
	executed, err := source.executedGTIDs()
	if err != nil {
		return "", err
	}
	own, err := im.target.value("GTID_SUBTRACT(" + quoteString(all) + ", " + quoteString(executed) + ")")
	return strings.ReplaceAll(own, "\n", ""), err
}
