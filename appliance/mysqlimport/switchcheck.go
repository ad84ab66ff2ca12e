package mysqlimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// lockedComparisonMax bounds a comparison that blocks the source's writers, unless the pause is longer.
const lockedComparisonMax = time.Minute

// inexactLogging returns the setting that lets a slave of this server get different rows without an error, or "".
// A logged statement may depend on the order of rows. MariaDB's minimal row image omits the columns that REPLACE resets.
func (s *server) inexactLogging() string {
	switch format := s.variables["binlog_format"]; {
	case format != "ROW":
		return "the source's binlog_format=" + format
	case s.isMariaDB() && s.variables["binlog_row_image"] != "FULL" && s.variables["binlog_row_image"] != "":
		return "the source's binlog_row_image=" + s.variables["binlog_row_image"]
	}
	return ""
}

// ignoredErrors returns the setting that lets this server, as a slave, pass over a change that it cannot apply, or "".
func (s *server) ignoredErrors() string {
	for _, term := range []string{"replica", "slave"} {
		if codes := s.variables[term+"_skip_errors"]; codes != "" && codes != "OFF" {
			return "the target's " + term + "_skip_errors=" + codes
		}
		if s.variables[term+"_exec_mode"] == "IDEMPOTENT" {
			return "the target's " + term + "_exec_mode=IDEMPOTENT"
		}
	}
	return ""
}

// findDoubt returns the first reason, recorded or current, for which the target may have different rows, or "".
func (im *importer) findDoubt(s *state, source *server) (string, error) {
	if doubt := cmp.Or(s.doubt, source.inexactLogging(), im.target.ignoredErrors()); doubt != "" {
		return doubt, nil
	}
	switch id := source.variables["server_id"]; {
	case s.sourceID == "": // releases up to 1.0.0-rc1 stored neither
		return "a copy whose source and --skip options were not recorded", nil
	case id != s.sourceID && (s.gtids == "" || !im.target.hasGTIDs()): // a position means nothing in another server's log
		return "a source whose server_id has changed from " + s.sourceID + " to " + id, nil
	}
	if doubt, err := im.brokenChain(source); doubt != "" || err != nil {
		return doubt, err
	}
	master, err := source.record(source.inOwnTerms("SHOW MASTER STATUS"))
	if master["binlog_do_db"]+master["binlog_ignore_db"] != "" { // they filter DDL by the session's default database
		return "the source's binlog-do-db or binlog-ignore-db", nil
	}
	return "", err
}

// noteDoubt records a doubt in the state, because the servers may have other settings at the switch-over.
func (im *importer) noteDoubt(s *state) (err error) {
	if s.doubt, err = im.findDoubt(s, im.source); s.doubt == "" {
		return err
	}
	consequence := "the switch-over will therefore compare all tables first, while the writers are stopped"
	if im.config.NoVerify {
		consequence = "because of --no-verify, the switch-over will not check that"
	}
	im.config.Note("with " + s.doubt + ", replication can give the target different rows; " + consequence)
	return nil
}

// compareBeforeSwitch fails if replication has given the target different rows. The target must have caught up, and
// the source must be idle.
func (im *importer) compareBeforeSwitch(ctx context.Context, s *state, source *server) error {
	setting, err := im.findDoubt(s, source)
	if setting == "" || im.config.NoVerify {
		return err
	}
	if err := im.confirmLock(); err != nil {
		return err
	}
	s.doubt = setting // the next run must compare too
	if err := im.writeState(s); err != nil {
		return err
	}
	limit := max(im.config.Pause, lockedComparisonMax)
	if im.config.Pause > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	v := &verifier{importer: im}
	err = v.compareIdle(ctx, source)
	im.progress.begin(Switching, 0)
	switch differences := slices.Sorted(slices.Values(v.comparison.Differences)); {
	case len(differences) > 0:
		return fmt.Errorf("%s: replication has run with %s, and these tables differ:\n  %s\n"+
			"Copy again with --overwrite, using full row logging, and no filters or ignored errors for these tables. Or accept the differences with --no-verify",
			noSwitchOver, setting, strings.Join(differences, "\n  "))
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("%s: comparing the tables blocked the writers for %s and did not finish; "+
			"stop the writers yourself, or pass a longer --pause or --no-verify", noSwitchOver, limit)
	case err != nil:
		return fmt.Errorf("%s: comparing the tables failed: %w", noSwitchOver, err)
	}
	im.config.Note(fmt.Sprintf("compared %d tables with %d rows: no differences", v.comparison.Tables, v.comparison.Rows))
	return nil
}

// compareIdle compares the selected tables. It ignores the rate limit, because the application is waiting.
func (v *verifier) compareIdle(ctx context.Context, source *server) error {
	sc, err := source.readSchema(v.selected)
	if err != nil {
		return err
	}
	for _, r := range sc.refusals {
		if strings.HasPrefix(r.Object, "table ") {
			return fmt.Errorf("%s: %s", r.Object, r.Reason)
		}
	}
	status, err := v.target.slaveStatus()
	if err != nil {
		return err
	}
	filter := status.filter(v.target)
	sc.tables = slices.DeleteFunc(sc.tables, func(t *table) bool {
		if filter.PassesRows(t.database, t.name) {
			return false
		}
		_, err := v.target.readColumns(t.objectName)
		if !hasCode(err, codeNoSuchTable) && !hasCode(err, codeUnknownDatabase) {
			return false
		}
		v.config.Note(t.String() + " is not on the target, because the target's replicate-* options exclude it")
		return true
	})
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	shares := divide(sc.tables, v.config.Connections)
	defer closeShares(shares)
	if err := source.dialShares(ctx, shares); err != nil {
		return err
	}
	v.progress.begin(Comparing, estimateRows(sc.tables))
	pace := newPacer(ctx, 0)
	return inParallel(len(shares), abort, func(i int) error { return v.compareShare(ctx, shares[i], pace) })
}
