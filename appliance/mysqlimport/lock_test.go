package mysqlimport

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestImportThatLosesItsLock(t *testing.T) {
	testenv.Slow(t)
	p := newPair(t)
	slow := p.config
	slow.RowsPerSecond, slow.Connections = 1, 1
	p.source.Must("CREATE TABLE shop.many SELECT a.ID FROM information_schema.COLLATIONS a, information_schema.COLLATIONS b LIMIT 1000")
	var progress Progress
	ended := make(chan error, 1)
	go func() {
		_, err := Run(t.Context(), slow, &progress)
		ended <- err
	}()
	testenv.Await(t, "the copy", func() bool { return len(ended) > 0 || progress.Phase() == Copying })
	holder := func() string { return string(p.target.Query("SELECT IS_USED_LOCK(" + lockName + ")")[0][0]) }

	t.Log("the import takes the lock again")
	first := holder()
	p.target.Must("KILL %s", first)
	testenv.Await(t, "the lock to be taken again", func() bool { return holder() != "" && holder() != first })

	t.Log("the import stops, and removes nothing, if another import has run meanwhile")
	p.target.Must("UPDATE %s.state SET value = 'another' WHERE name = 'run'", stateDatabase)
	if id := holder(); id != "" { // otherwise the import has already read the new state
		p.target.Each("KILL "+id, nil)
	}
	testenv.Await(t, "the import to stop", func() bool { return len(ended) > 0 })
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "another panda import has changed the target") {
		t.Errorf("got %v", err)
	}
	p.wantOnTarget("SHOW TABLES FROM shop LIKE 'many'", "[[many]]")
}
