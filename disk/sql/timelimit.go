package sql

import (
	"math"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A limitedStatement runs a client's statement under max_execution_time.
type limitedStatement struct{ session *Session }

// timeLimit returns how long a client's statement may run, or 0 if there is no limit. Only a SELECT has one.
func (s limitedStatement) timeLimit(statement ast.Statement) time.Duration {
	if q, ok := statement.(*ast.Execute); ok {
		if p := s.session.prepared[strings.ToLower(q.Name)]; p != nil {
			statement = p.tree
		}
	}
	q, reads := statement.(*ast.SelectStatement)
	if !reads || s.session.client.worksForServer() {
		return 0
	}
	milliseconds := s.session.variables.MaxExecutionTime
	for _, h := range q.Query.Hints {
		if v := variables.HintValue(h); h.Name == "max_execution_time" && v.Kind == values.Uint {
			milliseconds = min(v.Uint(), math.MaxUint32)
			break
		}
	}
	return time.Duration(milliseconds) * time.Millisecond
}

// runWithTimeLimit is authorizeAndRun under max_execution_time.
func (s limitedStatement) runWithTimeLimit(statement ast.Statement, parameters []values.Value, out Output) (err error) {
	var limit time.Duration
	if s.session.evalSession.Personality.HasNewerVariables() {
		limit = s.timeLimit(statement)
	}
	if limit == 0 {
		return s.session.authorizeAndRun(statement, parameters, out)
	}
	expired, interrupted := make(chan struct{}), make(chan struct{})
	timer := time.AfterFunc(limit, func() {
		close(expired)
		s.session.Interrupt()
		close(interrupted)
	})
	defer func() {
		if !timer.Stop() {
			<-interrupted // it must not hit the next statement
		}
	}()
	err = s.session.authorizeAndRun(statement, parameters, &limitedOutput{out, s.session, expired})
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
