package frm

import (
	"crypto/md5"
	"fmt"
	"strings"
)

const viewMagic = "TYPE=VIEW"

// A View is the content of a view's .frm file.
type View struct {
	Query     string // normalized, with fully qualified names; Text returns it in UTF-8
	Source    string // as it was typed
	Body      string // Query in UTF-8, with string literals as they were typed
	Updatable bool
	Algorithm int // 0: UNDEFINED, 1: TEMPTABLE, 2: MERGE
	Definer   Account
	Security  int    // 0: INVOKER, 1 and 2: DEFINER
	Check     int    // WITH CHECK OPTION; 1: LOCAL, 2: CASCADED
	Made      string // creation date and time
	Version   int    // of the file

	ClientCharset, ConnectionCollation string
}

// An Account is the definer of a view or trigger.
type Account struct{ User, Host string }

// String formats the account as in SQL.
func (a Account) String() string {
	return string(Identifier(append(Identifier(nil, a.User), '@'), a.Host))
}

// ParseView reads the .frm file of a view.
func ParseView(data []byte) (*View, error) {
	l, err := parseLines(data, "VIEW")
	if err != nil {
		return nil, err
	}
	v := &View{
		Query: l.text("query"), Source: l.text("source"), Body: l.text("view_body_utf8"),
		Updatable: l.number("updatable") != 0, Algorithm: l.number("algorithm"),
		Definer: Account{l["definer_user"], l["definer_host"]}, Security: l.number("suid"),
		Check: l.number("with_check_option"), Made: l["timestamp"], Version: l.number("create-version"),
		ClientCharset: l["client_cs_name"], ConnectionCollation: l["connection_cl_name"],
	}
	if v.Query == "" {
		return nil, fmt.Errorf("%w: the view has no query", ErrDamaged)
	}
	var wrong []string
	if sum, ok := l["md5"]; ok && sum != fmt.Sprintf("%x", md5.Sum([]byte(v.Query))) {
		wrong = append(wrong, "md5")
	}
	if sum, ok := l[sumName]; ok && sum != sumView(*v) {
		wrong = append(wrong, sumName)
	}
	if wrong != nil {
		return nil, fmt.Errorf("%w: the view does not match its checksum; restore the file or use CREATE OR REPLACE VIEW, "+
			"or, if you edited it, remove its line %s", ErrDamaged, strings.Join(wrong, " and its line "))
	}
	return v, nil
}

// sumView returns the checksum of a view. It leaves out the definer, which administrators replace with sed.
func sumView(v View) string {
	v.Definer = Account{}
	return sumText(AppendView(nil, &v))
}

// AppendCheckedView is AppendView with a checksum. The checksum comes first, so that a truncated file still has it.
func AppendCheckedView(dst []byte, v *View) []byte {
	return append(fmt.Appendf(dst, "%s\n%s=%s", viewMagic, sumName, sumView(*v)), AppendView(nil, v)[len(viewMagic):]...)
}

// AppendView appends the file of a view, as MySQL 5.5 writes it.
func AppendView(dst []byte, v *View) []byte {
	updatable := 0
	if v.Updatable {
		updatable = 1
	}
	return fmt.Appendf(dst, viewMagic+"\nquery=%s\nmd5=%x\nupdatable=%d\nalgorithm=%d\ndefiner_user=%s\ndefiner_host=%s\n"+
		"suid=%d\nwith_check_option=%d\ntimestamp=%s\ncreate-version=%d\nsource=%s\nclient_cs_name=%s\nconnection_cl_name=%s\nview_body_utf8=%s\n",
		escaper.Replace(v.Query), md5.Sum([]byte(v.Query)), updatable, v.Algorithm, v.Definer.User, v.Definer.Host,
		v.Security, v.Check, v.Made, v.Version, escaper.Replace(v.Source), v.ClientCharset, v.ConnectionCollation, escaper.Replace(v.Body))
}

// AppendCreateView appends a view's SHOW CREATE VIEW text with fully qualified names, as it is shown from another
// database.
func AppendCreateView(dst []byte, v *View, schema, name string) []byte {
	algorithms := []string{"UNDEFINED", "TEMPTABLE", "MERGE"}
	security := "DEFINER"
	if v.Security == 0 {
		security = "INVOKER"
	}
	dst = fmt.Appendf(dst, "CREATE ALGORITHM=%s DEFINER=%s SQL SECURITY %s VIEW ", algorithms[v.Algorithm%len(algorithms)], v.Definer, security)
	dst = Identifier(append(Identifier(dst, schema), '.'), name)
	dst = append(append(dst, " AS "...), v.Text()...)
	return append(dst, []string{"", " WITH LOCAL CHECK OPTION", " WITH CASCADED CHECK OPTION"}[v.Check%3]...)
}

// Uses reports whether the view's query refers to a table or view.
func (v *View) Uses(schema, name string) bool {
	return strings.Contains(v.Text(), string(Identifier(append(Identifier(nil, schema), '.'), name)))
}
