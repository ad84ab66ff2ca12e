package programs

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// SelectEvents is the query whose rows EventFromRow accepts.
const SelectEvents = "SELECT db,name,body,definer,execute_at,interval_value,interval_field,created,modified,last_executed,starts,ends,status," +
	"on_completion,sql_mode+0,comment,originator,time_zone,character_set_client,collation_connection,db_collation,body_utf8 FROM mysql.event"

// EventFromRow builds an event from a row of mysql.event, which stores the schedule in UTC.
func EventFromRow(row []values.Value) *EventDefinition {
	t := func(i int) string { return string(row[i].Text(nil)) }
	when := func(i int, zone *time.Location) time.Time {
		at, _ := time.ParseInLocation(time.DateTime, t(i), zone)
		return at
	}
	d := &EventDefinition{
		Attributes: Attributes{Definer: t(3), Mode: eval.Mode(row[14].Uint()), Client: collation.DefaultOf(t(18)), Connection: collation.ByName(t(19)),
			SchemaCollation: collation.ByName(t(20)), Created: when(7, time.Local), Modified: when(8, time.Local)},
		Schema: t(0), Name: t(1), Body: storedBody(t(2), t(21), t(18)), Every: int(row[5].Int()), Status: t(12), Preserve: t(13) == "PRESERVE", Comment: []byte(t(15)),
		Originator: uint32(row[16].Uint()), Zone: t(17),
	}
	if unit := slices.Index(unitNames[:], t(6)); unit > 0 {
		d.Unit = ast.Unit(unit)
	}
	zone, _, ok := values.ParseTimeZone(d.Zone)
	if !ok {
		zone = time.Local
	}
	for i, at := range map[int]*time.Time{4: &d.At, 9: &d.LastExecuted, 10: &d.Starts, 11: &d.Ends} {
		if !row[i].IsNull() {
			*at = when(i, time.UTC).In(zone)
		}
	}
	return d
}

// ReplaceSQL returns the statement that stores the event in mysql.event.
func (d *EventDefinition) ReplaceSQL() string {
	return "REPLACE INTO mysql.event VALUES (" + strings.Join(d.literals(), ",") + ")"
}

// UpdateSQL returns the statement that stores the event in the row of another one. That renames an event in one write,
// so that a crash neither loses nor doubles it.
func (d *EventDefinition) UpdateSQL(old *EventDefinition) string {
	assignments := d.literals()
	for i, column := range eventColumns {
		assignments[i] = column + "=" + assignments[i]
	}
	return "UPDATE mysql.event SET " + strings.Join(assignments, ",") + old.whereClause()
}

var eventColumns = strings.Fields(`db name body definer execute_at interval_value interval_field created modified last_executed starts ends status
	on_completion sql_mode comment originator time_zone character_set_client collation_connection db_collation body_utf8`)

// literals returns the values of eventColumns.
func (d *EventDefinition) literals() []string {
	client, connection, schemas := d.Collations()
	completion := "DROP"
	if d.Preserve {
		completion = "PRESERVE"
	}
	every, unit := "NULL", "NULL"
	if d.Unit != ast.UnitNone {
		every, unit = strconv.Itoa(d.Every), quoteString(unitNames[d.Unit])
	}
	utc := func(t time.Time) string {
		if t.IsZero() {
			return "NULL"
		}
		return quoteString(t.UTC().Format(time.DateTime))
	}
	return []string{quoteString(d.Schema), quoteString(d.Name), quoteString(d.Body), quoteString(d.Definer), utc(d.At), every, unit,
		quoteString(d.Created.Local().Format(time.DateTime)), quoteString(d.Modified.Local().Format(time.DateTime)), utc(d.LastExecuted), utc(d.Starts), utc(d.Ends),
		quoteString(d.Status), quoteString(completion), quoteString(storedMode(d.Mode)), quoteString(string(d.Comment)), strconv.Itoa(int(d.Originator)), quoteString(d.Zone),
		quoteString(client), quoteString(connection), quoteString(schemas), quoteString(FromClient(d.Body, d.Client))}
}

// DeleteSQL returns the statement that removes the event from mysql.event.
func (d *EventDefinition) DeleteSQL() string {
	return "DELETE FROM mysql.event" + d.whereClause()
}

func (d *EventDefinition) whereClause() string {
	return " WHERE db=" + quoteString(d.Schema) + " AND name=" + quoteString(d.Name)
}
