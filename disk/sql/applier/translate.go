package applier

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A slave rewrites DDL so that it means what it meant on the master. Our own log then has the
// rewritten text, which means the same to the followers of a cluster, to further slaves and to a restore.

// translate rewrites the current statement. It reports false for one that changes nothing that this server has.
func (a *Applier) translate() (runs bool, err error) {
	q := &a.query
	if !a.options.Foreign {
		return true, nil
	}
	if !q.Personality.TranslatesMasterDDL() {
		nameSubstituteCollations(q)
		return true, nil
	}
	before8 := q.UTF8MB4Collation == 0
	if q.From55 = before8 && !q.fromNewerMaster(); a.inTransaction && !bytes.HasPrefix(q.Text, []byte("CREATE")) {
		return true, nil
	}
	w := splitWords(q)
	switch {
	case w == nil:
		return true, nil
	case w.at(0, "analyze") && w.find(0, "update|drop", "histogram") < len(w), w.at(0, "flush", "optimizer_costs", ""), w.at(0, "alter", "instance", "rotate"):
		return false, nil
	case w.at(0, "drop", "table|view|user") && before8 && slices.Contains([]errno.Code{errno.BadTableError, errno.CannotUser}, errno.Code(q.ErrorCode)):
		w[1].text, q.ErrorCode = w[1].text+" IF EXISTS", 0 // the master has dropped those that existed
	case w.at(0, "grant|revoke"), w.at(0, "create|alter|rename", "user"), w.at(0, "set", "password"):
		if !a.options.Filter.passesStatement(&ast.CreateUser{}, q) {
			return false, nil
		}
		if renamePrivileges(w); before8 {
			err = a.translateAccounts(w)
		}
	case w.at(0, "create|alter", "table|temporary|database|schema"), w.at(0, "create|drop", "index|unique|fulltext|spatial"):
		if q.EncryptsTables && w.at(0, "create", "database|schema") && !w.has(0, "encryption") {
			return false, a.queryFailure(errno.New(errno.NotSupportedYet, "default_table_encryption"))
		}
		if resetAlgorithm(w); before8 && !q.FromMariaDB {
			eraseChecks(w)
		}
		nameCollations(w, cmp.Or(q.UTF8MB4Collation, collation.DefaultOf("utf8mb4")))
	}
	q.Text = []byte(w.String())
	return err == nil, err
}

// nameSubstituteCollations is the only translation under the personality 5.5, where utf8mb4 alone would mean
// utf8mb4_general_ci. A master with MySQL 8 means its own default, whose substitute the other tables have.
func nameSubstituteCollations(q *Statement) {
	if q.UTF8MB4Collation != collation.Unicode900 || !bytes.Contains(bytes.ToLower(q.Text), []byte("utf8mb4")) {
		return
	}
	text, err := q.ExecutedText(q.dialect) // the lexer of 5.5 would skip the version comments for 5.6 and 5.7
	if err != nil {
		return // the host reports malformed text when it runs the statement
	}
	q.Text = text
	if w := splitWords(q); w.at(0, "create|alter", "table|temporary|database|schema") {
		nameCollations(w, collation.Nearest(q.Personality, q.UTF8MB4Collation))
		q.Text = []byte(w.String())
	}
}

// resetAlgorithm lets this server choose how it alters a table. It may need a copy where the master did not.
func resetAlgorithm(w words) {
	for i := range w {
		name := i - 1
		if w.at(name, "=") {
			name--
		}
		isOption := w.at(name-1, ",") || name != i-1
		if w[i].depth == 0 && isOption && w.at(name, "algorithm|lock") && w.at(i, "instant|inplace|nocopy|none|shared") {
			w[i].text = "DEFAULT"
		}
	}
}

// eraseChecks removes the CHECK constraints, which MySQL discarded before version 8.
func eraseChecks(w words) {
	for i := w.find(0, "check", "("); i < len(w); i = w.find(i+1, "check", "(") {
		from, to := i, i+2
		for to < len(w)-2 && w[to].depth > w[i].depth {
			to++
		}
		if to++; w.at(i-1, "constraint") {
			from--
		} else if w.at(i-2, "constraint") {
			from -= 2
		}
		startsItem := w.at(from-1, "add|,|(")
		if w.at(from-1, "add") {
			from--
		}
		if w.at(from-1, ",") && w[from-1].text != "" {
			from--
		} else if startsItem && w.at(to, ",") {
			to++
		}
		w[from:to].erase()
	}
}

// nameCollations adds the master's default collation wherever a definition names only the character set utf8mb4.
func nameCollations(w words, id uint16) {
	info, known := collation.Lookup(id)
	if !known || id == collation.Unicode900 {
		return
	}
	query := 0 // the position of SELECT, or the end
	for query < len(w) && (!w.at(query, "select") || w[query].text == "" || w.at(query-1, ".") || w.at(query+1, ".")) {
		query++
	}
	isTableOption := func(i int) bool {
		if w[i].depth > 0 {
			return false
		}
		from, _ := w.item(i)
		for j := from; j < i && w.at(0, "alter"); j++ {
			if w[j].depth == 0 && w.at(j, "add|change|modify|convert") && !w.at(j-1, "table|.") {
				return false
			}
		}
		return true
	}
	hasOption := false
	for i := range query {
		hasOption = hasOption || w.at(i, "collate") && isTableOption(i)
	}
	for i := range w {
		keyword := i - 1
		if w.at(keyword, "=") && w[i].depth == 0 && i < query { // elsewhere it is a comparison
			keyword--
		}
		if strings.Trim(w[i].lower, "`'\"") != "utf8mb4" || w[i].text == "" || !w.at(keyword, "charset") && !w.at(keyword-1, "character|char", "set") {
			continue
		}
		from, to := w.item(i)
		if i < query {
			to = min(to, query)
		}
		isCast := w.at(from-2, "cast") || w.at(from, "char") && !w.at(from+1, "set")
		isNamed := w[from:to].has(w[i].depth, "collate|binary") || hasOption && isTableOption(i)
		if isCast || isNamed {
			continue
		}
		if w[i].text += " COLLATE " + info.Name; w[i].lower != "utf8mb4" { // the next word may follow a quote without a space
			w[i].text += " "
		}
	}
}
