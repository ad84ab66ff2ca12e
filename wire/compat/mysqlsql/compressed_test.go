package mysqlsql

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestCompressedTables lets MySQL and panda take turns in changing compressed tables, and kills panda every other time.
// Each table must equal an uncompressed one that gets the same statements.
func TestCompressedTables(t *testing.T) {
	testenv.LongOnly(t)
	r, dir := rand.New(rand.NewPCG(testenv.Seed(t), 1)), mysqld.NewDir(t)
	options := []string{"--innodb-file-per-table", "--innodb-file-format=Barracuda", "--innodb-flush-log-at-trx-commit=1", "--innodb-change-buffering=none"}
	tables := []string{"plain", "z1", "z8", "z2", "z4", "z16"}
	const rows = 1000
	forAll := func(s *mysqld.Server, statements ...string) {
		for _, table := range tables {
			for _, statement := range statements {
				s.Must("%s", strings.ReplaceAll(statement, "$", "d."+table))
			}
		}
	}
	check := func(s *mysqld.Server) {
		t.Helper()
		want := ""
		for _, table := range tables {
			have := fmt.Sprintf("%s", s.Query("SELECT COUNT(*), SUM(CRC32(CONCAT_WS(',', id, k, c, v, d, b))) FROM d."+table))
			if table == "plain" {
				want = have
			}
			if said := s.Query("CHECK TABLE d." + table + " EXTENDED"); have != want || string(said[len(said)-1][3]) != "OK" || s.Wrong() {
				t.Fatalf("%s: %s, want %s; %s\n%s", table, have, want, said, s.Log())
			}
		}
	}
	for turn := range 2 {
		theirs := mysqld.Start(t, dir, options...)
		if turn == 0 {
			theirs.Must("CREATE DATABASE d")
			for _, table := range tables {
				theirs.Must("CREATE TABLE d.%s (id INT PRIMARY KEY, k BIGINT NOT NULL, c CHAR(70), v VARCHAR(300) NOT NULL, d DOUBLE, b MEDIUMBLOB, KEY (k), KEY (c, d)) %s",
					table, strings.NewReplacer("z", "KEY_BLOCK_SIZE=", "plain", "").Replace(table))
			}
		}
		check(theirs)
		forAll(theirs, randomCompressedChanges(r, rows)...)
		theirs.Must("SET GLOBAL innodb_fast_shutdown = 0")
		theirs.Stop()

		ours := mysqld.StartPanda(t, dir, options...)
		forAll(ours, randomCompressedChanges(r, rows)...)
		if forAll(ours, "ALTER TABLE $ ADD KEY extra (v(40), b(20))", "ALTER TABLE $ DROP KEY k", "ALTER TABLE $ ADD KEY (k)"); turn%2 == 1 {
			forAll(ours, "ALTER TABLE $ ENGINE=InnoDB")
		}
		forAll(ours, append(randomCompressedChanges(r, rows), "ALTER TABLE $ DROP KEY extra")...)
		if check(ours); turn%2 == 0 {
			ours.Kill()
		} else {
			ours.Stop()
		}
	}
	theirs := mysqld.Start(t, dir, options...)
	check(theirs)
	if format := theirs.Query("SELECT row_format FROM information_schema.tables WHERE table_name = 'z8'"); string(format[0][0]) != "Compressed" {
		t.Errorf("the copy that panda has made is %s", format)
	}
}

// randomCompressedChanges returns statements on the table $, with values that compress well and others that do not.
func randomCompressedChanges(r *rand.Rand, rows int) []string {
	var values []string
	for range rows {
		noise := fmt.Sprintf("CONCAT(UNHEX(SHA2(%d, 512)), UNHEX(SHA2(%d, 512)))", r.Int(), r.Int())
		blob := []string{"NULL", "''", noise, fmt.Sprintf("REPEAT('%d', %d)", r.IntN(100), r.IntN(200))}[r.IntN(4)]
		if r.IntN(50) == 0 {
			blob = fmt.Sprintf("REPEAT(%s, %d)", noise, r.IntN(2000))
		}
		values = append(values, fmt.Sprintf("(%d, %d, NULLIF(MD5(%d), MD5(0)), REPEAT('v', %d), %d / 7, %s)", r.IntN(3*rows), r.Int(), r.IntN(9), r.IntN(300), r.IntN(99), blob))
	}
	from := r.IntN(2 * rows)
	statements := []string{"REPLACE INTO $ VALUES " + strings.Join(values, ","),
		fmt.Sprintf("DELETE FROM $ WHERE id BETWEEN %d AND %d OR id %% 11 = %d", from, from+rows/2, r.IntN(11)),
		"BEGIN", "UPDATE $ SET b = REPEAT(SHA2(id, 512), 60), k = k DIV 2", "ROLLBACK",
		fmt.Sprintf("UPDATE $ SET v = SHA2(CONCAT(v, id), 512), k = k DIV 3 WHERE id %% 3 = %d", r.IntN(3))}
	for range 20 {
		statements = append(statements, fmt.Sprintf("UPDATE $ SET c = SHA1(id), b = REVERSE(b) WHERE id = %d", r.IntN(3*rows)))
	}
	return statements
}
