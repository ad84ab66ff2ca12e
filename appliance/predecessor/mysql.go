package predecessor

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

const utf8Collation = 33

// logFiles are the variables whose initial value depends on the host name, and not only on the options.
var logFiles = []string{"general_log_file", "slow_query_log_file"}

// shardDir matches the data directory of a cluster's replica.
var shardDir = regexp.MustCompile(`/shard-\d+-[^/]+/data/?$`)

// mysqlState is the state of a MySQL server, read by SQL or from the metrics.
type mysqlState struct {
	inCluster    bool // a cluster stores global variables and the slave's state itself
	variables    pairs
	movedSlave   bool // START SLAVE or STOP SLAVE has run
	hasTemporary bool // the slave has temporary tables
	memoryTables []string
}

func (e *examination) examineMySQL() {
	for _, login := range append([]Login{{User: "root"}}, e.MySQLLogins...) {
		if e.ask(mysqlProtocol, func(conn net.Conn) error { return e.askMySQL(conn, login) }) {
			return
		}
	}
	switch {
	case e.metrics["mysql_up"] == 1:
		e.readMySQLMetrics()
	case e.listeners[mysqlProtocol] != nil:
		if replicas, _ := fs.Glob(os.DirFS(e.ReplicaDir), "shard-*/data"); len(replicas) == 0 { // a cluster stores global variables itself
			e.cannotCheckMySQL("global variables and slave threads")
		}
		e.judgeMySQL(mysqlState{memoryTables: append(definedMemoryTables(e.DataDir, "*/*.frm"), definedMemoryTables(e.ReplicaDir, "shard-*/data/*/*.frm")...)})
	}
}

func (e *examination) cannotCheckMySQL(what string) {
	advice := "panda upgrade --mysql-password-file FILE supplies the login"
	if len(e.MySQLLogins) > 0 {
		advice = "the given MySQL login was refused, or may not read mysql.user"
	}
	e.lose("run-time changes of MySQL's %s, which the old process shows only after a login (%s)", what, advice)
}

func (e *examination) judgeMySQL(s mysqlState) {
	if !s.inCluster {
		for _, name := range slices.Sorted(maps.Keys(s.variables)) {
			if want, known := e.Variables[name]; known && !slices.Contains(logFiles, name) {
				e.compare("MySQL's "+name, s.variables[name], want)
			}
		}
		if s.movedSlave {
			e.lose("the effect of START SLAVE or STOP SLAVE")
		}
	}
	if s.hasTemporary {
		e.lose("the slave's temporary tables")
	}
	if len(s.memoryTables) > 0 {
		e.lose("the rows of the MEMORY tables %s", strings.Join(s.memoryTables, ", "))
	}
}

// pairs collects the first and the last column of a result. It implements client.Output.
type pairs map[string]string

func (pairs) Columns([]client.Column) error { return nil }
func (pairs) End(client.Status) error       { return nil }

func (p pairs) Row(values [][]byte) error {
	if len(values) > 0 {
		p[string(values[0])] = string(values[len(values)-1])
	}
	return nil
}

func (p pairs) isPositive(name string) bool { return p[name] != "" && p[name] != "0" }

func (e *examination) askMySQL(conn net.Conn, login Login) error {
	c, err := client.Login(conn, login.User, login.Password, "", utf8Collation, talkTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	conn.SetDeadline(time.Now().Add(3 * talkTimeout))
	status, variables := pairs{}, pairs{}
	err = errors.Join(c.Run([]byte("SELECT 1 FROM mysql.user LIMIT 0"), pairs{}), // the anonymous account would not see all tables
		c.Run([]byte("SHOW GLOBAL STATUS"), status), c.Run([]byte("SHOW GLOBAL VARIABLES"), variables))
	if err != nil {
		return err
	}
	tables, err := filledMemoryTables(c)
	if err == nil {
		e.judgeMySQL(mysqlState{
			inCluster: shardDir.MatchString(variables["datadir"]), variables: variables, memoryTables: tables,
			movedSlave: status.isPositive("Com_slave_start") || status.isPositive("Com_slave_stop"), hasTemporary: status.isPositive("Slave_open_temp_tables"),
		})
	}
	return err
}

// filledMemoryTables lists the MEMORY tables that have rows. It queries each database separately, because a cluster's
// information_schema shows only the shard of the current database.
func filledMemoryTables(c *client.Conn) ([]string, error) {
	const filled = "SELECT CONCAT(table_schema, '.', table_name), table_rows FROM information_schema.tables WHERE table_schema = DATABASE() AND engine = 'MEMORY' AND table_rows > 0"
	databases, tables := pairs{}, pairs{}
	err := c.Run([]byte("SHOW DATABASES"), databases)
	for name := range databases {
		if err == nil && name != "information_schema" && name != "panda" {
			err = errors.Join(c.Run([]byte("USE `"+strings.ReplaceAll(name, "`", "``")+"`"), pairs{}), c.Run([]byte(filled), tables))
		}
	}
	return slices.Sorted(maps.Keys(tables)), err
}

func (e *examination) readMySQLMetrics() {
	const status = "mysql_global_status_"
	m := e.metrics
	s := mysqlState{
		variables: pairs{}, hasTemporary: m[status+"slave_open_temp_tables"] > 0,
		movedSlave: m[status+`commands_total{command="slave_start"}`]+m[status+`commands_total{command="slave_stop"}`] > 0,
	}
	if _, s.inCluster = m["panda_mysql_shards"]; !s.inCluster {
		s.memoryTables = definedMemoryTables(e.DataDir, "*/*.frm")
		e.cannotCheckMySQL("variables with a text value, such as sql_mode and time_zone")
	}
	for series, value := range m {
		if name, ok := strings.CutPrefix(series, "mysql_global_variables_"); ok {
			if want, isNumber := metricOf(e.Variables[name].Value); isNumber && want != value {
				s.variables[name] = strconv.FormatFloat(value, 'f', -1, 64)
			}
		}
		var shard int
		if level, ok := strings.CutPrefix(series, `mysql_transaction_isolation{level="`); ok {
			s.variables["tx_isolation"] = strings.TrimSuffix(level, `"}`)
		} else if _, err := fmt.Sscanf(series, `panda_mysql_shard_leader{shard="%d"}`, &shard); err == nil && value == 1 {
			s.memoryTables = append(s.memoryTables, definedMemoryTables(e.ReplicaDir, fmt.Sprintf("shard-%d-*/data/*/*.frm", shard))...)
		}
	}
	slices.Sort(s.memoryTables)
	e.judgeMySQL(s)
}

// metricOf converts a variable's value to the number that the metrics would show.
func metricOf(text string) (value float64, isNumber bool) {
	switch text {
	case "ON":
		return 1, true
	case "OFF", "DISABLED":
		return 0, true
	}
	value, err := strconv.ParseFloat(text, 64)
	return value, err == nil
}

// definedMemoryTables reads the table definition files in dir that match a pattern, and returns the MEMORY tables.
func definedMemoryTables(dir, pattern string) (tables []string) {
	const engineOffset, heapEngine = 3, 6 // DB_TYPE_HEAP
	root := os.DirFS(dir)
	names, _ := fs.Glob(root, pattern) // it fails only for a malformed pattern
	for _, name := range names {
		f, err := root.Open(name)
		if err != nil { // dropped meanwhile
			continue
		}
		var head [engineOffset + 1]byte
		if _, err := io.ReadFull(f, head[:]); err == nil && head[engineOffset] == heapEngine {
			tables = append(tables, path.Base(path.Dir(name))+"."+strings.TrimSuffix(path.Base(name), ".frm"))
		}
		f.Close()
	}
	return tables
}
