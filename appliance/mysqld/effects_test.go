package mysqld

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	driver "github.com/go-sql-driver/mysql"
)

// template is a data directory that tests copy, because creating one is slow.
var template struct {
	once sync.Once
	path string
}

func TestMain(m *testing.M) {
	code := m.Run()
	os.RemoveAll(template.path)
	os.Exit(code)
}

func newDirectory(t *testing.T) string {
	t.Helper()
	template.once.Do(func() {
		var err error
		if template.path, err = os.MkdirTemp("", "panda-mysqld"); err != nil {
			t.Fatal(err)
		}
		s := startWith(t, "--no-defaults", "--datadir="+template.path)
		s.expect("root", "CREATE DATABASE d; GRANT ALL ON d.* TO app@localhost; DELETE FROM mysql.user WHERE user = ''", "")
		s.close()
	})
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(template.path)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// A testServer has one connection for each name. A name is a user name, optionally followed by # and any suffix.
type testServer struct {
	t      *testing.T
	config *Config
	server *Server
	log    lockedLog
	pools  map[string]*sql.DB
}

type lockedLog struct {
	sync.Mutex
	text []byte
}

func (l *lockedLog) Write(p []byte) (int, error) {
	l.Lock()
	defer l.Unlock()
	l.text = append(l.text, p...)
	return len(p), nil
}

func start(t *testing.T, options ...string) *testServer {
	t.Helper()
	return startWith(t, append([]string{"--no-defaults", "--datadir=" + newDirectory(t)}, options...)...)
}

func startWith(t *testing.T, args ...string) *testServer {
	t.Helper()
	folder, err := os.MkdirTemp("", "s") // the path of the test's own folder may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	c, exit := Read(append(args, "--skip-networking", "--socket="+filepath.Join(folder, "s")))
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	s := &testServer{t: t, config: c, pools: map[string]*sql.DB{}}
	if s.server, err = open(c, nil, slog.New(slog.NewTextHandler(&s.log, nil)), func() {}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	return s
}

func (s *testServer) close() {
	for _, pool := range s.pools {
		pool.Close()
	}
	if err := s.server.Close(); err != nil {
		s.t.Error(err)
	}
	s.server = nil
}

// ask returns the values of all results, separated by blanks, or E followed by the error number.
func (s *testServer) ask(name, statements string) string {
	s.t.Helper()
	if s.pools[name] == nil {
		user, _, _ := strings.Cut(name, "#")
		pool, err := sql.Open("mysql", user+"@unix("+s.config.Socket+")/?multiStatements=true&collation=latin1_swedish_ci")
		if err != nil {
			s.t.Fatal(err)
		}
		s.pools[name] = pool
	}
	got, err := query(s.pools[name], statements)
	if refused := (*driver.MySQLError)(nil); errors.As(err, &refused) {
		return fmt.Sprint("E", refused.Number)
	} else if err != nil {
		s.t.Fatal(err)
	}
	return strings.Join(got, " ")
}

func query(pool *sql.DB, statements string) (got []string, err error) {
	rows, err := pool.QueryContext(context.Background(), statements)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for more := true; more; more = rows.NextResultSet() {
		columns, _ := rows.Columns()
		cells := make([]any, len(columns))
		for i := range cells {
			cells[i] = new(sql.NullString)
		}
		for rows.Next() {
			if err := rows.Scan(cells...); err != nil {
				return nil, err
			}
			for _, cell := range cells {
				got = append(got, cell.(*sql.NullString).String)
			}
		}
	}
	return got, rows.Err()
}

func (s *testServer) expect(name, statements, want string) {
	s.t.Helper()
	if got := s.ask(name, statements); got != want {
		s.t.Errorf("%s: %s\n got %q\nwant %q", name, statements, got, want)
	}
}

func TestGuards(t *testing.T) {
	driver.RegisterReaderHandler("rows", func() io.Reader { return strings.NewReader("1\n") })
	const load = "LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE d.t"
	s := start(t, "--local-infile=false", "--skip-show-database", "--safe-user-create", "--secure-auth", "--secure-file-priv=NULL",
		"--maximum-sort-buffer-size=4M", "--max-heap-table-size=16K", "--read-only=0")
	s.expect("app", "CREATE TABLE d.t (a INT); "+load, "E1148")
	s.expect("root", "SET GLOBAL local_infile = 1", "")
	s.expect("app", load, "")
	s.expect("app", "SELECT * FROM d.t", "1")

	s.expect("app", "SHOW DATABASES", "E1227")
	s.expect("app", "PREPARE p FROM 'SHOW DATABASES'; EXECUTE p", "E1227")
	s.expect("root", "SHOW DATABASES LIKE 'd'", "d")

	s.expect("root", "GRANT CREATE USER, SELECT ON *.* TO admin@localhost WITH GRANT OPTION", "")
	s.expect("admin", "GRANT SELECT ON d.* TO other@localhost", "E1410")
	s.expect("root", "GRANT INSERT ON mysql.user TO admin@localhost", "")
	s.expect("admin", "GRANT SELECT ON d.* TO other@localhost", "")

	s.expect("root", "CREATE USER old@localhost IDENTIFIED BY PASSWORD '5d2e19393cc5ef67'", "")
	s.expect("old:password", "SELECT 1", "E1275")
	s.expect("root", "SELECT 1 INTO OUTFILE '"+filepath.Join(t.TempDir(), "out")+"'", "E1290")

	s.expect("app", "SELECT @@sort_buffer_size; SET sort_buffer_size = 1<<30; SELECT @@sort_buffer_size", "2097152 4194304")

	const fill = "INSERT INTO d.%s SELECT REPEAT('x', 1000) FROM information_schema.COLLATIONS"
	s.expect("app", "CREATE TABLE d.small (a VARCHAR(1000)) ENGINE=MEMORY; "+fmt.Sprintf(fill, "small"), "E1114")
	s.expect("app", "SET max_heap_table_size = 1<<20; CREATE TABLE d.large (a VARCHAR(1000)) ENGINE=MEMORY", "")
	s.expect("root", fmt.Sprintf(fill, "large"), "")
}

func TestConnectionLimits(t *testing.T) {
	s := start(t, "--max-connections=3", "--max-user-connections=2", "--log-warnings")
	s.expect("root", "CREATE USER other@localhost", "")
	s.expect("app#1", "SELECT 1", "1")
	s.expect("app#2", "SELECT 1", "1")
	s.expect("other", "SELECT 1", "E1040") // the one connection above the limit is for SUPER
	s.expect("root", "SET GLOBAL max_connections = 10", "")
	s.expect("app#3", "SELECT 1", "E1203")
	s.expect("nobody", "SELECT 1", "E1045")
	s.close()
	if log := string(s.log.text); !strings.Contains(log, "Access denied for user 'nobody'") {
		t.Errorf("log-warnings: %s", log)
	}
}

func TestMaxConnectErrors(t *testing.T) {
	checkMaxConnectErrors(t, start(t), "FLUSH HOSTS")
	checkMaxConnectErrors(t, startWith(t, "--no-defaults", "--datadir="+t.TempDir(), "--panda-mysql-version=8.4"), "TRUNCATE TABLE performance_schema.host_cache")
}

func checkMaxConnectErrors(t *testing.T, s *testServer, flushHosts string) {
	const ip = "192.0.2.7" // used only as a key for the counts; nothing connects to this address
	s.expect("root", "CREATE USER far@'%'", "")
	e := s.server.engine
	blockedAfter := func(handshakes int) bool {
		for range handshakes {
			e.Aborted(ip, ip, io.EOF)
			e.Aborted("localhost", "127.0.0.1", io.EOF)
		}
		if _, err := e.Greet("localhost", "127.0.0.1", 1); err != nil {
			t.Errorf("loopback: %v", err)
		}
		_, err := e.Greet(ip, ip, 1)
		return err != nil && strings.Contains(err.Error(), "is blocked")
	}
	if blockedAfter(20) {
		t.Error("blocked although no limit was set")
	}
	s.expect("root", "SET GLOBAL max_connect_errors = 2", "")
	if blockedAfter(2) || !blockedAfter(1) {
		t.Error("the third broken handshake must block the host")
	}
	s.expect("root", flushHosts, "")
	if blockedAfter(0) {
		t.Error("blocked after", flushHosts)
	}
}

func TestCharacterSetsAndInitConnect(t *testing.T) {
	const ask = "SELECT @@character_set_client, @@collation_connection"
	s := start(t, "--collation-server=utf8_unicode_ci", "--character-set-server=utf8", "--skip-character-set-client-handshake")
	s.expect("app", "SELECT @@collation_server", "utf8_unicode_ci")
	s.expect("app", ask, "utf8 utf8_unicode_ci")

	s = start(t, "--character-set-server=utf8", "--init-connect=SET @a = 1; SET NAMES cp1250")
	s.expect("app", ask+", @a", "cp1250 cp1250_general_ci 1")
	s.expect("root", ask, "latin1 latin1_swedish_ci")
	folder := t.TempDir()
	s.expect("root", "SET character_set_filesystem = latin1; SELECT 1 INTO OUTFILE '"+folder+"/\xfc'", "")
	if _, err := os.Stat(folder + "/\xfc"); err != nil {
		t.Error(err)
	}
	s.expect("root", "SET GLOBAL init_connect = 'nonsense'", "")
	s.expect("app#2", "SELECT 1", "E1184")
	s.expect("root#2", "SELECT 1", "1")
}

func TestFulltextOptions(t *testing.T) {
	words := filepath.Join(t.TempDir(), "stop.txt")
	if err := os.WriteFile(words, []byte("\ufeffBlue,\r\nf\u00fcr\r\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	s := start(t, "--ft-min-word-len=3", "--ft-max-word-len=10", "--ft-stopword-file="+words)
	s.expect("app", "CREATE TABLE d.t (a TEXT, FULLTEXT (a)) ENGINE=MyISAM; INSERT INTO d.t VALUES ('cap something blue f\xfcr overlongword of')", "")
	for word, want := range map[string]string{"cap": "1", "something": "1", "blue": "0", "f\xfcr": "0", "overlongword": "0", "of": "0"} {
		s.expect("app", "SELECT COUNT(*) FROM d.t WHERE MATCH (a) AGAINST ('"+word+"' IN BOOLEAN MODE)", want)
	}
}

func TestLowerCaseTableNames(t *testing.T) {
	s := start(t, "--lower-case-table-names=1")
	for _, step := range [][2]string{
		{"CREATE DATABASE Shop; USE SHOP; CREATE TABLE Orders (Id INT PRIMARY KEY); INSERT INTO shop.ORDERS VALUES (1); SELECT DATABASE()", "shop"},
		{"SELECT Shop.ORDERS.Id, orders.* FROM Orders; SELECT o.Id FROM Orders O; SELECT x.Id FROM (SELECT * FROM ORDERS) X", "1 1 1 1"},
		{"CREATE TABLE orders (a INT)", "E1050"},
		{"CREATE TABLE Items (o INT, FOREIGN KEY (o) REFERENCES ORDERS (Id)); INSERT INTO ITEMS VALUES (2)", "E1452"},
		{"CREATE VIEW AllOrders AS SELECT O.Id FROM Orders o; SELECT * FROM ALLORDERS", "1"},
		{"CREATE TRIGGER Copy AFTER INSERT ON ORDERS FOR EACH ROW INSERT INTO ITEMS VALUES (NEW.Id); INSERT INTO Orders VALUES (2); SELECT * FROM items", "2"},
		{"CREATE FUNCTION SHOP.Total() RETURNS INT RETURN (SELECT COUNT(*) FROM ORDERS); SELECT Shop.total()", "2"},
		{"PREPARE p FROM 'SELECT COUNT(*) FROM ORDERS'; EXECUTE p", "2"},
		{"SHOW TABLES FROM SHOP LIKE 'Ord%'; SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'Shop' AND TABLES.TABLE_NAME = 'Items'", "orders items"},
		{"RENAME TABLE ITEMS TO OrderLines; SHOW TABLES; GRANT SELECT ON SHOP.OrderLINES TO app@localhost", "allorders orderlines orders"},
	} {
		s.expect("root", step[0], step[1])
	}
	s.expect("root", "SHOW TABLES FROM information_schema LIKE 'engines'", "ENGINES")
	s.expect("app", "SELECT * FROM Shop.ORDERLINES", "2")
	s.expect("app", "SELECT * FROM Shop.Orders", "E1142")
	s.expect("app", "SELECT * FROM MySQL.User", "E1142")
	s.expect("root", "DROP DATABASE SHOP; SHOW DATABASES LIKE 'S%'", "")
}

func TestGrantsWithCapitalsUnderLowerCaseTableNames(t *testing.T) {
	dir := "--datadir=" + newDirectory(t)
	s := startWith(t, "--no-defaults", dir)
	s.expect("root", "CREATE DATABASE shop; CREATE TABLE shop.orders (a INT); CREATE FUNCTION shop.f() RETURNS INT RETURN 7;"+
		"CREATE DATABASE Shop; CREATE TABLE Shop.Orders (a INT); CREATE FUNCTION Shop.f() RETURNS INT RETURN 7;"+
		"GRANT SELECT, INSERT ON Shop.* TO whole@localhost; GRANT SELECT ON Shop.Orders TO part@localhost; GRANT EXECUTE ON FUNCTION Shop.f TO part@localhost;"+
		"GRANT INSERT ON SHOP.* TO twice@localhost; GRANT SELECT ON shop.* TO twice@localhost; DROP DATABASE Shop", "")
	s.expect("root", "REPLACE INTO mysql.procs_priv (Host, Db, User, Routine_name, Routine_type, Proc_priv) VALUES ('localhost', 'Shop', 'part', 'f', 'FUNCTION', 'Execute')", "")
	s.close()
	s = startWith(t, "--no-defaults", dir, "--lower-case-table-names=1")
	const read, write = "SELECT COUNT(*) FROM Shop.Orders", "INSERT INTO Shop.Orders VALUES (1)"
	for _, step := range [][3]string{
		{"whole", write + ";" + read, "1"},
		{"part", read + "; SELECT Shop.f()", "1 7"},
		{"twice", read, "1"},
		{"twice", write, "E1142"},
		{"root", "REVOKE INSERT ON Shop.* FROM whole@localhost; REVOKE SELECT ON Shop.* FROM twice@localhost; FLUSH PRIVILEGES", ""},
		{"whole", read, "1"},
		{"whole", write, "E1142"},
		{"twice", write, "E1142"},
		{"root", "DROP USER part@localhost; CREATE USER part@localhost; FLUSH PRIVILEGES", ""},
		{"part#new", read, "E1142"},
		{"part#new", "SELECT Shop.f()", "E1370"},
	} {
		s.expect(step[0], step[1], step[2])
	}
}

func TestRootPasswordIsStoredUnderSafeUpdates(t *testing.T) {
	s := start(t)
	s.expect("root", "SET GLOBAL sql_safe_updates = 1, GLOBAL autocommit = 0", "")
	hash := "*" + strings.Repeat("A", 40)
	if err := (rootGuard{hash: hash}).storePassword(s.server.engine); err != nil {
		t.Fatal(err)
	}
	s.expect("root", "SELECT DISTINCT Password FROM mysql.user WHERE User = 'root'", hash)
}

func TestRollbackOnTimeoutAndSlowLog(t *testing.T) {
	s := start(t, "--innodb-rollback-on-timeout", "--innodb-lock-wait-timeout=1", "--log-output=TABLE", "--long-query-time=1000",
		"--log-queries-not-using-indexes", "--min-examined-row-limit=3")
	s.expect("app", "CREATE TABLE d.t (a INT PRIMARY KEY, b INT); INSERT INTO d.t VALUES (1, 1); BEGIN; UPDATE d.t SET b = 2 WHERE a = 1", "")
	s.expect("root", "BEGIN; INSERT INTO d.t VALUES (2, 2); UPDATE d.t SET b = 3 WHERE a = 1", "E1205")
	s.expect("root", "COMMIT; SELECT COUNT(*) FROM d.t; SET GLOBAL slow_query_log = 1", "1")
	s.expect("app", "SELECT SUM(b) FROM d.t", "2") // examines too few rows
	s.expect("app", "INSERT INTO d.t VALUES (2, 2), (3, 3), (4, 4)", "")
	s.expect("app", "SELECT MAX(b) FROM d.t", "4")
	s.expect("app", "SELECT b FROM d.t WHERE a BETWEEN 1 AND 3", "2 2 3")
	s.expect("app", "COMMIT", "")
	s.expect("root", "SELECT sql_text FROM mysql.slow_log", "SELECT MAX(b) FROM d.t")
}

func TestRedoLogSize(t *testing.T) {
	dir := t.TempDir()
	s := startWith(t, "--no-defaults", "--datadir="+dir, "--skip-grant-tables", "--innodb-log-file-size=1MB", "--innodb-log-files-in-group=3")
	s.expect("root", "CREATE DATABASE d; CREATE TABLE d.t (a TEXT); INSERT INTO d.t SELECT REPEAT('x', 30000) FROM information_schema.COLLATIONS LIMIT 150", "")
	s.close()
	s = startWith(t, "--no-defaults", "--datadir="+dir, "--skip-grant-tables", "--innodb-log-file-size=64M")
	s.expect("root", "SELECT @@innodb_log_file_size, @@innodb_log_files_in_group, COUNT(*) FROM d.t", "1048576 3 150")
	if w := s.config.Warnings; len(w) != 1 || !strings.Contains(w[0], "--innodb-log-file-size") {
		t.Errorf("warnings %q", w)
	}
}

// As in MySQL, FLUSH PRIVILEGES ends skip-grant-tables for new connections, and lets its session set a forgotten password.
func TestFlushEndsSkipGrantTables(t *testing.T) {
	for version, reset := range map[string]string{"5.5": "SET PASSWORD FOR app@localhost = PASSWORD('')", "8.4": "ALTER USER app@localhost IDENTIFIED BY ''"} {
		options := []string{"--no-defaults", "--datadir=" + t.TempDir(), "--panda-mysql-version=" + version}
		s := startWith(t, options...)
		s.expect("root", "CREATE USER app@localhost IDENTIFIED BY 'forgotten'", "")
		s.close()
		s = startWith(t, append(options, "--skip-grant-tables")...)
		s.expect("stranger", reset, "E1290")
		s.expect("stranger", "FLUSH PRIVILEGES; "+reset, "")
		s.expect("newcomer", "SELECT 1", "E1045")
		s.expect("app", "SELECT 1", "1")
		s.expect("app", "SELECT 1 FROM mysql.user", "E1142")
		s.close()
	}
}
