package mysqlimport

import (
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestSourceThatIsASlave(t *testing.T) {
	testenv.LongOnly(t)
	p := rowPair(t, "--log-slave-updates")
	master := mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--server-id=5", "--binlog-format=ROW")...)
	write := func(statements string) (catchUp func()) {
		master.Must("%s", statements)
		at := master.Query("SHOW MASTER STATUS")[0]
		return func() { p.source.Must("START SLAVE; DO MASTER_POS_WAIT('%s', %s, 60)", at[0], at[1]) }
	}
	p.source.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root'", master.Query("SELECT @@port")[0][0])
	write("CREATE DATABASE shop; CREATE TABLE shop.t (n INT); CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY DO DELETE FROM shop.t")()

	p.config.Pause = time.Millisecond
	p.refuse("--pause cannot stop the writes")
	p.config.Pause = 0

	for _, thread := range []string{"SQL_THREAD", "IO_THREAD"} {
		switchOver := p.start(p.config, Following)
		p.source.Must("STOP SLAVE %s", thread)
		catchUp := write("INSERT shop.t VALUES (1)")
		p.wantNoSwitch(switchOver, "is stopped or disconnected")
		catchUp()
	}

	switchOver := p.start(p.config, Following)
	p.source.Must("LOCK TABLES shop.t READ")
	catchUp := write("INSERT shop.t VALUES (1)")
	testenv.Await(t, "the backlog", func() bool {
		return len(p.source.Query("SELECT 1 FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND STATE LIKE '%lock'")) > 0
	})
	p.wantNoSwitch(switchOver, "has applied its changes only up to")
	p.source.Must("UNLOCK TABLES")
	catchUp()

	if r, err := p.start(p.config, Following)(); err != nil || !r.Switched || !slices.Equal(r.DisabledEvents, []string{"shop.nightly"}) {
		t.Fatalf("got %+v, %v", r, err)
	}
	p.wantOnTarget("SELECT COUNT(*) FROM shop.t", "[[3]]")
}
