package sql

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// timeLimitHint matches the optimizer hint that overrides max_execution_time. Other comments may precede the statement.
var timeLimitHint = regexp.MustCompile(`(?i)^(?:[\s(]|/\*[^*]*\*/)*select\s*/\*\+[^*]*\bmax_execution_time\s*\(\s*(\d{1,10})\s*\)`)

// timeLimit returns how long a client's statement may run, or 0 if there is no limit. Only a SELECT has one.
func (s *Session) timeLimit(statement ast.Statement, text []byte) time.Duration {
	if !s.evalSession.Personality.HasNewerVariables() || s.client.AllPrivileges || s.client.replicator != nil {
		return 0
	}
	if q, ok := statement.(*ast.Execute); ok {
		if p := s.prepared[strings.ToLower(q.Name)]; p != nil {
			statement, text = p.tree, p.text
		}
	}
	if _, reads := statement.(*ast.SelectStatement); !reads {
		return 0
	}
	milliseconds := s.variables.MaxExecutionTime
	if bytes.Contains(text, []byte("/*+")) {
		if hint := timeLimitHint.FindSubmatch(text); hint != nil {
			if n, _ := strconv.ParseUint(string(hint[1]), 10, 32); n != 0 {
				milliseconds = n
			}
		}
	}
	return time.Duration(milliseconds) * time.Millisecond
}

// runWithin is authorizeAndRun with a time limit. A limit of 0 means none.
func (s *Session) runWithin(limit time.Duration, statement ast.Statement, parameters []values.Value, out Output) error {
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
	err := s.authorizeAndRun(statement, parameters, &limitedOutput{out, s, expired})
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
