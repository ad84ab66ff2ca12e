package mysqld

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A trial compiles the views and stored programs of a directory under the personalities before and after a conversion,
// and lists the differences. It executes none of them.

// A trialDir presents a directory with a personality that is not recorded in it. A server on it must not open the
// accounts, because that would upgrade the grant tables.
type trialDir struct {
	*datadir.Dir
	personality personality.Personality
}

func (d trialDir) Personality() personality.Personality { return d.personality }

// A storedObject is a view or a stored program.
type storedObject struct {
	kind, schema, name, body string
	before, after            outcome
}

// An outcome is how one personality compiles a storedObject.
type outcome struct {
	err     error
	columns []results.Column // of a view
	calls   int              // of a function: how many of the two spellings of its unqualified name, plain and quoted, call it
}

func (o *storedObject) String() string { return o.kind + " " + o.schema + "." + o.name }
func (o *storedObject) quoted() string { return quoteName(o.schema) + "." + quoteName(o.name) }

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func listTrial(dir *datadir.Dir, to personality.Personality, out io.Writer) error {
	var objects []*storedObject
	err := withCatalog(dir, nil, func(s *sql.Session) error {
		rows, err := queryTexts(s, "SELECT kind, db, object, body FROM "+storedCode+" ORDER BY 1, 2, 3")
		for _, r := range rows {
			o := &storedObject{kind: r[0], schema: r[1], name: r[2], body: r[3]}
			objects = append(objects, o)
			if o.before = o.prepare(s); o.kind != "view" {
				o.before.err, o.after.err = o.parse(s, dir.Personality()), o.parse(s, to)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	err = withCatalog(trialDir{dir, to}, nil, func(s *sql.Session) error {
		for _, o := range objects {
			parsed := o.after.err
			o.after = o.prepare(s)
			o.after.err = cmp.Or(o.after.err, parsed)
		}
		return nil
	})
	if err == nil {
		printTrial(objects, out)
	}
	return err
}

func (o *storedObject) prepare(s *sql.Session) (result outcome) {
	switch {
	case o.kind == "view":
		result.columns, result.err = prepareColumns(s, "SELECT * FROM "+o.quoted())
	case o.kind == "function" && s.Use(o.schema) == nil:
		// Only a stored function answers a wrong number of arguments with this code. One of the two numbers is wrong.
		for _, name := range []string{o.name, quoteName(o.name)} {
			for _, arguments := range []string{"()", "(NULL)"} {
				_, err := prepareColumns(s, "SELECT "+name+arguments)
				if e, ok := errors.AsType[*errno.Error](err); ok && e.Code == errno.SpWrongNoOfArgs {
					result.calls++
					break
				}
			}
		}
	}
	return result
}

func prepareColumns(s *sql.Session, query string) ([]results.Column, error) {
	p, err := s.Prepare([]byte(query))
	if err != nil {
		return nil, err
	}
	defer p.Close()
	return p.Columns(), nil
}

// parse parses a stored program's definition under its own sql_mode and character set.
func (o *storedObject) parse(s *sql.Session, p personality.Personality) error {
	rows, err := queryTexts(s, "SHOW CREATE "+o.kind+" "+o.quoted())
	if err != nil {
		return err
	}
	mode, definition := rows[0][1], rows[0][2:]
	if o.kind == "event" { // its time zone comes first
		definition = definition[1:]
	}
	if _, err := queryTexts(s, "SET sql_mode = '"+mode+"'"); err != nil {
		return err
	}
	options := programs.ParserOptions(s.Variables().Mode, collation.DefaultOf(definition[1]))
	options.Personality = p
	_, _, err = parser.Parse([]byte(definition[0]), options)
	_, reset := queryTexts(s, "SET sql_mode = DEFAULT")
	return cmp.Or(err, reset)
}

func printTrial(objects []*storedObject, out io.Writer) {
	var hidden, failing, retyped []string
	for _, o := range objects {
		if o.after.calls < o.before.calls {
			hidden = append(append(hidden, o.String()), o.callers(objects)...)
		}
		switch {
		case o.before.err != nil:
		case o.after.err != nil:
			failing = append(failing, fmt.Sprintf("%s: %s", o, strings.Join(strings.Fields(o.after.err.Error()), " ")))
		default:
			retyped = append(retyped, o.retypedColumns()...)
		}
	}
	printList(out, "A built-in function will hide these functions; write the database's name in each call, also in applications", hidden)
	printList(out, "These will fail; views were tried with the new default sql_mode", failing)
	printList(out, "These columns of views get another type", retyped)
}

// callers describes the objects that call a function by its unqualified name. It searches their text, so that it also
// finds a call in the string of a PREPARE.
func (o *storedObject) callers(objects []*storedObject) (lines []string) {
	const quote = "[`\"]?"
	call := regexp.MustCompile(`(?is)(^|[^\w$.` + "`" + `"]|[^.]["` + "`" + `])` + regexp.QuoteMeta(o.name) + quote + `(\s|/\*.*?\*/)*\(`)
	for _, caller := range objects {
		if caller.schema == o.schema && call.MatchString(" "+caller.body) {
			lines = append(lines, "  called by "+caller.String())
		}
	}
	return lines
}

func (o *storedObject) retypedColumns() (lines []string) {
	for i := range min(len(o.before.columns), len(o.after.columns)) {
		c := &o.before.columns[i]
		if before, after := describeType(&c.Type), describeType(&o.after.columns[i].Type); before != after {
			lines = append(lines, fmt.Sprintf("%s.%s.%s: %s becomes %s", o.schema, o.name, c.Name, before, after))
		}
	}
	return lines
}

// describeType names what decides how a value is printed and compared. It leaves out lengths, which change for most
// expressions.
func describeType(t *values.Type) string {
	switch class := t.Class(); {
	case t.IsTemporal() && t.Fraction > 0:
		return fmt.Sprintf("a time with %d decimals", t.Fraction)
	case t.IsTemporal():
		return "a date or time"
	case class == values.ClassDecimal && t.Decimals > 0:
		return fmt.Sprintf("a number with %d decimals", t.Decimals)
	case class == values.ClassDecimal || class == values.ClassInt:
		return "an integer"
	case class == values.ClassDouble:
		return "a floating-point number"
	case t.Collation == collation.Binary:
		return "a binary string"
	}
	return "text"
}
