package mysqlplans

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	rowCount   = flag.Int("rows", 0, "rows of the largest tables")
	queryCount = flag.Int("queries", 0, "queries to generate")
)

const (
	// unoptimizedRowsMax is the size up to which joins are also run without the optimizer. Such a run takes quadratic
	// time.
	unoptimizedRowsMax = 2000
	// timeFloor is added to the time of 5.5.9, because a single short query cannot be measured more exactly.
	timeFloor = 100 * time.Microsecond
)

// A measurement is the result of a query and the work that it took.
type measurement struct {
	rows  []string
	reads int
	time  time.Duration
}

func measure(t *testing.T, s *mysqld.Server, query string) (m measurement) {
	s.Within(10 * time.Minute)
	s.Must("FLUSH STATUS")
	var rows [][][]byte
	m.time = mysqld.Spent(t, s.Pid(), func() { rows = s.Query(query) })
	for _, counter := range s.Query("SHOW SESSION STATUS LIKE 'Handler_read%'") {
		n, _ := strconv.Atoi(string(counter[1]))
		m.reads += n
	}
	for _, row := range rows {
		m.rows = append(m.rows, string(bytes.Join(row, []byte("|"))))
	}
	if !strings.Contains(query[strings.LastIndex(query, ")")+1:], "ORDER BY") {
		slices.Sort(m.rows)
	}
	return m
}

func TestEverydayQueries(t *testing.T) {
	rows, count := testenv.Scale(1500, 100_000), testenv.Scale(60, 5000)
	if *rowCount > 0 {
		rows = *rowCount
	}
	if *queryCount > 0 {
		count = *queryCount
	}
	options := []string{"--innodb-flush-log-at-trx-commit=0", "--innodb-buffer-pool-size=128M"}
	original, ours := mysqld.Start(t, mysqld.NewDir(t), options...), mysqld.StartPanda(t, t.TempDir(), options...)
	s := &shop{Rand: rand.New(rand.NewPCG(testenv.Seed(t), 32)), orders: rows, users: rows / 10}
	for _, statement := range s.load() {
		original.Must("%s", statement)
		ours.Must("%s", statement)
	}
	var wasteful, slow int
	var totals [2]measurement
	for range count {
		query, joins := s.query()
		want, have := measure(t, original, query), measure(t, ours, query)
		if !slices.Equal(have.rows, want.rows) {
			t.Errorf("%s\nhave %.300q\nwant %.300q", query, have.rows, want.rows)
		}
		if !joins || rows <= unoptimizedRowsMax {
			checkUnoptimized(t, ours, query, have.rows)
		}
		if have.reads > 2*want.reads+10 {
			wasteful++
			t.Logf("reads %d rows, 5.5.9 %d: %s", have.reads, want.reads, query)
		}
		for try := 0; try < 3 && have.time > 5*(want.time+timeFloor); try++ { // garbage collection or statistics sampling may have slowed the query
			have.time = min(have.time, measure(t, ours, query).time)
		}
		if have.time > 5*(want.time+timeFloor) {
			slow++
			t.Logf("takes %v, 5.5.9 %v: %s", have.time, want.time, query)
		}
		for i, m := range [...]measurement{have, want} {
			totals[i].reads, totals[i].time = totals[i].reads+m.reads, totals[i].time+m.time
		}
	}
	t.Logf("of %d queries on %d rows, %d read too much and %d are slow; in all %d rows in %v, 5.5.9 %d rows in %v",
		count, rows, wasteful, slow, totals[0].reads, totals[0].time, totals[1].reads, totals[1].time)
	const shareCountMin = 1000 // with fewer queries, 5.5.9's random statistics would determine the outcome
	if count >= shareCountMin && wasteful > count/100 || slow > 0 && os.Getenv("PANDA_TEST") == "bench" {
		t.Error("the plans take too much work")
	}
}

func checkUnoptimized(t *testing.T, s *mysqld.Server, query string, optimized []string) {
	s.Must("SET panda_optimizer = OFF")
	defer s.Must("SET panda_optimizer = ON")
	if plain := measure(t, s, query).rows; !slices.Equal(plain, optimized) {
		t.Errorf("%s\nhave %.300q\nwithout the optimizer %.300q", query, optimized, plain)
	}
}
