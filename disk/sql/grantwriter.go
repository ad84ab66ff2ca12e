package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// A grantWriter changes rows of the grant tables in an internal session. The tables are not transactional, so it undoes a
// failed statement by itself.
type grantWriter struct{ session *Session }

// grantRows are the rows of a grant table that match a condition.
type grantRows struct {
	table, condition string
	rows             []string // each as the assignments of all its columns
}

// apply makes all the changes. After an error it restores the rows as far as it can.
func (w grantWriter) apply(changes []accounts.Change) (err error) {
	var saved []grantRows
	for i := 0; i < len(changes) && err == nil; i++ {
		for _, condition := range changes[i].Conditions() {
			var before grantRows
			if before, err = w.read("mysql.`"+changes[i].Table+"`", condition); err != nil {
				break
			}
			saved = append(saved, before)
		}
		if err == nil {
			err = w.run(changes[i].SQL())
		}
	}
	if err != nil {
		w.session.Run([]byte("SET sql_mode = ''"), results.Discard{}) // old rows may have a zero date
		for _, before := range slices.Backward(saved) {
			w.restore(before)
		}
	}
	return err
}

func (w grantWriter) run(statement string) error {
	err := w.session.Run([]byte(statement), results.Discard{})
	if err == nil {
		w.session.server.captureSystemWrite(statement)
	}
	return err
}

func (w grantWriter) read(table, condition string) (grantRows, error) {
	var c results.Collector
	err := w.session.Run([]byte("SELECT * FROM "+table+" WHERE "+condition), &c)
	found := grantRows{table: table, condition: condition}
	for _, row := range c.Rows {
		assignments := make([]string, len(row))
		for i := range row {
			value := "NULL"
			if !row[i].IsNull() {
				value = fmt.Sprintf("UNHEX('%X')", row[i].Text(nil))
			}
			if c.Names[i] == "User_attributes" { // a JSON column takes no binary string
				value = "CONVERT(" + value + " USING utf8mb4)"
			}
			assignments[i] = "`" + c.Names[i] + "` = " + value
		}
		found.rows = append(found.rows, strings.Join(assignments, ", "))
	}
	return found, err
}

// restore puts rows back. It goes on after an error, because on a full disk a statement can fail although it has changed
// its row.
func (w grantWriter) restore(before grantRows) {
	now, err := w.read(before.table, before.condition)
	switch {
	case err != nil, slices.Equal(now.rows, before.rows):
	case len(now.rows) == 1 && len(before.rows) == 1:
		w.run("UPDATE " + before.table + " SET " + before.rows[0] + " WHERE " + before.condition)
	default:
		if len(now.rows) > 0 {
			w.run("DELETE FROM " + before.table + " WHERE " + before.condition)
		}
		for _, row := range before.rows {
			w.run("INSERT INTO " + before.table + " SET " + row)
		}
	}
}
