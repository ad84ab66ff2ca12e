package mysqlapps

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestMySQL8Applications is TestNewApplications for the 8.4 personality. MySQL 8.4 is the only judge.
func TestMySQL8Applications(t *testing.T) {
	testenv.LongOnly(t)
	search(t, newMySQL8Bench(t), testenv.PinnedSeed(t, 100), 50_000)
}

func newMySQL8Bench(t *testing.T) *bench {
	mysqld.Home(t, "mysql-8.4")
	options := []string{"--innodb-flush-log-at-trx-commit=0", "--innodb-doublewrite=OFF", "--innodb-file-per-table=0", "--secure-file-priv=", "--skip-log-bin", "--event-scheduler=OFF",
		"--restrict-fk-on-non-standard-key=OFF"}
	panda := &server{name: "panda", t: t, start: func() *mysqld.Server {
		return mysqld.StartPanda(t, t.TempDir(), append(options, "--panda-mysql-version=8.4")...)
	}}
	judge := newPath(&server{name: "8.4", t: t, start: func() *mysqld.Server {
		s := mysqld.StartMySQL84(t, t.TempDir(), append(options, "--innodb-use-native-aio=0", "--skip-performance-schema", "--skip-innodb-stats-persistent", "--skip-innodb-log-writer-threads",
			"--innodb-sync-spin-loops=0", "--innodb-redo-log-capacity=64M", "--innodb-purge-threads=1", "--innodb-rollback-segments=1", "--innodb-flush-method=nosync",
			"--innodb-log-spin-cpu-pct-hwm=0", "--innodb-log-wait-for-flush-spin-hwm=0", "--innodb-checksum-algorithm=none", "--auto-generate-certs=OFF")...)
		s.Must("ALTER INSTANCE DISABLE INNODB REDO_LOG") // DDL would wait for it
		return s
	}}, uncached)
	return &bench{mysql8: true, plain: newPath(panda, uncached), others: []*path{newPath(panda, cached), newPath(panda, prepared), newPath(panda, unoptimized)},
		original: judge, second: judge, scratch: map[*server]*path{judge.server: judge.scratch()}}
}

// generateForMySQL8 returns an application that uses the features of MySQL 8, and mostly its default settings.
func generateForMySQL8(seed uint64) application {
	g := newGenerator(seed, false)
	g.mysql8, g.later, g.zeroDates, g.strict, g.fullGroupBy = true, true, false, g.chance(75), g.chance(70)
	g.collation = pick(g, "utf8mb4_0900_ai_ci", "utf8mb4_0900_ai_ci", "utf8mb4_0900_as_cs", "utf8mb4_0900_bin", "utf8mb4_unicode_ci")
	g.charset, g.otherEngine = g.mainCharset(), pick(g, "InnoDB", "InnoDB", g.otherEngine)
	return g.application()
}
