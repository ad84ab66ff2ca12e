package mysqlimport

import (
	"context"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// Each refused import would have reported a switch-over, with other data than the source's.
func TestFollowingIsCompleteOrRefused(t *testing.T) {
	testenv.LongOnly(t)
	t.Setenv("TZ", "XYZ-3:17")
	p := newPair(t, "--binlog-ignore-db=unlogged", "--log-slave-updates")
	t.Setenv("TZ", "UTC")
	p.target = mysqld.StartPanda(t, t.TempDir(), "--server-id=7", "--panda-reported-version=5.7.44", "--replicate-ignore-table=shop.heap")
	p.config.Target.Address, p.config.Once, p.config.Overwrite = p.target.Socket(), false, true
	refused := func(want string) {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var progress Progress
		ended := make(chan error, 1)
		go func() { _, err := Run(ctx, p.config, &progress); ended <- err }()
		testenv.Await(t, "the import", func() bool { return len(ended) > 0 || progress.Phase() == Following })
		cancel()
		if err := <-ended; err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}

	p.source.Must("SET GLOBAL group_concat_max_len = 5000")
	refused("system_time_zone='XYZ' group_concat_max_len='5000'")
	p.source.Must("SET GLOBAL binlog_format = ROW")

	port := ports.Free(t)
	mysqld.Start(t, mysqld.NewDir(t), "--skip-networking=0", "--bind-address=127.0.0.1", "--port="+port, "--log-bin=bin", "--server-id=7")
	p.source.Must("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE; DO MASTER_POS_WAIT('bin.000001', 100)", port)
	refused("the server_id of the source's master")
	p.target.Must("SET GLOBAL server_id = 8")

	p.source.Must("CREATE DATABASE unlogged; CREATE TABLE unlogged.t (n INT)")
	refused("does not log the changes of database unlogged")
	p.config.Skip = []string{"unlogged"}

	refused("would drop the changes of shop.heap")
	p.config.Skip = append(p.config.Skip, "shop.heap", "own")

	for _, s := range []*mysqld.Server{p.source, p.target} {
		s.Must("CREATE DATABASE own; CREATE TABLE own.t (n INT)")
	}
	refused("replicate-wild-ignore-table=own.%")
	p.target.Must("DROP DATABASE own")

	p.config.Overwrite = false
	switchOver := p.start(p.config, Following)
	p.target.Must("STOP SLAVE")
	p.source.Must("RESET MASTER; DELETE FROM shop.bank")
	if r, err := switchOver(); err == nil || !strings.Contains(err.Error(), "was reset") {
		t.Fatalf("got %+v, %v", r, err)
	}
}
