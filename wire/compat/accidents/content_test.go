package accidents

import (
	"errors"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// needle is in every row and value, so that damage can be aimed at data.
const needle = "needle"

var tables = []string{"shared", "own", "parts", "plain", "text", "packed"}

const schema = `SET GLOBAL log_bin_trust_function_creators = 1; CREATE DATABASE shop CHARSET utf8; USE shop;
	CREATE TABLE shared (id INT PRIMARY KEY, v VARCHAR(200) DEFAULT 'needle'); CREATE TABLE audit (id INT); CREATE TABLE secret (id INT);
	CREATE TABLE own LIKE shared; CREATE TABLE parts (id INT PRIMARY KEY, v VARCHAR(200) DEFAULT 'needle') PARTITION BY HASH (id) PARTITIONS 2;
	CREATE TABLE plain (id INT PRIMARY KEY, v VARCHAR(200) DEFAULT 'needle') ENGINE=MyISAM; CREATE TABLE text (id INT NOT NULL, v VARCHAR(200) DEFAULT 'needle' NOT NULL) ENGINE=CSV;
	CREATE TABLE packed (id INT, v VARCHAR(200) DEFAULT 'needle') ENGINE=ARCHIVE;
	CREATE VIEW needles AS SELECT COUNT(*) n FROM shared WHERE v LIKE 'needle%';
	CREATE TABLE audited (id INT); CREATE TRIGGER logs AFTER INSERT ON audited FOR EACH ROW INSERT INTO audit VALUES (NEW.id + ASCII(SUBSTR('needle', 2)));
	CREATE FUNCTION word() RETURNS CHAR(9) RETURN 'needle'; CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO SELECT 'needle';
	GRANT SELECT ON shop.shared TO clerk@localhost IDENTIFIED BY 'pencil'; GRANT SELECT (id) ON shop.own TO clerk@localhost;
	GRANT EXECUTE ON FUNCTION shop.word TO clerk@localhost; GRANT SHOW VIEW ON shop.* TO clerk@localhost`

// lateDefinitions are executed in the node's last run. They change the system tables, which are MyISAM tables even in a
// cluster.
const lateDefinitions = `GRANT SELECT ON shop.* TO needle@localhost IDENTIFIED BY 'pencil'; CREATE PROCEDURE shop.late() SELECT 'needle'`

// A cluster has no MERGE tables.
const mergeTable = "CREATE TABLE shop.merged (id INT PRIMARY KEY, v VARCHAR(200) DEFAULT 'needle') ENGINE=MERGE UNION=(shop.plain)"

func (n *node) must(statements string) {
	n.t.Helper()
	if _, err := n.ask("root", password, statements); err != nil {
		n.t.Fatalf("%.100s: %v\n%s", statements, err, n.log())
	}
}

// create gives a new node its password and its schema.
func (n *node) create() {
	_, err := n.ask("root", "", "UPDATE mysql.user SET password = PASSWORD('"+password+"'); FLUSH PRIVILEGES")
	must(n.t, err)
	if n.must(schema); !n.inCluster {
		n.must(mergeTable)
	}
}

// fill adds 20 rows to each table and stores 20 keys, one commit at a time.
func (n *node) fill(from int) {
	var statements []string
	for id := from; id < from+20; id++ {
		for _, table := range tables {
			statements = append(statements, fmt.Sprintf("INSERT INTO shop.%s VALUES (%d, CONCAT('%s', REPEAT(%[2]d, 30)))", table, id, needle))
		}
		_, err := n.askRedis(fmt.Sprintf("RPUSH list %s%d", needle, id))
		must(n.t, err)
	}
	n.must(strings.Join(statements, ";"))
}

// probe returns the node's answers, keyed by question. A question that fails has no entry.
func (n *node) probe() map[string]string {
	answers := map[string]string{}
	note := func(question, answer string, err error) {
		if err == nil {
			answers[question] = answer
		}
	}
	questions := []string{"SELECT * FROM shop.needles", "SELECT shop.word()", "SELECT event_definition FROM information_schema.events",
		"BEGIN; INSERT INTO shop.audited VALUES (1); SELECT * FROM shop.audit; ROLLBACK", "SHOW CREATE DATABASE shop", "SHOW CREATE VIEW shop.needles",
		"SELECT * FROM mysql.user ORDER BY user, host", "SELECT * FROM mysql.db ORDER BY user, db", "SELECT name, body FROM mysql.proc ORDER BY name"}
	for _, table := range append(tables, "merged") {
		if table != "merged" { // applications do this at every start
			questions = append(questions, "CREATE TABLE IF NOT EXISTS shop."+table+" (id INT NOT NULL) ENGINE=MyISAM")
		}
		questions = append(questions, "SELECT * FROM shop."+table+" ORDER BY id", "SELECT COUNT(*) FROM shop."+table, "SELECT v FROM shop."+table+" WHERE id = 7",
			"SELECT v FROM shop."+table+" LIMIT 38, 1", "SHOW CREATE TABLE shop."+table)
	}
	for _, q := range questions {
		answer, err := n.ask("root", password, q)
		note(q, answer, err)
		if _, refused := errors.AsType[*client.Error](err); err != nil && !refused {
			note(q, "no reply: "+err.Error(), nil)
		}
	}
	for _, q := range []string{"SELECT COUNT(*) FROM shop.shared", "SELECT SUM(id) FROM shop.own", "SELECT MAX(v) FROM shop.own", "SELECT COUNT(*) FROM shop.secret"} {
		answer, err := n.ask("clerk", password, q)
		note("clerk: "+q, answer, err)
	}
	for _, user := range []string{"root", "clerk", "stranger"} {
		answer, err := n.ask(user, "", "SELECT 'logged in'")
		note(user+" without a password", answer, err)
	}
	answer, err := n.askRedis("LRANGE list 0 -1")
	note("the list", answer, err)
	return answers
}
