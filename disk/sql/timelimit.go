package sql

import (
	"cmp"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A limitedStatement runs a client's statement under max_execution_time.
type limitedStatement struct{ *Session }

// timeLimit returns how long a client's statement may run, or 0 if there is no limit. Only a SELECT has one.
func (s limitedStatement) timeLimit(statement ast.Statement, text []byte) (time.Duration, error) {
	if q, ok := statement.(*ast.Execute); ok {
		if p := s.prepared[strings.ToLower(q.Name)]; p != nil {
			statement, text = p.tree, p.text
		}
	}
	hinted, err := readHints(text)
	if _, reads := statement.(*ast.SelectStatement); !reads || s.client.AllPrivileges { // the server's own queries have no limit
		return 0, err
	}
	return time.Duration(cmp.Or(hinted, s.variables.MaxExecutionTime)) * time.Millisecond, err
}

// runWithTimeLimit is authorizeAndRun under max_execution_time.
func (s limitedStatement) runWithTimeLimit(statement ast.Statement, text []byte, parameters []values.Value, out Output) (err error) {
	var limit time.Duration
	if s.evalSession.Personality.HasNewerVariables() {
		if limit, err = s.timeLimit(statement, text); err != nil {
			return err
		}
	}
	if limit == 0 {
		return s.authorizeAndRun(statement, parameters, out)
	}
	expired, interrupted := make(chan struct{}), make(chan struct{})
	timer := time.AfterFunc(limit, func() {
		close(expired)
		s.Interrupt()
		close(interrupted)
	})
	defer func() {
		if !timer.Stop() {
			<-interrupted // it must not hit the next statement
		}
	}()
	err = s.authorizeAndRun(statement, parameters, &limitedOutput{out, s.Session, expired})
	if err != nil && isClosed(expired) && toMySQLError(err).Code == errno.QueryInterrupted {
		return errno.New(errno.QueryTimeout)
	}
	return err
}

// A limitedOutput fails a result that ends after the time limit, because an interrupted SLEEP or GET_LOCK may have
// changed its rows. As in MySQL, a query without tables just returns what those functions return.
type limitedOutput struct {
	Output
	session *Session
	expired <-chan struct{}
}

func (o *limitedOutput) End(status *Status) error {
	if o.session.stmt.usedTable && isClosed(o.expired) {
		return errno.New(errno.QueryTimeout)
	}
	return o.Output.End(status)
}
