package mysqlhistory

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// resetConnection stands for COM_RESET_CONNECTION among statements.
const resetConnection = "reset connection"

// ask runs a statement or resetConnection.
func ask(c *mysqld.Conn, text string) (*mysqld.Answer, error) {
	if text != resetConnection {
		return c.Ask(text)
	}
	const comResetConnection = 31
	err := c.Send([]byte{comResetConnection})
	if err == nil {
		var reply []byte
		if reply, err = c.Receive(); err == nil && reply[0] != 0 {
			err = fmt.Errorf("the reset is refused: %q", reply)
		}
	}
	return new(mysqld.Answer), err
}

// TestResetsOfMySQL8 resets a connection that has a snapshot or a lock, while another session waits for that lock.
func TestResetsOfMySQL8(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	stages := startPair84(t)
	for _, before := range []string{
		"A update t set v=1 where id=10; B update t set v=v+1 where id=10",
		"A savepoint s; A insert into u values (2, 2); B insert into u values (3, 2)",
		"A select * from t where id=15 for update; B insert into t values (16, 1, 1)",
		"A select * from t where id=10 for share skip locked; B delete from t where id=10",
		"A select * from t; B alter table t add w int",
		"A handler t open; A handler t read first; B alter table t add w int",
		"A set autocommit=0; A lock tables t write; A delete from t; B select * from t",
		"A commit; A flush tables with read lock; B update t set v=1 where id=10",
		"A commit; A flush tables t with read lock; B update t set v=1 where id=10",
		"A commit; A xa start 'x'; A delete from t where id=10; B update t set v=1 where id=10",
		"A commit; A xa start 'x'; A delete from t where id=10; A xa end 'x'; B update t set v=1 where id=10",
		"A do get_lock('n', 0), get_lock('n', 0); B select get_lock('n', 0)",
		"A create temporary table t (n int); A commit; A set transaction read only",
	} {
		for _, level := range levels[1:] {
			compareScene(t, stages, before, level, before+"; A "+resetConnection+"; B commit; B select is_free_lock('n'); A update t set v=v+5 where id=20; A rollback; B select * from t, u order by 1, u.id; B commit;"+
				" A begin; A select * from t; C update t set v=7 where id=30; C commit; A select * from t")
		}
	}
}

// roleChanges take the privileges on the table `tally` from the user `member`, and give them back. The user has the role
// `team`, which has the role `clerk`.
var roleChanges = [][2]string{
	{"revoke select, update on d.tally from clerk", "grant select, update on d.tally to clerk"},
	{"revoke clerk from team", "grant clerk to team"},
	{"drop role clerk", "create role clerk; grant clerk to team; grant select, update on d.tally to clerk"},
}

// TestRolesOfMySQL8 changes roles while pooled connections use them. A change applies to every statement that starts
// after it, whatever the connection has cached. Neither a refused write nor one that a reset has abandoned is counted.
func TestRolesOfMySQL8(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	start := startPanda84
	if *onMySQL {
		start = startMySQL84
	}
	s := site{Server: start(t), seed: testenv.Seed(t)}
	s.must(t, `create database d; use d; create table tally (id int primary key, n int); insert into tally values (1, 0);
		create sql security invoker view shown as select * from tally; create procedure raise() sql security invoker update tally set n = n + 1;
		create role team, clerk; create user member default role team; grant clerk to team; grant select, update on d.tally to clerk;
		grant select on d.shown to member; grant execute on d.* to member`)
	var h roleHistory
	s.runClientsAs(t, "member", prepareTally, func(c *client) {
		for range testenv.Scale(0, 2000) {
			if c.number == 0 && c.oneIn(10) {
				h.changeRoles(s, c)
			}
			if h.useTally(c); t.Failed() {
				return
			}
		}
	})
	if have, want := s.text(t, "select n from tally"), fmt.Sprintf("(%d)", h.committed.Load()); have != want {
		t.Errorf("the tally is %s after %s commits", have, want)
	}
	if t.Logf("%d commits, %d refusals", h.committed.Load(), h.refused.Load()); h.committed.Load() == 0 || h.refused.Load() == 0 {
		t.Error("the history needs both commits and refusals")
	}
}

const prepareTally = "prepare counted from 'select sum(n) from tally'"

// The phases of a roleHistory repeat in this order.
const (
	granted = iota
	revoking
	revoked
	granting
	phaseCount
)

type roleHistory struct {
	phase, committed, refused atomic.Int64
}

func (h *roleHistory) changeRoles(s site, c *client) {
	phase := int(h.phase.Add(1))
	defer h.phase.Add(1)
	change := roleChanges[phase/phaseCount%len(roleChanges)]
	text := map[int]string{revoking: change[0], granting: change[1]}[phase%phaseCount]
	if err := s.Each(text, nil); err != nil {
		c.t.Errorf("%s: %v", text, err)
	}
}

func (h *roleHistory) useTally(c *client) {
	const errTableDenied, errColumnDenied, errInvalidView = 1142, 1143, 1356
	text := pick(c.generator, "select n from tally where id = 1", "select n from shown", "begin; update tally set n = n + 1 where id = 1", "begin; call raise()")
	if c.number%2 == 0 && c.oneIn(4) { // the other clients reset their connections
		text = "execute counted"
	}
	phase := h.phase.Load()
	_, ok := c.try(text, errTableDenied, errColumnDenied, errInvalidView)
	if phase == h.phase.Load() && (ok && phase%phaseCount == revoked || !ok && phase%phaseCount == granted) {
		c.t.Errorf("%s: in phase %d, success is %t", text, phase, ok)
	}
	switch {
	case !ok:
		h.refused.Add(1)
	case c.number%2 == 1 && c.oneIn(3):
		c.try(resetConnection)
	case strings.HasPrefix(text, "begin"):
		if _, ok := c.try("commit"); ok {
			h.committed.Add(1)
		}
	}
}
