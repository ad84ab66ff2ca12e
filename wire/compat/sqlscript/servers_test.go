package sqlscript

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	panda "github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/mysql"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startShard is like startPanda, but starts the only replica of a cluster's shard. Its clients need no proxy.
func startShard(t *testing.T, options ...string) server {
	config, folder, log := configure(t, options...), t.TempDir(), slog.New(slog.DiscardHandler)
	service, host := panda.NewService(config, nil, log, func() {}), consensus.NewHost(consensus.HostConfig{Self: 1, Log: log})
	t.Cleanup(host.Close)
	first, err := sqlshard.Identify(folder, 1)
	must(t, err)
	var engine *panda.Engine
	shard, err := sqlshard.Open(sqlshard.Options{Folder: folder, Host: host, Group: 1, Self: 1, First: first, Directory: service.ClusterOptions().Directory, Log: log,
		Assemble: func(dir *datadir.Dir) (_ *sql.Server, release func(), err error) {
			if engine, release, err = service.AssembleReplica(0, dir, filepath.Dir(config.Socket)); err != nil {
				return nil, nil, err
			}
			return engine.SQL(), release, nil
		}})
	must(t, err)
	t.Cleanup(func() { must(t, shard.Close()) })
	testenv.Await(t, "the replica leads", func() bool {
		_, err := shard.Confirm(t.Context())
		return err == nil
	})
	listener, err := net.Listen("unix", config.Socket)
	must(t, err)
	protocol := mysql.NewServer(mysql.Config{Engine: engine, LoggedIn: engine.LoggedIn})
	t.Cleanup(protocol.Close)
	must(t, protocol.Listen(listener))
	return server{engine.SQL(), config.Socket}
}

// allScripts maps the name of each script, as PACKAGE/TOPIC, to its file.
func allScripts(t *testing.T) map[string]string {
	scripts := map[string]string{}
	for _, owner := range []string{sqlPackage, sqlPackage + "/*", "../mysqlsql"} {
		files, _ := filepath.Glob(owner + "/testdata/scripts/*.txt")
		if len(files) == 0 {
			t.Fatal("no scripts in", owner)
		}
		for _, file := range files {
			scripts[filepath.Base(filepath.Join(file, "../../.."))+"/"+strings.TrimSuffix(filepath.Base(file), ".txt")] = file
		}
	}
	return scripts
}

// An observer reads all that a restore or a restart must reproduce.
type observer struct {
	rows    func(query string) ([][][]byte, error)
	ignored *regexp.Regexp      // in the definitions of tables
	content map[string][]string // by query: the sorted rows, or the error
	locked  bool                // the content is incomplete, because another session has a lock
}

func observe(t *testing.T, s server) *observer {
	session, err := s.Connect(&sql.Client{ID: s.NextID(), User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", AllPrivileges: true}, func() {})
	must(t, err)
	t.Cleanup(func() { session.Close() })
	session.Variables().TableLockWait = time.Millisecond
	return &observer{ignored: counter, rows: func(query string) (rows [][][]byte, err error) {
		var out results.Collector
		err = session.Run([]byte(query), &out)
		for _, row := range out.Rows {
			texts := make([][]byte, len(row))
			for i := range row {
				if !row[i].IsNull() {
					texts[i] = append([]byte{}, row[i].Text(nil)...)
				}
			}
			rows = append(rows, texts)
		}
		if e, ok := errors.AsType[*errno.Error](err); ok {
			err = &mysqld.Error{Code: int(e.Code)}
		}
		return rows, err
	}}
}

var (
	counter = regexp.MustCompile(` AUTO_INCREMENT=\d+`)
	moment  = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?`)
)

// ask returns the rows of a query.
func (o *observer) ask(query string) (rows [][]string) {
	if o.locked {
		return nil
	}
	answer, err := o.rows(query)
	if e, ok := errors.AsType[*mysqld.Error](err); ok {
		o.locked, o.content[query] = errno.Code(e.Code) == errno.LockWaitTimeout, []string{fmt.Sprint("error ", e.Code)}
		return nil
	} else if err != nil {
		o.content[query] = []string{err.Error()}
		return nil
	}
	for _, row := range answer {
		texts := slices.Repeat([]string{"NULL"}, len(row))
		for i := range row {
			if row[i] != nil {
				texts[i] = string(row[i])
			}
		}
		rows = append(rows, texts)
	}
	return rows
}

// note adds the rows of a query to the content, without the parts that match `ignored`, except for its group "kept".
// That expression may be nil.
func (o *observer) note(query string, ignored *regexp.Regexp) string {
	for _, row := range o.ask(query) {
		text := fmt.Sprintf("%q", row)
		if ignored != nil {
			text = ignored.ReplaceAllString(text, "${kept}")
		}
		o.content[query] = append(o.content[query], text)
	}
	slices.Sort(o.content[query])
	return strings.Join(o.content[query], "")
}

// read replaces the content. The catalog is the database mysql, which has the accounts, routines and events.
func (o *observer) read(withCatalog bool) {
	o.content, o.locked = map[string][]string{}, false
	for _, row := range o.ask("SHOW DATABASES") {
		switch schema := frm.QuoteIdentifier(row[0]); {
		case row[0] == "mysql" && withCatalog:
			o.readCatalog()
		case row[0] != "mysql" && row[0] != "information_schema" && row[0] != "performance_schema":
			o.note("SHOW CREATE DATABASE "+schema, nil)
			o.note("SHOW TRIGGERS FROM "+schema, moment)
			for _, table := range o.ask("SHOW TABLES FROM " + schema) {
				o.readTable(schema + "." + frm.QuoteIdentifier(table[0]))
			}
		}
	}
}

func (o *observer) readCatalog() {
	for _, table := range o.ask("SHOW TABLES FROM mysql") {
		if query := "SELECT * FROM mysql." + frm.QuoteIdentifier(table[0]); table[0] == "user" || table[0] == "proxies_priv" {
			o.note(query, moment) // these tables have the time at which the directory was created
		} else {
			o.note(query, nil)
		}
	}
	for _, account := range o.ask("SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) FROM mysql.user") {
		o.note("SHOW GRANTS FOR "+account[0], nil)
	}
}

func (o *observer) readTable(name string) {
	definition := o.note("SHOW CREATE TABLE "+name, o.ignored)
	if !strings.Contains(definition, `"CREATE TABLE`) || strings.Contains(definition, "ENGINE=MEMORY") { // a restore leaves MEMORY tables empty
		return
	}
	columns := []string{"*"}
	if strings.Contains(definition, "INVISIBLE") {
		for _, column := range o.ask("SHOW COLUMNS FROM " + name) {
			columns = append(columns, frm.QuoteIdentifier(column[0]))
		}
	}
	o.note("SELECT "+strings.Join(columns, ", ")+" FROM "+name, nil)
}

// surplus describes the rows that another observer lacks. It returns "" if there are none.
func (o *observer) surplus(other *observer) (text string) {
	for query, rows := range o.content {
		others := other.content[query]
		for _, row := range rows {
			if at, found := slices.BinarySearch(others, row); !found {
				text += fmt.Sprintf("  %s: %.1000s\n", query, row)
				break
			} else {
				others = others[at+1:]
			}
		}
	}
	return text
}
