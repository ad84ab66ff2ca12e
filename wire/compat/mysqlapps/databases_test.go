package mysqlapps

import (
	"fmt"
	"regexp"
	"strings"
)

// A script's two databases are named `home` and `away`. Once the script has created `away`, the tables, views and
// routines with odd numbers are stored there, as are the triggers of those tables. The generator writes their names
// unqualified, and a locator qualifies them. So the shrinker can remove any USE, and can move everything to one
// database by removing createAway.
const createAway = "CREATE DATABASE away CHARSET latin1"

// A locator follows a script, and translates its statements for one pair of databases.
type locator struct {
	home   string
	split  bool // the database `away` exists
	abroad bool // the current database is `away`
}

func (l *locator) database(away bool) string {
	if away {
		return l.home + "_away"
	}
	return l.home
}

var (
	locatedName = regexp.MustCompile(`(PARTITION |'|\.|\\)?\b(home|away|digits|[tvfp]\d+(?:_\d)?)\b( [tv]\d+\b| READ ` + "`" + `| CLOSE$|\.)?`)
	// ownContext matches a definition up to the name of the defined object. It covers the definitions in which an
	// unqualified name refers to that object's database.
	ownContext = regexp.MustCompile(`^CREATE (?:TABLE|PROCEDURE|FUNCTION|TRIGGER \w+ \w+ \w+ ON) ([tfp]\d+)\b`)
	// localName matches the statements whose meaning depends on the current database.
	localName = regexp.MustCompile(`side|other|flags|shares|narrow|carried|failing|tenant|DATABASE\(|DUMPFILE`)
)

// livesAway reports whether a numbered object belongs to the database `away`.
func livesAway(name string) bool {
	name, _, _ = strings.Cut(name, "_")
	return name != "digits" && name[len(name)-1]%2 == 1
}

// follow returns the translation of the script's next statement.
func (l *locator) follow(text string) string {
	switch text {
	case createAway:
		l.split = true
	case "USE home", "USE away":
		l.abroad = l.split && text == "USE away"
		return "USE " + l.database(l.abroad)
	}
	return l.translate(text)
}

// translate qualifies the names that belong to the other database. In a fifth of the statements it qualifies all names.
func (l *locator) translate(text string) string {
	text = strings.ReplaceAll(text, "_of_home", "_of_"+l.home) // a name that belongs to the whole server
	if !l.split {
		return text
	}
	if m := ownContext.FindStringSubmatch(text); m != nil {
		return l.qualify(m[0], l.abroad, false) + l.qualify(text[len(m[0]):], livesAway(m[1]), len(text)%5 == 0)
	}
	callingView := strings.Contains(text, " VIEW ") && storedFunction.MatchString(text) // an unqualified function would be sought in the view's database
	return l.qualify(text, l.abroad, len(text)%5 == 0 || callingView)
}

func (l *locator) qualify(text string, abroad, all bool) string {
	var b strings.Builder
	copied := 0
	for _, m := range locatedNames(text) {
		before, name, after := text[m[0]:m[4]], text[m[4]:m[5]], text[m[5]:m[1]]
		switch {
		case name == "home" || name == "away":
			name = l.database(name == "away")
		case before != "", after == ".", after == " READ `", after == " CLOSE": // a partition, a string, a tab, a column's table, a handler
		case all || livesAway(name) != abroad:
			name = l.database(livesAway(name)) + "." + name
		}
		b.WriteString(text[copied:m[4]] + name)
		copied = m[5]
	}
	return b.String() + text[copied:]
}

// recentNames saves a quarter of the test's own time, because all paths and replays translate the same texts.
var recentNames = map[string][][]int{}

func locatedNames(text string) [][]int {
	const textsMax = 5000 // a few applications
	found, ok := recentNames[text]
	if !ok {
		if len(recentNames) == textsMax {
			clear(recentNames)
		}
		found = locatedName.FindAllStringSubmatchIndex(text, -1)
		recentNames[text] = found
	}
	return found
}

func (g *generator) useDatabase() {
	if g.twoDatabases {
		g.abroad = !g.abroad
		g.run(0, "USE ", map[bool]string{false: "home", true: "away"}[g.abroad])
	}
}

// tenantObjects are created in both databases. Each object gets the default character set of its database. %s stands
// for that database or for nothing, and ? for any database or for nothing.
var tenantObjects = []string{
	"TABLE %stenant (id INT AUTO_INCREMENT PRIMARY KEY, s VARCHAR(20) DEFAULT 'é', n INT)",
	"TABLE %stenant_log (s VARCHAR(40), n INT)",
	"VIEW %stenant_view AS SELECT id, s, n FROM ?tenant WHERE id < 9",
	"FUNCTION %stenant_size(p VARCHAR(20)) RETURNS INT RETURN LENGTH(p) + 10 * (SELECT COUNT(*) FROM ?tenant_log)",
	"PROCEDURE %stenant_add(p VARCHAR(20)) BEGIN DECLARE v VARCHAR(20) DEFAULT p; INSERT INTO ?tenant (s, n) VALUES (v, LENGTH(v)); SELECT CHARSET(v), DATABASE() LIKE '%%y' AS abroad; END",
	"PROCEDURE %stenant_run() BEGIN PREPARE tenant_inner FROM 'SELECT COUNT(*) FROM ?tenant'; CALL ?tenant_add('ü'); EXECUTE tenant_inner; END",
	"TRIGGER %stenant_added AFTER INSERT ON %[1]stenant FOR EACH ROW BEGIN DECLARE v VARCHAR(20) DEFAULT NEW.s; INSERT INTO ?tenant_log VALUES (HEX(v), NEW.id); END",
}

// tenantStatements use those objects.
var tenantStatements = []string{
	"INSERT INTO ?tenant (s) VALUES ('José')", "INSERT INTO ?tenant_view (n) VALUES (?tenant_size('þ'))", "INSERT INTO ?tenant (s) SELECT s FROM ?tenant ORDER BY id LIMIT 1",
	"UPDATE ?tenant SET n = LENGTH(s) WHERE id = 1", "UPDATE ?tenant_view SET s = CONCAT(s, 'ñ') WHERE id = 2", "DELETE FROM ?tenant ORDER BY id DESC LIMIT 1",
	"UPDATE home.tenant JOIN away.tenant USING (id) SET away.tenant.n = LENGTH(home.tenant.s)", "DELETE away.tenant FROM home.tenant JOIN away.tenant USING (id) WHERE id = 3",
	"DELETE a FROM ?tenant a JOIN ?tenant_log b ON a.id = b.n WHERE a.id = 2", "TRUNCATE ?tenant_log", "CALL ?tenant_add('é')", "CALL ?tenant_run()",
	"SELECT id, HEX(s), n FROM ?tenant WHERE id = 1", "SELECT COUNT(*), MAX(LENGTH(s)) FROM ?tenant_view", "SELECT ?tenant_size('é') AS a, ?tenant_size(s) AS b FROM ?tenant",
	"SELECT home.tenant.id, away.tenant.s FROM home.tenant LEFT JOIN away.tenant ON home.tenant.s = away.tenant.s", "SELECT away.tenant.* FROM away.tenant, home.tenant",
	"SELECT s FROM ?tenant UNION SELECT s FROM ?tenant_view", "SELECT id FROM home.tenant WHERE EXISTS (SELECT 1 FROM away.tenant WHERE away.tenant.id = home.tenant.id + 1)",
	"SELECT @@character_set_database AS tenant_set, DATABASE() LIKE '%y' AS abroad",
}

// serveTenants creates objects with the same names in both databases, and runs the same statements in both. It also
// runs statements that were prepared in the other database.
func (g *generator) serveTenants() {
	if !g.twoDatabases {
		return
	}
	somewhere := func(text string) string {
		for strings.Contains(text, "?") {
			text = strings.Replace(text, "?", pick(g, "", "", "", "home.", "away."), 1)
		}
		return text
	}
	for _, object := range tenantObjects {
		for _, database := range []string{"home.", "away."} {
			if g.chance(30) {
				g.useDatabase()
			}
			for g.mysql8 && g.abroad != (database == "away.") { // MySQL 8 gives parameters the character set of the current database
				g.useDatabase()
			}
			if g.abroad == (database == "away.") && g.chance(70) {
				database = ""
			}
			g.run(0, "CREATE ", somewhere(fmt.Sprintf(object, database)))
		}
	}
	var texts []string
	for range 5 {
		texts = append(texts, somewhere(pick(g, tenantStatements...)))
	}
	g.run(0, "PREPARE tenant_statement FROM '", strings.ReplaceAll(texts[0], "'", "''"), "'")
	texts[0] = "EXECUTE tenant_statement"
	for range 16 {
		if g.chance(40) {
			g.useDatabase()
		}
		g.emit(&statement{node: seq(pick(g, texts...)), changesTenants: true})
	}
	for _, kind := range []string{"PROCEDURE %stenant_run", "PROCEDURE %stenant_add", "FUNCTION %stenant_size", "VIEW %stenant_view", "TABLE %stenant, %[1]stenant_log"} {
		g.run(0, "DROP ", fmt.Sprintf(kind, "home."))
		g.run(0, "DROP ", fmt.Sprintf(kind, "away."))
	}
}
