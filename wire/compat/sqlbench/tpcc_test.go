package sqlbench

import (
	"flag"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var warehouses = flag.Int("warehouses", 2, "the size of TestTPCC's database")

// run divides transactions among concurrent terminals, and returns a checksum of the results.
func (size tpccSize) run(t *testing.T, s *mysqld.Server, seed uint64, terminals, transactions int) uint64 {
	var running sync.WaitGroup
	var sum atomic.Uint64
	for n := range terminals {
		running.Go(func() {
			conn, err := s.As("root")
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Close()
			c := terminal{tpccRandom{rand.New(rand.NewPCG(seed, uint64(n))), size}, t, conn, n%size.warehouses + 1, n/size.warehouses%tpccDistricts + 1, fnv.New64()}
			c.query(tpccSession)
			for range transactions / terminals {
				c.transact()
			}
			sum.Add(c.results.Sum64())
		})
	}
	if running.Wait(); t.Failed() {
		t.FailNow()
	}
	return sum.Load()
}

// tpccViolations select the rows that break the specification's consistency conditions.
var tpccViolations = []string{
	"SELECT w FROM warehouse x WHERE ytd <> (SELECT SUM(ytd) FROM district WHERE w = x.w)",
	"SELECT w, d FROM district x WHERE next_o - 1 <> (SELECT MAX(o) FROM orders WHERE w = x.w AND d = x.d)",
	"SELECT w, d FROM new_order GROUP BY w, d HAVING MAX(o) - MIN(o) + 1 <> COUNT(*)",
	"SELECT w, d, o FROM orders LEFT JOIN new_order n USING (w, d, o) WHERE (carrier IS NULL) = (n.o IS NULL)",
	"SELECT w, d, o FROM orders x WHERE line_cnt <> (SELECT COUNT(*) FROM order_line WHERE w = x.w AND d = x.d AND o = x.o AND (delivered IS NULL) = (carrier IS NULL))",
	"SELECT w, d FROM history JOIN district USING (w, d) GROUP BY w, d HAVING SUM(amount) <> MAX(ytd)",
	`SELECT w, d, c FROM customer JOIN orders USING (w, d, c) JOIN order_line USING (w, d, o) GROUP BY w, d, c
		HAVING MAX(balance + ytd_payment) <> SUM(IF(delivered IS NULL, 0, amount))`,
}

func checkTPCC(t *testing.T, s *mysqld.Server) {
	for _, query := range tpccViolations {
		if rows := s.Query(query + " LIMIT 5"); len(rows) > 0 {
			t.Errorf("%s: %s", query, rows)
		}
	}
}

// With one terminal, all results and tables equal MySQL's. With many, the data stays consistent, also in a crash.
func TestTPCCResults(t *testing.T) {
	testenv.LongOnly(t)
	size, seed, dir := tpccSize{warehouses: 2, items: 2000, customers: 300}, testenv.Seed(t), t.TempDir()
	ours, theirs := mysqld.StartPanda(t, dir), mysqld.Start(t, mysqld.NewDir(t))
	size.load(ours)
	size.load(theirs)
	if size.run(t, ours, seed, 1, 1000) != size.run(t, theirs, seed, 1, 1000) {
		t.Error("the results differ from MySQL's")
	}
	for table := range tpccTables {
		if query := "SELECT * FROM " + table; !reflect.DeepEqual(ours.Query(query), theirs.Query(query)) {
			t.Errorf("%s differs from MySQL's", table)
		}
	}
	size.run(t, ours, seed+1, 16, 4000)
	ours.Kill()
	ours = mysqld.StartPanda(t, dir)
	ours.Must(tpccSession)
	checkTPCC(t, ours)
}

func TestTPCC(t *testing.T) {
	testenv.BenchOnly(t)
	const transactions = 800
	size := tpccSize{warehouses: *warehouses, items: 100_000, customers: 3000}
	withAndWithoutLog(t, func(t *testing.T, servers contestants) {
		servers.compare(t, "load", 1, 1, func(s *mysqld.Server, _ int) { size.load(s) })
		for _, clients := range []int{1, 16} {
			servers.compare(t, fmt.Sprint("tpcc/", clients), *rounds, transactions, func(s *mysqld.Server, round int) {
				size.run(t, s, uint64(round<<8|clients), clients, transactions)
			}).wantCost(0.6)
		}
		checkTPCC(t, servers[0].Server)
	})
}
