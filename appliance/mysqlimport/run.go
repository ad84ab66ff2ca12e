package mysqlimport

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Config describes an import.
type Config struct {
	Source, Target Endpoint
	Connections    int           // connections that read tables in parallel; at least 1
	RowsPerSecond  int           // 0: no limit
	Skip           []string      // DATABASE, DATABASE.NAME or USER@HOST
	Overwrite      bool          // replace the target's databases and accounts of the same names
	Once           bool          // end after the copy, and do not follow the source
	Pause          time.Duration // how long writes on the source are blocked at the switch-over
	NoVerify       bool          // never compare the tables before the switch-over
	TempDir        string        // "": the system's
	Note           func(text string)
}

// A Phase is what an import is doing.
type Phase int32

const (
	Checking  Phase = iota // nothing has been changed
	Copying                // Rows counts the rows read from the source
	Comparing              // Rows counts the rows read from the target
	Following              // LagSeconds is current
	Switching
	Pausing // the switch-over is made, and the source is still locked
)

// The values of Progress.LagSeconds while the lag is unknown.
const (
	LagStopped    = -1 // the slave is stopped or disconnected
	LagConnecting = -2 // the slave is connecting, and has had no error
)

// Progress reports how far an import is. Any goroutine may read it.
type Progress struct {
	phase        atomic.Int32
	Rows         atomic.Int64
	RowsExpected atomic.Int64 // an estimate
	Bytes        atomic.Int64
	LagSeconds   atomic.Int64 // or LagStopped, or LagConnecting
	Applied      atomic.Pointer[Position]
}

// Phase returns the current phase.
func (p *Progress) Phase() Phase { return Phase(p.phase.Load()) }

func (p *Progress) begin(phase Phase, rowsExpected int64) {
	p.Rows.Store(0)
	p.RowsExpected.Store(rowsExpected)
	p.phase.Store(int32(phase))
}

// A Result is what an import has done.
type Result struct {
	Databases, Tables, Programs, Accounts int // 0 if the copy was made by an earlier run
	Rows                                  int64
	Position                              Position // the position up to which the target has the source's changes
	TargetPosition                        Position // of the target's own binary log at the switch-over, if the source can follow it
	TargetGTIDs                           string   // the transactions that only the target had then, if both servers have GTIDs
	SourceIs8                             bool
	Switched                              bool     // the target has stopped following the source
	Unconfirmed                           bool     // the source did not answer at the switch-over
	DisabledEvents                        []string // events that do not run, because they were SLAVESIDE_DISABLED on the source
}

type importer struct {
	config         *Config
	progress       *Progress
	selected       *selection
	source, target *server
	lockHolder     *server // a separate connection to the target, because in a cluster a session with a named lock cannot reach all databases
	run            string  // identifies this import in the state
	stateOwner     string  // the run named in the target's state, as last read or written
	result         Result
}

// Run performs an import. Canceling ctx during the copy undoes the copy. Canceling it afterwards starts the
// switch-over.
func Run(ctx context.Context, c Config, p *Progress) (Result, error) {
	im := &importer{config: &c, progress: p, selected: newSelection(&c), run: rand.Text()}
	defer im.close()
	s, err := im.prepare(ctx)
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	if err == nil && !c.Once {
		err = im.follow(ctx, s)
	}
	return im.result, err
}

// connect opens the control connections. The connection to the target outlives ctx, for the cleanup or the switch-over.
func (im *importer) connect(ctx context.Context) (err error) {
	if im.source, err = connect(ctx, "source", &im.config.Source); err != nil {
		return err
	}
	if im.target, err = connect(context.WithoutCancel(ctx), "target", &im.config.Target); err != nil {
		return err
	}
	im.source.forTarget8 = im.target.is8
	return cmp.Or(checkDistinct(im.source, im.target), im.source.checkVersion())
}

func (im *importer) close() {
	for _, s := range []*server{im.source, im.target, im.lockHolder} {
		if s != nil {
			s.close()
		}
	}
}

// prepare returns when the target has a complete copy, made now or by an earlier run.
func (im *importer) prepare(ctx context.Context) (*state, error) {
	if err := im.connect(ctx); err != nil {
		return nil, err
	}
	if err := im.checkServers(); err != nil {
		return nil, err
	}
	if im.target.is8 { // the state and the probes are tables without a key
		if err := im.target.exec("SET sql_require_primary_key = 0"); err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(im.checkMasters(im.source, im.config.Note), im.checkSourceLog(ctx)); err != nil {
		return nil, err
	}
	if err := im.lockTarget(ctx, firstLockWaitSeconds); err != nil {
		return nil, err
	}
	earlier, err := readState(im.target.conn)
	if err != nil {
		return nil, err
	}
	im.stateOwner = earlier.owner()
	slave, err := im.target.slaveStatus()
	if err != nil {
		return nil, err
	}
	if earlier != nil && earlier.phase == phaseFollowing && slave == nil {
		earlier = nil // the operator ended replication by hand, and the data is in use
	}
	switch {
	case slave != nil && (earlier == nil || earlier.phase == phaseCopying):
		return nil, fmt.Errorf("the target is a slave of %s; run STOP SLAVE and RESET SLAVE on the target first", slave.master())
	case earlier == nil || im.config.Overwrite:
	case earlier.source != im.sourceName():
		return nil, fmt.Errorf("the target has an unfinished import from %s; finish that import, or pass --overwrite", earlier.source)
	case earlier.phase != phaseCopying && im.config.Once:
		return nil, errors.New("the target has a complete copy and follows the source; run without --once to switch over, or with --overwrite to copy again")
	case earlier.phase != phaseCopying:
		return earlier, im.resume(earlier)
	}
	return im.copyAll(ctx, earlier, slave != nil)
}

// resume adopts the copy of an earlier run, unless that run has left out something that this one is to import.
func (im *importer) resume(s *state) error {
	for _, name := range s.skipped {
		if !slices.Contains(im.config.Skip, name) {
			return fmt.Errorf("the copy on the target lacks %s; pass --skip %s to continue with that copy, or --overwrite to copy again", name, strings.Join(s.skipped, ","))
		}
	}
	if refusal := im.checkChain(); refusal != nil { // the target may have missed changes, even after the cause is removed
		doubt, err := im.findDoubt(s, im.source)
		s.doubt = cmp.Or(s.doubt, doubt)
		return errors.Join(refusal, err, im.writeState(s))
	}
	s.skipped = im.config.Skip
	im.config.Note("the target has the copy that an earlier run made; continuing with that copy")
	return im.noteDoubt(s)
}

func (im *importer) sourceName() string {
	return strings.TrimSuffix(im.config.Source.Address+"/"+im.config.Source.Database, "/")
}

// readPrivileges are the privileges that the source's account needs to see everything and to take a snapshot.
var readPrivileges = []string{"SELECT", "RELOAD", "LOCK TABLES", "SHOW VIEW", "TRIGGER", "EVENT", "REPLICATION CLIENT"}

// writePrivileges are those that the account of a target with the personality 8.4 needs. There, SHOW GRANTS does not say ALL.
var writePrivileges = []string{"SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "REFERENCES", "RELOAD", "SUPER", "EXECUTE",
	"CREATE VIEW", "CREATE ROUTINE", "EVENT", "TRIGGER"}

func (im *importer) checkServers() error {
	needed, onTarget := readPrivileges, []string{"ALL PRIVILEGES"}
	if im.target.is8 {
		onTarget = writePrivileges
	}
	if !im.config.Once {
		needed = append(slices.Clone(needed), "REPLICATION SLAVE")
	}
	if im.target.isNewer() && !im.target.isPanda {
		return fmt.Errorf("the target is not panda: it has version %s", im.target.variables["version"])
	}
	if err := errors.Join(im.source.checkPrivileges(needed...), im.target.checkPrivileges(onTarget...)); err != nil {
		return err
	}
	const folding = "lower_case_table_names"
	if folds := im.source.variables[folding] != "0"; folds != (im.target.variables[folding] != "0") {
		return fmt.Errorf("%s is %s on the source and %s on the target; restart the target with the source's setting",
			folding, im.source.variables[folding], im.target.variables[folding])
	}
	return nil
}

func (sc *schema) databaseNames() (names []string) {
	for _, d := range sc.databases {
		names = append(names, d.name)
	}
	return names
}

// copyAll checks the source, takes a snapshot and copies it. `earlier` is the state of an unfinished import, or nil.
func (im *importer) copyAll(ctx context.Context, earlier *state, isSlave bool) (*state, error) {
	if !im.config.Once {
		if err := im.checkReplication(); err != nil {
			return nil, fmt.Errorf("%w; --once copies without following", err)
		}
		if err := im.checkGTIDs(); err != nil {
			return nil, err
		}
		im.noteGTIDModes()
	}
	checked, err := im.checkContent(ctx, earlier)
	if err != nil {
		return nil, err
	}
	if err := im.noteDatabaseOptions(checked.databases); err != nil {
		return nil, err
	}
	im.noteNoWayBack()
	im.noteSettings()
	im.noteFulltext(checked.tables)
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	shares := divide(checked.tables, im.config.Connections)
	defer closeShares(shares)
	job, err := im.beginCopy(ctx, checked, shares)
	if err != nil {
		return nil, err
	}
	disabledEvents, err := im.disabledEvents(im.source) // the control connection may not survive an idle time as long as the copy
	if err != nil {
		return nil, err
	}
	writers, err := im.target.dialWriters(ctx, max(len(shares), 1))
	if err != nil {
		return nil, err
	}
	defer closeAll(writers)
	s, err := im.clearTarget(job, earlier, isSlave)
	if err != nil {
		return nil, err
	}
	stopWatching := im.watchLock(abort)
	err = job.run(ctx, writers, abort)
	if lost := stopWatching(); lost != nil { // the copy may belong to another import by now, so it is not removed
		return nil, lost
	}
	if err != nil {
		abort()
		im.undo(s)
		return nil, err
	}
	im.result = Result{Databases: len(job.schema.databases), Tables: len(job.schema.tables), Programs: len(job.schema.programs),
		Accounts: len(job.accounts), Rows: im.progress.Rows.Load(), Position: s.position}
	im.noteOpenAccounts(job.accounts)
	if im.config.Once {
		im.result.DisabledEvents = disabledEvents
		return s, cmp.Or(removeState(im.target.conn), im.guardWayBack())
	}
	s.phase = phaseCopied
	return s, im.writeState(s)
}

// noteNoWayBack warns if the source cannot read the target's binary log, and reports whether that is so.
func (im *importer) noteNoWayBack() bool {
	if !im.target.is8 || im.source.is8 {
		return false
	}
	im.config.Note("WARNING: switching back by replication is not possible: the target has the version 8.4, and the source (" +
		im.source.variables["version"] + ") cannot be its slave. That needs a target that was created with the version 5.5")
	return true
}

// noteOpenAccounts warns about the copied accounts that need no password.
func (im *importer) noteOpenAccounts(copied []*account) {
	var names []string
	for _, a := range copied {
		if a.isOpen() {
			names = append(names, a.quoted())
		}
	}
	if names != nil {
		im.config.Note("WARNING: accounts WITHOUT A PASSWORD were copied, and anybody on their hosts can now log in to the target. " +
			"Give them passwords there, or remove them:\n  DROP USER " + strings.Join(names, ", ") + ";")
	}
}

func (im *importer) noteSettings() {
	list := differingVariables(im.source, im.target, behaviourVariables)
	if im.target.is8 {
		list = append(list, differingVariables(im.source, im.target, behaviourVariablesOf8)...)
	}
	if len(list) > 0 {
		im.config.Note("these settings of the source differ on the target, and are not copied: " + strings.Join(list, " "))
	}
}

// checkContent reads the source's schema. It fails if the import would overwrite data on the target, or if panda cannot
// store some object.
func (im *importer) checkContent(ctx context.Context, earlier *state) (*schema, error) {
	sc, err := im.source.readSchema(im.selected)
	if err != nil {
		return nil, err
	}
	accounts, err := im.source.readAccounts(im.selected)
	if err != nil {
		return nil, err
	}
	if err := im.selected.checkUsed(); err != nil {
		return nil, err
	}
	if err := im.checkOccupied(sc, earlier); err != nil {
		return nil, err
	}
	if err := cmp.Or(im.noteSystemObjects(), im.noteDefiners(sc.programs, accounts)); err != nil {
		return nil, err
	}
	if accounts, _, _, err = im.chooseAccounts(accounts); err != nil {
		return nil, err
	}
	if !im.config.Once {
		if err := im.checkLogged(sc.tables); err != nil {
			return nil, err
		}
	}
	for _, t := range sc.tables {
		if err := im.source.checkYears(im.source.conn, t); err != nil {
			return nil, fmt.Errorf("%s: %w", t, err)
		}
		t.indexesStopwords = t.isTransactional() && im.source.variables["innodb_ft_enable_stopword"] == "OFF"
		if err := cmp.Or(im.readDefaults(sc, t), im.checkMembers(ctx, sc, t)); err != nil {
			return nil, err
		}
	}
	if err := im.rehearse(ctx, sc, accounts); err != nil {
		return nil, err
	}
	if err := im.checkTargetYears(sc.tables); err != nil {
		return nil, err
	}
	return sc, im.checkEngines(sc.tables)
}

// checkOccupied refuses to replace databases that have content, unless they are left over from an unfinished copy.
func (im *importer) checkOccupied(sc *schema, earlier *state) error {
	var occupied []string
	for _, d := range sc.databases {
		if earlier != nil && slices.Contains(earlier.databases, d.name) {
			continue
		}
		objects, err := im.target.listObjects(d.name, &selection{})
		if err != nil && !hasCode(err, codeUnknownDatabase) {
			return err
		}
		if len(objects) > 0 {
			occupied = append(occupied, d.name)
		}
	}
	if len(occupied) > 0 && !im.config.Overwrite {
		return fmt.Errorf("the target already has data in the databases %s; --overwrite drops them first, and --skip leaves them out", strings.Join(occupied, ", "))
	}
	return nil
}

// chooseAccounts returns the accounts to write, the names of the new ones among them, and the accounts that the target
// keeps unchanged.
func (im *importer) chooseAccounts(all []*account) (written []*account, added []accountName, kept []string, err error) {
	existing, err := im.target.readAccounts(&selection{})
	if err != nil {
		return nil, nil, nil, err
	}
	own, err := im.target.value("CURRENT_USER()")
	if err != nil {
		return nil, nil, nil, err
	}
	onTarget := map[accountName]*account{}
	for _, a := range existing {
		onTarget[a.accountName] = a
	}
	for _, a := range all {
		switch {
		case onTarget[a.accountName] == nil:
			written, added = append(written, a), append(added, a.accountName)
		case im.config.Overwrite && a.String() != own:
			written = append(written, a)
		case a.hasPassword() && !onTarget[a.accountName].hasPassword():
			kept = append(kept, a.String()+" (which has NO password there)")
		default:
			kept = append(kept, a.String())
		}
	}
	return written, added, kept, nil
}

// beginCopy takes the snapshot, and makes sure that its schema is the one that was checked.
func (im *importer) beginCopy(ctx context.Context, checked *schema, shares []*share) (*copyJob, error) {
	if err := im.source.dialShares(ctx, shares); err != nil {
		return nil, err
	}
	job := &copyJob{importer: im, shares: shares}
	var err error
	job.position, err = im.takeCompleteSnapshot(shares, func() (err error) {
		if job.gtids, err = im.source.executedGTIDs(); err == nil {
			job.accounts, err = im.source.readAccounts(im.selected)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if job.schema, err = im.source.readSchema(im.selected); err != nil {
		return nil, err
	}
	if name := checked.firstChange(job.schema); name != "" {
		return nil, fmt.Errorf("%s changed on the source while the import began; run it again", name)
	}
	for i, t := range job.schema.tables {
		t.exactDefaults, t.indexesStopwords = checked.tables[i].exactDefaults, checked.tables[i].indexesStopwords
	}
	return job, nil
}

// clearTarget makes the first changes to the target. It records what the job will create, and drops any conflicting
// objects.
func (im *importer) clearTarget(job *copyJob, earlier *state, isSlave bool) (*state, error) {
	target := im.target.conn
	if err := im.confirmLock(); err != nil {
		return nil, err
	}
	if isSlave {
		if err := target.exec("STOP SLAVE; " + im.target.forgetMaster()); err != nil {
			return nil, err
		}
	}
	if earlier != nil {
		if err := im.removeEarlier(*earlier); err != nil {
			return nil, err
		}
	}
	written, added, kept, err := im.chooseAccounts(job.accounts)
	if err != nil {
		return nil, err
	}
	job.accounts = written
	if len(kept) > 0 {
		im.config.Note("the target keeps its own passwords and privileges for " + strings.Join(kept, ", "))
	}
	for _, a := range written {
		if a.locked {
			im.config.Note("account " + a.String() + " is locked or has no usable password; SET PASSWORD on the target enables the account")
		}
	}
	s := &state{source: im.sourceName(), phase: phaseCopying, position: job.position, databases: job.schema.databaseNames(), accounts: added,
		gtids: job.gtids, sourceID: im.source.variables["server_id"], skipped: im.config.Skip, doubt: im.source.inexactLogging()}
	if !im.config.Once {
		if err := im.noteDoubt(s); err != nil {
			return nil, err
		}
	}
	if err := im.writeState(s); err != nil {
		return nil, err
	}
	// A source that replays the target's log by mistake must stop at CREATE DATABASE, and meet no DROP before it.
	existing := slices.DeleteFunc(slices.Clone(s.databases), func(name string) bool {
		return hasCode(target.exec("SHOW CREATE DATABASE "+quoteName(name)), codeUnknownDatabase)
	})
	return s, cmp.Or(dropDatabases(target, existing), im.forgetPending())
}

// removeEarlier removes what an unfinished import has left. Clients may already use a complete copy, so it stays except
// for the part that this import repeats.
func (im *importer) removeEarlier(s state) error {
	if s.phase != phaseCopying {
		var kept []string
		keeps := func(name string) bool {
			if s.source == im.sourceName() && !slices.Contains(im.config.Skip, name) {
				return false
			}
			kept = append(kept, name)
			return true
		}
		s.databases = slices.DeleteFunc(slices.Clone(s.databases), keeps)
		s.accounts = slices.DeleteFunc(slices.Clone(s.accounts), func(a accountName) bool { return keeps(a.String()) })
		if len(kept) > 0 {
			im.config.Note("the import from " + s.source + " is given up; the target keeps these of its databases and accounts, unless this import replaces them: " + strings.Join(kept, ", "))
		}
	}
	if len(s.databases) > 0 {
		im.config.Note("removing the data that an unfinished import left on the target: " + strings.Join(s.databases, ", "))
	}
	return s.undo(im.target.conn)
}

// undo removes an incomplete copy, and tells the operator in which state the target is.
func (im *importer) undo(s *state) {
	if err := s.undo(im.target.conn); err != nil {
		im.config.Note("the target has an incomplete copy, which is listed in " + stateDatabase + ".state and will be removed by the next import: " + err.Error())
		return
	}
	im.config.Note("the incomplete copy was removed from the target")
}
