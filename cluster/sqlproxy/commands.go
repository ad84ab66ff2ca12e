package sqlproxy

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/wire/mysql"
)

func (s *session) Run(text []byte, out results.Output) error {
	_, err := s.do(request{op: opRun, text: text}, out)
	return err
}

func (s *session) Use(database string) error {
	_, err := s.do(request{op: opUse, text: []byte(database)}, nil)
	return err
}

func (s *session) Fields(table, like string, out results.Output) error {
	_, err := s.do(request{op: opFields, text: []byte(table), data: []byte(like)}, out)
	return err
}

func (s *session) Schema() string { return s.state.Schema }

func (s *session) Settings() mysql.Settings {
	settings := s.settings
	settings.Status |= s.lostTransactionFlag()
	return settings
}

// lostTransactionFlag reports a lost transaction as still open until the client has received the error. Otherwise some
// drivers would skip the COMMIT.
func (s *session) lostTransactionFlag() results.StatusFlags {
	if s.rolledBack {
		return results.StatusInTransaction
	}
	return 0
}

func (s *session) Traffic(received, sent uint64) {
	s.received, s.sent = s.received+received, s.sent+sent
}

// SetRowCount takes effect with the next request.
func (s *session) SetRowCount(n int64) { s.rowCount = rowCountChange{n == 0, n < 0} }

func (s *session) Statistics() string {
	r, err := s.do(request{op: opStatistics}, nil)
	if err == errPinnedLost {
		s.hangUp()
	}
	if err != nil {
		return err.Error()
	}
	return string(r.text)
}

// Shutdown stops the node that the client is connected to.
func (s *session) Shutdown() error {
	_, err := s.do(request{op: opMayShutDown}, nil)
	if may := s.front.config.MayStop; err == nil && may != nil {
		err = may()
	}
	if err == nil {
		s.front.config.Stop()
	}
	return err
}

// Ping contacts the leader only if the session holds locks, because the client must notice if those locks are lost.
func (s *session) Ping() (err error) {
	if s.state.Pinned {
		_, err = s.do(request{op: opPing}, nil)
	}
	return err
}

func (s *session) RegisterSlave(h master.Host) error {
	_, err := s.do(request{op: opRegisterSlave, slave: &h}, nil)
	return err
}

func (s *session) DumpBinaryLog(dump *master.Request, events master.Stream) error {
	_, err := s.do(request{op: opDump, dump: dump, events: startedStream{events, s}}, nil)
	return err
}

// A startedStream records that a binary log dump has begun. After that, the dump cannot move to another link.
type startedStream struct {
	master.Stream
	session *session
}

func (d startedStream) Start(acknowledged func(disk.LogPosition)) <-chan struct{} {
	d.session.dumping.Store(true)
	return d.Stream.Start(acknowledged)
}

// A statement is a prepared statement at the front. It is prepared again on each link, the first time that it is
// executed there.
type statement struct {
	session    *session
	id         uint64
	image      []byte
	word       word
	ending     sql.Ending
	parameters int
	types      []byte
	columns    []results.Column
	noCursor   error
}

func (s *session) Prepare(text []byte) (mysql.Statement, error) {
	id := s.lastStatement.Add(1)
	r, err := s.do(request{op: opPrepare, text: text, statement: id}, nil)
	if err != nil {
		return nil, err
	}
	var ending sql.Ending
	if r.parameters == 0 && len(r.columns) == 0 { // most statements need not be parsed here
		ending = sql.EndingOf(text)
	}
	return &statement{s, id, bytes.Clone(r.text), firstWord(text), ending, r.parameters, bytes.Clone(r.types), r.columns, r.noCursor}, nil
}

func (p *statement) Parameters() int           { return p.parameters }
func (p *statement) ParameterTypes() []byte    { return p.types }
func (p *statement) Columns() []results.Column { return p.columns }
func (p *statement) MayOpenCursor() error      { return p.noCursor }

func (p *statement) Execute(parameters []values.Value, out results.Output) error {
	_, err := p.session.doWith(request{op: opExecute, statement: p.id, parameters: parameters}, p, out)
	return err
}

func (p *statement) Close() {
	closeOn := func(a *attachment) {
		if a != nil && a.statements[p.id] {
			delete(a.statements, p.id)
			a.do(&request{op: opCloseStatement, statement: p.id}, nil)
		}
	}
	closeOn(p.session.link.Load())
	for _, a := range p.session.parked {
		closeOn(a)
	}
}

// A word classifies the first word of a statement. It is only a guess about what the statement does. A wrong guess
// costs a round trip, or closes a connection that could have survived a failover.
type word uint8

const (
	otherWord word = iota
	commitWord
	changeWord
)

var changeWords = [][]byte{[]byte("insert"), []byte("update"), []byte("delete"), []byte("replace")}

func firstWord(text []byte) word {
	text = bytes.TrimLeft(text, " \t\r\n")
	begins := func(w []byte) bool { return len(text) >= len(w) && bytes.EqualFold(text[:len(w)], w) }
	switch {
	case begins([]byte("commit")):
		return commitWord
	case slices.ContainsFunc(changeWords, begins):
		return changeWord
	}
	return otherWord
}

func (s *session) likelyCommits(w word) bool {
	autocommits := s.state.Transaction == sql.NoTransaction && s.settings.Status&results.StatusAutocommit != 0
	return w == commitWord || w == changeWord && autocommits
}
