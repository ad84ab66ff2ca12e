package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	pollEvery = 100 * time.Millisecond
	// idlePollsMax is how often in a row the SQL thread must be idle before it counts as having read all that it can.
	idlePollsMax = 20
	// masterPasswordMax is the longest password that CHANGE MASTER takes.
	masterPasswordMax = 32
)

var (
	errPartialTransaction = errors.New("the target has received only a part of a transaction")
	errSourceReplaced     = errors.New("another server has taken the source's address")
)

// A slaveStatus is a row of SHOW SLAVE STATUS.
type slaveStatus record

// slaveStatus returns the row of SHOW SLAVE STATUS, or nil if the server is not a slave.
func (c *conn) slaveStatus() (slaveStatus, error) {
	r, err := c.record(c.inOwnTerms("SHOW SLAVE STATUS"))
	return toSlaveStatus(r), err
}

// toSlaveStatus gives a row the old column names. It returns nil if replication has been reset.
func toSlaveStatus(r record) slaveStatus {
	for name, value := range r {
		r[oldColumnNames.Replace(name)] = value
	}
	if r["master_log_file"] == "" && r["auto_position"] != "1" && r["slave_io_running"] == "No" { // RESET SLAVE keeps the master's address in 5.5
		return nil
	}
	return slaveStatus(r)
}

func (s slaveStatus) master() string { return net.JoinHostPort(s["master_host"], s["master_port"]) }

func (s slaveStatus) applied() Position {
	return parsePosition(s["relay_master_log_file"], s["exec_master_log_pos"])
}

func (s slaveStatus) received() Position {
	return parsePosition(s["master_log_file"], s["read_master_log_pos"])
}

// lagSeconds returns a value for Progress.LagSeconds.
func (s slaveStatus) lagSeconds() int64 {
	if lag, err := strconv.ParseInt(s["seconds_behind_master"], 10, 64); err == nil {
		return lag
	}
	if s["slave_io_running"] != "No" && s["slave_sql_running"] != "No" && s["last_io_error"] == "" {
		return LagConnecting
	}
	return LagStopped
}

// failure returns the error that has stopped replication, or nil.
func (s slaveStatus) failure() error {
	if s == nil {
		return errors.New("replication was reset on the target")
	}
	for _, thread := range []string{"sql", "io"} {
		if code := s["last_"+thread+"_errno"]; code != "0" && s["slave_"+thread+"_running"] == "No" {
			return fmt.Errorf("replication stopped at %s with error %s: %s", s.applied(), code, s["last_"+thread+"_error"])
		}
	}
	return nil
}

// checkReplication refuses a source that the target could not follow completely.
func (im *importer) checkReplication() error {
	v := im.source.variables
	switch {
	case v["log_bin"] != "ON":
		return errors.New("the source has no binary log; restart it with log-bin and a server-id")
	case v["server_id"] == "0":
		return errors.New("the source has no server_id, and accepts no slaves")
	case (im.source.isNewer() || im.target.is8) && v["binlog_format"] != "ROW":
		return fmt.Errorf("the source's binlog_format is %s; run SET GLOBAL binlog_format = 'ROW' there, and let its clients reconnect", v["binlog_format"])
	case v["skip_networking"] == "ON":
		return errors.New("the source has skip-networking, and a slave connects through TCP")
	case im.config.Source.isLocal() && !im.config.Target.isLocal():
		return errors.New("the target opens its own connection to the source, so --from needs an address that the target can reach")
	case len(im.config.Source.Password) > masterPasswordMax:
		return fmt.Errorf("a slave's password may have at most %d characters", masterPasswordMax)
	}
	if v["binlog_format"] != "ROW" {
		if list := differingVariables(im.source, im.target, unloggedVariables); list != nil {
			return fmt.Errorf("the source logs statements, which would store other values on the target; give the target the source's %s, "+
				"or run SET GLOBAL binlog_format = 'ROW' on the source and let its clients reconnect", strings.Join(list, " "))
		}
	}
	return im.checkChain()
}

// noteLeftOut warns that the source's binary log has changes of tables that the target lacks.
func (im *importer) noteLeftOut() {
	if im.selected.database != "" || slices.ContainsFunc(im.selected.skipped, func(name string) bool { return !strings.Contains(name, "@") }) {
		im.config.Note("a change to a table that is left out stops replication, unless the target runs with replicate-wild-do-table or replicate-wild-ignore-table")
	}
}

// follow makes the target a slave, reports its lag until ctx ends, and then switches over.
func (im *importer) follow(ctx context.Context, s *state) error {
	im.source.close() // the source may restart while the target follows it
	if err := im.startSlave(context.WithoutCancel(ctx), s); err != nil {
		return fmt.Errorf("the copy is complete, but the import cannot continue: %w", err)
	}
	im.noteLeftOut()
	im.progress.LagSeconds.Store(LagConnecting)
	im.progress.begin(Following, 0)
	if err := im.watch(ctx); err != nil {
		return err
	}
	im.progress.begin(Switching, 0)
	return im.switchOver(context.WithoutCancel(ctx), s)
}

// masterAddress returns the address at which the target's slave reaches the source. A slave cannot use a socket.
func (im *importer) masterAddress() string {
	if im.config.Source.Network == "tcp" {
		return im.config.Source.Address
	}
	return net.JoinHostPort("127.0.0.1", im.source.variables["port"])
}

// startSlave starts replication at the position of the copy, or where an earlier run left it.
func (im *importer) startSlave(ctx context.Context, s *state) error {
	if err := im.confirmLock(); err != nil {
		return err
	}
	if id := im.target.variables["server_id"]; id == "0" || id == im.source.variables["server_id"] {
		id = strconv.Itoa(1<<20 + rand.IntN(1<<30))
		if err := im.target.exec("SET GLOBAL server_id = " + id); err != nil {
			return err
		}
		im.config.Note("the target needs a server_id of its own, and uses " + id + " until it restarts")
	}
	source := &im.config.Source
	change := "STOP SLAVE; CHANGE MASTER TO MASTER_USER = " + quoteString(source.User) + ", MASTER_PASSWORD = " + quoteString(source.Password)
	if source.TLS {
		ca := source.CAFile
		if ca != "" {
			ca, _ = filepath.Abs(ca) // cannot fail: the file was read, so there is a working directory
		}
		change += ", MASTER_SSL = 1, MASTER_SSL_CA = " + quoteString(ca)
	} else if im.source.is8 { // as the import's own connections do
		change += ", GET_MASTER_PUBLIC_KEY = 1"
	}
	if s.phase == phaseCopied {
		host, port, _ := net.SplitHostPort(im.masterAddress()) // cannot fail: JoinHostPort has made the address
		position, err := im.positionOptions(s)
		if err != nil {
			return err
		}
		change += fmt.Sprintf(", MASTER_HOST = %s, MASTER_PORT = %s, MASTER_CONNECT_RETRY = 2, IGNORE_SERVER_IDS = (), %s", quoteString(host), port, position)
	}
	if err := im.target.exec(change); err != nil {
		return err
	}
	if err := im.checkFilters(ctx, s); err != nil && s.phase == phaseCopied {
		return errors.Join(err, im.target.exec(im.target.forgetMaster())) // a restart would start the slave
	} else if err != nil {
		return errors.Join(err, im.target.exec("START SLAVE"))
	}
	s.phase = phaseFollowing
	if err := im.writeState(s); err != nil {
		return err
	}
	return im.target.exec("START SLAVE")
}

// watch polls the slave until ctx ends or replication fails.
func (im *importer) watch(ctx context.Context) error {
	connectError := ""
	for {
		if err := im.confirmLock(); err != nil {
			return err
		}
		status, err := im.target.slaveStatus()
		if err != nil {
			return fmt.Errorf("%w; run the import again to continue", err)
		}
		if err := status.failure(); err != nil {
			return fmt.Errorf("%w; correct the cause and run the import again to continue", err)
		}
		if text := status["last_io_error"]; text != connectError {
			if connectError = text; text != "" {
				im.config.Note("the target cannot reach the source, and keeps trying: " + text)
			}
		}
		im.progress.LagSeconds.Store(status.lagSeconds())
		im.progress.Applied.Store(new(status.applied()))
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(5 * pollEvery):
		}
	}
}

// awaitPosition waits until the slave has applied everything before a position. After a failover with GTIDs, the applier
// may still be in the former master's log, whose positions can be beyond all that was received from the present one.
func (c *conn) awaitPosition(ctx context.Context, at Position) (applied Position, err error) {
	idlePolls, master := 0, ""
	for {
		status, err := c.slaveStatus()
		if err != nil {
			return applied, err
		}
		if id := status["master_uuid"]; status["auto_position"] == "1" && id != "" {
			if master = cmp.Or(master, id); id != master { // the position means nothing in the new master's log
				return applied, fmt.Errorf("%w; run the command again to continue", errSourceReplaced)
			}
		}
		if applied = status.applied(); applied.compare(at) >= 0 && applied.compare(status.received()) <= 0 {
			return applied, nil
		}
		if err := status.failure(); err != nil {
			return applied, err
		}
		needsSource := status.received().compare(at) < 0
		receiver := status["slave_io_running"]
		disconnected := receiver == "No" || receiver != "Yes" && status["last_io_errno"] != "0"
		if status["slave_sql_running"] == "No" || needsSource && disconnected {
			return applied, fmt.Errorf("replication is at %s and cannot reach %s: %s", applied, at, cmp.Or(status["last_io_error"], "the slave is stopped"))
		}
		if idlePolls++; !disconnected || !c.applierIsIdle(status) {
			idlePolls = 0
		} else if idlePolls == idlePollsMax {
			return applied, fmt.Errorf("replication is at %s: %w", applied, errPartialTransaction)
		}
		select {
		case <-ctx.Done():
			return applied, ctx.Err()
		case <-time.After(pollEvery):
		}
	}
}

// applierIsIdle reports whether the slave's SQL thread waits for more of the relay log.
func (c *conn) applierIsIdle(status slaveStatus) bool {
	const idle = "has read all relay log"
	if state, ok := status["slave_sql_running_state"]; ok { // 5.5 lacks this column; the process list needs the privilege PROCESS
		return strings.Contains(state, idle)
	}
	found, _ := c.value("1 FROM information_schema.PROCESSLIST WHERE STATE LIKE '%" + idle + "%'") // the next poll reports a lost connection
	return found != ""
}

// catchUp waits until the target has applied what the source has logged so far.
func (im *importer) catchUp(ctx context.Context, source *server) (at Position, err error) {
	status, err := im.target.slaveStatus() // read first, so that it cannot be ahead of an intact log
	if err != nil {
		return at, err
	}
	if at, err = source.masterPosition(); err != nil {
		return at, err
	}
	if id := status["master_uuid"]; status["auto_position"] == "1" && id != "" && id != source.variables["server_uuid"] {
		return at, fmt.Errorf("%w, and the target has not connected to it yet; run the import again to continue", errSourceReplaced)
	}
	if status.received().compare(at) > 0 {
		return at, fmt.Errorf("the source's binary log ends at %s, before the target's position %s, so it was reset or turned off, or belongs to another server; "+
			"copy again with --overwrite", at, status.received())
	}
	_, err = im.target.awaitPosition(ctx, at)
	return at, err
}
