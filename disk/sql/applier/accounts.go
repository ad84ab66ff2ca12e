package applier

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

const withNative = "WITH mysql_native_password"

// renamePrivileges replaces the privilege of MySQL 8.0 that 8.4 has split in two.
func renamePrivileges(w words) {
	if i, on := w.find(0, "set_user_id"), w.find(0, "on"); i < on && on < len(w) && w[i].depth == 0 {
		w[i].text = "SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER"
	}
}

// translateAccounts rewrites an account statement of a master before MySQL 8. There, passwords are native, SET PASSWORD
// takes a hash, and GRANT also creates and alters accounts.
func (a *Applier) translateAccounts(w words) error {
	if a.query.ErrorCode != 0 {
		return a.queryFailure(errno.New(errno.NotSupportedYet, "an account statement that has failed halfway on the master"))
	}
	if w.at(0, "set", "password") {
		equals := w.find(0, "=")
		if !w.at(2, "for") || equals == len(w) {
			return a.queryFailure(errno.New(errno.NotSupportedYet, "this form of SET PASSWORD"))
		}
		w[0].text, w[1].text, w[2].text, w[equals].text = "ALTER", "USER", "", " IDENTIFIED "+withNative+" AS "
		return nil
	}
	for i := range w {
		if w.at(i, "identified", "by", "password") {
			w[i+1].text, w[i+2].text = withNative, "AS"
		} else if w.at(i, "identified", "by") {
			w[i+1].text = withNative + " BY"
		}
	}
	if to := w.find(0, "to"); w.at(0, "grant") && w.find(0, "on") < to && to < len(w) {
		return a.createGrantees(w[to+1:])
	}
	return nil
}

// createGrantees takes the words after the TO of a GRANT. It creates or alters the accounts, and erases their passwords
// and options from the statement.
func (a *Applier) createGrantees(w words) error {
	const limits = "max_queries_per_hour|max_updates_per_hour|max_connections_per_hour|max_user_connections"
	with := min(w.find(0, "with", "grant|"+limits), len(w)-1)
	end := min(w.find(0, "require"), with)
	options := slices.Clone(w[end:])
	w[end:].erase()
	if i := options.find(0, "grant", "option"); i < len(options) {
		w[with].text = "WITH GRANT OPTION"
		if options[i : i+2].erase(); !options.has(0, limits) {
			options[with-end].text = ""
		}
	}
	for from := 0; from < end; {
		user := w[from:w[:end].find(from, ",")]
		for _, verb := range []string{"CREATE USER IF NOT EXISTS ", "ALTER USER "} {
			if err := a.runAside(a.query, verb+user.String()+" "+options.String()); err != nil {
				return err
			}
		}
		user[user.find(0, "identified", "by|with"):].erase()
		from += len(user) + 1
	}
	return nil
}
