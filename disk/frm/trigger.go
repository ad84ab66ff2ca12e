package frm

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// A Trigger is an entry of a table's .TRG file.
type Trigger struct {
	Create  string // CREATE TRIGGER …, in the client's character set
	SQLMode uint64 // the mode in which it runs
	Definer string // user@host

	ClientCharset, ConnectionCollation, SchemaCollation string
}

// ParseTriggers reads a .TRG file.
func ParseTriggers(data []byte) (triggers []Trigger, err error) {
	l, err := parseLines(data, "TRIGGERS")
	if err != nil {
		return nil, err
	}
	modes := strings.Fields(l["sql_modes"])
	definers, clients := l.list("definers"), l.list("client_cs_names")
	connections, schemas := l.list("connection_cl_names"), l.list("db_cl_names")
	at := func(list []string, i int) string {
		if i < len(list) {
			return list[i]
		}
		return "" // older servers do not write it
	}
	for i, text := range l.list("triggers") {
		t := Trigger{Create: text, Definer: at(definers, i), ClientCharset: at(clients, i), ConnectionCollation: at(connections, i), SchemaCollation: at(schemas, i)}
		if mode := at(modes, i); mode != "" {
			if t.SQLMode, err = strconv.ParseUint(mode, 10, 64); err != nil {
				return nil, fmt.Errorf("%w: a trigger's mode is %q", ErrDamaged, mode)
			}
		}
		triggers = append(triggers, t)
	}
	if sum, ok := l[sumName]; ok && sum != sumTriggers(triggers) {
		return nil, fmt.Errorf("%w: the triggers do not match their checksum; restore the file, or, if you edited it, remove its line %s", ErrDamaged, sumName)
	}
	return triggers, nil
}

var triggerKeyword = regexp.MustCompile(`(?i)trigger`)

// sumTriggers returns the checksum of the triggers. It omits the definers, which administrators often replace with sed.
func sumTriggers(triggers []Trigger) string {
	var text []byte
	for _, t := range triggers {
		if at := triggerKeyword.FindStringIndex(t.Create); at != nil {
			t.Create = t.Create[at[0]:]
		}
		text = fmt.Appendln(text, t.Create, t.SQLMode, t.ClientCharset, t.ConnectionCollation, t.SchemaCollation)
	}
	return sumText(text)
}

// AppendCheckedTriggers is like AppendTriggers, but adds a checksum. The checksum comes first, so that a truncated file
// still has it.
func AppendCheckedTriggers(dst []byte, triggers []Trigger) []byte {
	return appendTriggerLines(fmt.Appendf(dst, "TYPE=TRIGGERS\n%s=%s\n", sumName, sumTriggers(triggers)), triggers)
}

// AppendTriggers appends a .TRG file, as MySQL 5.5 writes it.
func AppendTriggers(dst []byte, triggers []Trigger) []byte {
	return appendTriggerLines(append(dst, "TYPE=TRIGGERS\n"...), triggers)
}

func appendTriggerLines(dst []byte, triggers []Trigger) []byte {
	column := func(of func(*Trigger) string) (list []string) {
		for i := range triggers {
			list = append(list, of(&triggers[i]))
		}
		return list
	}
	dst = appendList(dst, "triggers", column(func(t *Trigger) string { return t.Create }))
	modes := column(func(t *Trigger) string { return strconv.FormatUint(t.SQLMode, 10) })
	dst = append(append(append(dst, "sql_modes="...), strings.Join(modes, " ")...), '\n')
	dst = appendList(dst, "definers", column(func(t *Trigger) string { return t.Definer }))
	dst = appendList(dst, "client_cs_names", column(func(t *Trigger) string { return t.ClientCharset }))
	dst = appendList(dst, "connection_cl_names", column(func(t *Trigger) string { return t.ConnectionCollation }))
	return appendList(dst, "db_cl_names", column(func(t *Trigger) string { return t.SchemaCollation }))
}

// ParseTriggerTable parses a .TRN file, which is named after a trigger, and returns the trigger's table.
func ParseTriggerTable(data []byte) (string, error) {
	l, err := parseLines(data, "TRIGGERNAME")
	return l.text("trigger_table"), err
}

// AppendTriggerTable appends a .TRN file, as MySQL 5.5 writes it.
func AppendTriggerTable(dst []byte, table string) []byte {
	return append(append(append(dst, "TYPE=TRIGGERNAME\ntrigger_table="...), escaper.Replace(table)...), '\n')
}
