package mysqlimport

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// While FLUSH TABLES WITH READ LOCK waits for the running statements, MySQL starts no further writes. If one of those
// statements waits for a row of a transaction that has more to write, only a timeout ends the wait. The import therefore
// gives way when it sees a wait for a row, and tries again.
const (
	rowWaitCheckInterval = 100 * time.Millisecond
	lockAttemptsMax      = 200
	codeInterrupted      = 1317
)

// lockGlobally takes the global read lock.
func (s *server) lockGlobally() error {
	err := s.exec(fmt.Sprintf("SET lock_wait_timeout = %d", lockWaitSeconds))
	// This FLUSH waits for long queries without blocking the writers of other tables. Beside a wait for a row, it could block
	// the row's owner even after a KILL.
	if err == nil && !s.hasRowWaits() {
		err = s.exec("FLUSH NO_WRITE_TO_BINLOG TABLES")
	}
	if err == nil {
		err = s.lockBetweenRowWaits()
	}
	if hasCode(err, codeLockWaitTimeout) {
		return fmt.Errorf("a statement or LOCK TABLES on the source blocked the global read lock for %d s; "+
			"see SHOW PROCESSLIST, and try again: %w", lockWaitSeconds, err)
	}
	return err
}

func (s *server) lockBetweenRowWaits() error {
	const lock = "FLUSH TABLES WITH READ LOCK"
	id, err := s.value("CONNECTION_ID()")
	if err != nil {
		return err
	}
	for attempt := 1; attempt < lockAttemptsMax && !s.isPanda; attempt++ { // panda lets open transactions finish
		ended, interrupted := make(chan struct{}), make(chan bool)
		go func() { interrupted <- s.interruptAtRowWait(id, ended) }()
		err := s.exec(lock)
		if close(ended); !<-interrupted {
			return err
		}
		s.exec("DO 0") // absorbs a KILL that came too late
		if !hasCode(err, codeInterrupted) {
			return err
		}
		if err = s.exec("UNLOCK TABLES"); err != nil { // an interrupted FLUSH can keep the lock
			return err
		}
		time.Sleep(2 * rowWaitCheckInterval)
	}
	return s.exec(lock)
}

// interruptAtRowWait kills a connection's statement if any transaction waits for a row before that statement has ended.
func (s *server) interruptAtRowWait(id string, ended <-chan struct{}) (interrupted bool) {
	ctx, cancel := context.WithTimeout(context.Background(), lockWaitSeconds*time.Second)
	defer cancel()
	var watcher *conn
	defer func() { watcher.close() }()
	for {
		select {
		case <-ended:
			return false
		case <-time.After(rowWaitCheckInterval):
		}
		if watcher == nil {
			var err error
			if watcher, err = dial(ctx, s.side, s.endpoint); err != nil {
				return false
			}
		}
		if watcher.hasRowWaits() {
			return watcher.exec("KILL QUERY "+id) == nil
		}
	}
}

// hasRowWaits reports whether a transaction is known to wait for a row.
func (c *conn) hasRowWaits() bool {
	waits, err := c.record("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")
	return err == nil && strings.Trim(waits["value"], "0") != ""
}
