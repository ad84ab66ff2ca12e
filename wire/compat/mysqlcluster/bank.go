package mysqlcluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	bankAccounts = 100
	bankBalance  = 1000
)

// A Workload is a set of clients that run until Stop, and reconnect after errors.
type Workload struct {
	stop    chan struct{}
	once    sync.Once
	running sync.WaitGroup
}

// NewWorkload returns a workload without clients. It stops when the test ends.
func NewWorkload(t testing.TB) *Workload {
	w := &Workload{stop: make(chan struct{})}
	t.Cleanup(w.Stop)
	return w
}

// Stop ends the clients after their current steps.
func (w *Workload) Stop() {
	w.once.Do(func() { close(w.stop) })
	w.running.Wait()
}

// Go starts a client that repeats a step, with a pause in between. The client reconnects after any error that the
// server did not send.
func (w *Workload) Go(n *Node, port int, rest time.Duration, step func(*mysqld.Conn) error) {
	w.running.Go(func() {
		var conn *mysqld.Conn
		for delay := time.Duration(0); ; {
			select {
			case <-w.stop:
				if conn != nil {
					conn.Close()
				}
				return
			case <-time.After(delay):
			}
			if delay = 100 * time.Millisecond; conn == nil {
				if conn, _ = n.Dial(port); conn == nil {
					continue
				}
			}
			conn.Within(Patience)
			if err := step(conn); err == nil {
				delay = rest
			} else if ErrorCode(err) == 0 {
				conn.Close()
				conn = nil
			}
		}
	})
}

// ErrorCode returns the number of an error that the server sent, and 0 for any other.
func ErrorCode(err error) int {
	if e := (*mysqld.Error)(nil); errors.As(err, &e) {
		return e.Code
	}
	return 0
}

type outcome int

const (
	acknowledged outcome = iota
	refused
	unknown // the connection broke during COMMIT
)

// A Bank moves money between accounts, and writes a row into a ledger each time.
type Bank struct {
	*Workload
	t        testing.TB
	database string

	mu       sync.Mutex
	outcomes []outcome // by the id of the transfer
	report   BankReport
	lastAck  time.Time
}

// A BankReport holds the results that a bank's clients have seen.
type BankReport struct {
	Transfers, Totals int           // acknowledged transfers, and totals that auditors have read
	Errors            map[int]int   // by code; 0 is a broken connection
	LongestPause      time.Duration // between two acknowledged transfers
}

// NewBank creates a bank's database through a node.
func NewBank(t testing.TB, n *Node, database string) *Bank {
	t.Helper()
	var rows []string
	for id := range bankAccounts {
		rows = append(rows, fmt.Sprintf("(%d, %d)", id, bankBalance))
	}
	n.Must("CREATE DATABASE %s", database)
	n.Must(`USE %s; CREATE TABLE accounts (id INT PRIMARY KEY, balance INT NOT NULL);
		CREATE TABLE ledger (id INT PRIMARY KEY, source INT NOT NULL, target INT NOT NULL, amount INT NOT NULL);
		INSERT accounts VALUES %s`, database, strings.Join(rows, ", "))
	return &Bank{Workload: NewWorkload(t), t: t, database: database, report: BankReport{Errors: map[int]int{}}}
}

// AddTeller starts a client that makes transfers through a node.
func (b *Bank) AddTeller(n *Node, rest time.Duration) { b.Go(n, Port, rest, b.transfer) }

// AddAuditor starts a client that checks the total, at a node's Port or ReadPort.
func (b *Bank) AddAuditor(n *Node, port int, rest time.Duration) { b.Go(n, port, rest, b.audit) }

func (b *Bank) transfer(conn *mysqld.Conn) error {
	b.mu.Lock()
	id := len(b.outcomes)
	b.outcomes = append(b.outcomes, refused)
	b.mu.Unlock()
	source := rand.IntN(bankAccounts - 1) // locking in ascending order avoids deadlocks
	target, amount := source+1+rand.IntN(bankAccounts-1-source), rand.IntN(201)-100
	var err error
	for _, statement := range []string{
		"BEGIN",
		fmt.Sprintf("UPDATE %s.accounts SET balance = balance - %d WHERE id = %d", b.database, amount, source),
		fmt.Sprintf("UPDATE %s.accounts SET balance = balance + %d WHERE id = %d", b.database, amount, target),
		fmt.Sprintf("INSERT %s.ledger (id, source, target, amount) VALUES (%d, %d, %d, %d)", b.database, id, source, target, amount),
	} {
		if err == nil {
			err = conn.Each(statement, nil)
		}
	}
	result := refused
	if err == nil {
		if err = conn.Each("COMMIT", nil); err == nil {
			result = acknowledged
		} else if ErrorCode(err) == 0 {
			result = unknown
		}
	}
	b.note(id, result, err)
	if ErrorCode(err) != 0 && conn.Each("ROLLBACK", nil) != nil {
		return net.ErrClosed // so that the next BEGIN cannot commit half a transfer
	}
	return err
}

func (b *Bank) note(id int, result outcome, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.outcomes[id] = result; err != nil {
		b.report.Errors[ErrorCode(err)]++
		return
	}
	if !b.lastAck.IsZero() {
		b.report.LongestPause = max(b.report.LongestPause, time.Since(b.lastAck))
	}
	b.report.Transfers, b.lastAck = b.report.Transfers+1, time.Now()
}

func (b *Bank) audit(conn *mysqld.Conn) error {
	total, err := Text(conn, fmt.Sprintf("SELECT SUM(balance) FROM %s.accounts", b.database))
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil {
		b.report.Errors[ErrorCode(err)]++
	} else if b.report.Totals++; total != strconv.Itoa(bankAccounts*bankBalance) {
		b.t.Errorf("%s: the total is %s", b.database, total)
	}
	return err
}

// Transfers returns the number of acknowledged transfers so far.
func (b *Bank) Transfers() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.report.Transfers
}

// Check stops the clients. It fails the test unless the ledger has every acknowledged transfer, has no refused
// transfer, and matches every balance. It reads from each node's ReadPort, so the nodes must be running.
func (b *Bank) Check(nodes ...*Node) BankReport {
	b.t.Helper()
	b.Stop()
	var first string
	for i, n := range nodes {
		var ledger, accounts string
		testenv.Await(b.t, fmt.Sprintf("the ledger at node %d", n.Number), func() bool {
			conn, err := n.Dial(ReadPort)
			if err != nil {
				return false
			}
			defer conn.Close()
			conn.Within(Patience)
			if ledger, err = Text(conn, fmt.Sprintf("SELECT id, source, target, amount FROM %s.ledger ORDER BY id", b.database)); err == nil {
				accounts, err = Text(conn, fmt.Sprintf("SELECT balance FROM %s.accounts ORDER BY id", b.database))
			}
			return err == nil
		})
		if i == 0 {
			first = ledger + accounts
			b.checkBooks(ledger, accounts)
		} else if ledger+accounts != first {
			b.t.Errorf("%s: nodes %d and %d have different data", b.database, nodes[0].Number, n.Number)
		}
	}
	if b.report.Transfers == 0 {
		b.t.Errorf("%s: no transfer succeeded; errors: %v", b.database, b.report.Errors)
	}
	return b.report
}

func (b *Bank) checkBooks(ledger, accounts string) {
	b.t.Helper()
	present, changes := make([]bool, len(b.outcomes)), make([]int, bankAccounts)
	for line := range strings.Lines(ledger) {
		var id, source, target, amount int
		if _, err := fmt.Sscan(line, &id, &source, &target, &amount); err != nil {
			b.t.Fatalf("%s: ledger row %q: %v", b.database, line, err)
		}
		present[id] = true
		changes[source] -= amount
		changes[target] += amount
	}
	for id, result := range b.outcomes {
		if result == acknowledged && !present[id] {
			b.t.Errorf("%s: transfer %d was acknowledged and is lost", b.database, id)
		} else if result == refused && present[id] {
			b.t.Errorf("%s: transfer %d was refused and is in the ledger", b.database, id)
		}
	}
	var want []string
	for _, change := range changes {
		want = append(want, strconv.Itoa(bankBalance+change))
	}
	if accounts != strings.Join(want, "\n") {
		b.t.Errorf("%s: the balances are %q, and should be %v", b.database, accounts, want)
	}
}
