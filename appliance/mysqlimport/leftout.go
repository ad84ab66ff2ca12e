package mysqlimport

import (
	"regexp"
	"slices"
	"strings"
)

// standardObjects matches the names that MySQL 5.5 to 8.4 and MariaDB themselves use in the database mysql.
var standardObjects = regexp.MustCompile(`^(db|event|func|host|plugin|proc|servers|user|component|default_roles|password_history|transaction_registry|` +
	`(columns|tables|procs|proxies|global)_priv|global_grants|role_edges|roles_mapping|(general|slow)_log|(engine|server)_cost|(column|index|table)_stats|` +
	`(help|time|ndb|gtid|innodb|slave|replication|wsrep)_\w+|(Add|Drop)GeometryColumn)$`)

// noteSystemObjects names what users have stored in the system databases, which the import does not copy.
func (im *importer) noteSystemObjects() error {
	if im.selected.database != "" {
		return nil
	}
	var names []string
	for _, db := range []string{"mysql", "sys"} {
		if !im.source.isSystemDatabase(db) {
			continue
		}
		objects, err := im.source.listObjects(db, &selection{})
		if err != nil && !hasCode(err, codeUnknownDatabase) && !hasCode(err, codeDatabaseDenied) {
			return err
		}
		for _, n := range objects {
			if db == "mysql" && !standardObjects.MatchString(n.name) || db == "sys" && n.kind == "TABLE" && n.name != "sys_config" {
				names = append(names, n.String())
			}
		}
	}
	if names != nil {
		im.config.Note("WARNING: these objects are in system databases, and are not copied: " + strings.Join(names, ", "))
	}
	return nil
}

// noteDefiners names the accounts that are left out although copied programs run with their privileges.
func (im *importer) noteDefiners(programs []*program, selected []*account) error {
	all, err := im.source.readAccounts(&selection{})
	if err != nil {
		return err
	}
	existing, err := im.target.readAccounts(&selection{})
	if err != nil {
		return err
	}
	present := map[accountName]bool{}
	for _, a := range slices.Concat(existing, selected) {
		present[a.accountName] = true
	}
	var missing []string
	for _, a := range slices.DeleteFunc(all, func(a *account) bool { return present[a.accountName] }) {
		if at := slices.IndexFunc(programs, func(p *program) bool { return p.runsAs(a.accountName) }); at >= 0 {
			missing = append(missing, a.String()+" ("+programs[at].String()+")")
		}
	}
	if missing != nil {
		im.config.Note("WARNING: these accounts are not copied, and the views and stored programs that they define fail with error 1449 until you create them on the target: " +
			strings.Join(missing, ", "))
	}
	return nil
}

// runsAs reports whether a program runs with an account's privileges.
func (p *program) runsAs(a accountName) bool {
	definer := " DEFINER=" + quoteName(a.user) + "@" + quoteName(a.host) + " "
	return (strings.Contains(p.create, definer) || strings.Contains(p.create, strings.ReplaceAll(definer, "`", `"`))) && // with ANSI_QUOTES
		!strings.Contains(maskQuoted(p.create), " SQL SECURITY INVOKER")
}
