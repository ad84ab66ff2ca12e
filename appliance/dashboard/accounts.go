package dashboard

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	mysql "github.com/pandabeardb/panda/wire/mysql/client"
)

// MySQL's error codes.
const (
	accessDenied      = 1045
	noDatabase        = 1046
	unknownDatabase   = 1049
	parseError        = 1064
	hostNotAllowed    = 1130
	tableAccessDenied = 1142
	wrongValue        = 1231
	notSupported      = 1235
	passwordExpired   = 1862
	accountLocked     = 3118
)

// An accountsRequest lists MySQL's accounts or the grants of one, or changes one.
type accountsRequest struct {
	Action   string `json:"action"` // "": list the accounts; grants, create, password, grant, revoke, drop
	User     string `json:"user"`
	Host     string `json:"host"`
	Password string `json:"password"`

	Privileges []string `json:"privileges"`
	Database   string   `json:"database"` // "": all
	Table      string   `json:"table"`    // "": all
	Grantable  bool     `json:"grantable"`
	Grant      string   `json:"grant"` // the Text of the grant to revoke
}

type account struct {
	User     string `json:"user"`
	Host     string `json:"host"`
	IsOpen   bool   `json:"open"` // it has no password
	IsLocked bool   `json:"locked"`
}

// A grant is a line of SHOW GRANTS, without the password's hash.
type grant struct {
	Text      string `json:"text"`
	Revocable bool   `json:"revocable"`

	privileges, level string
	grantable         bool
}

// grantablePrivileges are those that MySQL 5.5 and 8.4 share.
var grantablePrivileges = strings.Split("ALL PRIVILEGES,SELECT,INSERT,UPDATE,DELETE,CREATE,ALTER,DROP,INDEX,REFERENCES,CREATE VIEW,SHOW VIEW,TRIGGER,"+
	"EXECUTE,CREATE ROUTINE,ALTER ROUTINE,EVENT,LOCK TABLES,CREATE TEMPORARY TABLES,"+
	"PROCESS,RELOAD,REPLICATION CLIENT,REPLICATION SLAVE,SHOW DATABASES,CREATE USER,FILE,SHUTDOWN,SUPER", ",")

var (
	// plainGrant matches a grant whose parts are safe to use in a REVOKE. Grants on columns are not, since MySQL 5.5 does
	// not quote their names.
	plainGrant  = regexp.MustCompile("^GRANT ([A-Z_, ]+?) ON ((?:PROCEDURE |FUNCTION )?(?:\\*|(?:`[^`]*`)+)\\.(?:\\*|(?:`[^`]*`)+)) TO ")
	grantOption = regexp.MustCompile(` WITH GRANT OPTION( MAX_\w+ \d+)*$`)

	stringEscaper   = strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`)
	wildcardEscaper = strings.NewReplacer(`\`, `\\`, `_`, `\_`, `%`, `\%`)
)

// quoteString relies on the sql_mode and the character set of the pages' connection.
func quoteString(text string) string { return "'" + stringEscaper.Replace(text) + "'" }

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func hasCode(err error, code int) bool {
	e, ok := errors.AsType[*mysql.Error](err)
	return ok && e.Code == code
}

func manageAccounts(ctx context.Context, c *sqlClient, r accountsRequest) (any, error) {
	query := func(statement string) (*sqlResult, error) { return c.pages.query(ctx, "", statement) }
	name, password := quoteString(r.User)+"@"+quoteString(r.Host), quoteString(r.Password)
	if r.Password == "" && (r.Action == "create" || r.Action == "password") {
		return nil, errNoPassword
	}
	var err error
	switch r.Action {
	case "":
		return listAccounts(query)
	case "grants":
		grants, err := listGrants(query, name)
		return map[string]any{"grants": grants, "privileges": grantablePrivileges}, err
	case "create":
		_, err = query("CREATE USER " + name + " IDENTIFIED BY " + password)
	case "password":
		if _, err = query("ALTER USER " + name + " IDENTIFIED BY " + password); hasCode(err, parseError) { // MySQL 5.5
			_, err = query("SET PASSWORD FOR " + name + " = PASSWORD(" + password + ")")
		}
	case "grant":
		err = r.grant(query, name)
	case "revoke":
		err = r.revoke(query, name)
	case "drop":
		_, err = query("DROP USER " + name)
	default:
		err = fmt.Errorf("there is no action %q", r.Action)
	}
	return struct{}{}, err
}

// A querier runs a statement with the session's account.
type querier func(statement string) (*sqlResult, error)

// cell returns a row's value in the named column, or "".
func (r *sqlResult) cell(row []*string, column string) string {
	if i := slices.IndexFunc(r.Columns, func(c sqlColumn) bool { return strings.EqualFold(c.Name, column) }); i >= 0 && row[i] != nil {
		return *row[i]
	}
	return ""
}

// listAccounts lists only the session's own account if that may not read mysql.user.
func listAccounts(query querier) (any, error) {
	result, err := query("SELECT * FROM mysql.user ORDER BY User, Host")
	if hasCode(err, tableAccessDenied) {
		if result, err = query("SELECT CURRENT_USER() AS own"); err != nil {
			return nil, err
		}
		own := result.cell(result.Rows[0], "own")
		at := strings.LastIndexByte(own, '@')
		return map[string]any{"accounts": []account{{User: own[:max(at, 0)], Host: own[at+1:]}}, "only_own": true}, nil
	} else if err != nil {
		return nil, err
	}
	accounts := []account{}
	for _, row := range result.Rows {
		cell := func(column string) string { return result.cell(row, column) }
		usesPassword := cell("plugin") == "" || strings.HasSuffix(cell("plugin"), "_password")
		accounts = append(accounts, account{cell("User"), cell("Host"), usesPassword && cell("Password")+cell("authentication_string") == "", cell("account_locked") == "Y"})
	}
	return map[string]any{"accounts": accounts, "truncated": result.Truncated}, nil
}

func listGrants(query querier, name string) (grants []grant, err error) {
	result, err := query("SHOW GRANTS FOR " + name)
	if err != nil {
		return nil, err
	}
	for _, row := range result.Rows {
		line := result.cell(row, result.Columns[0].Name)
		g := grant{Text: line}
		if m := plainGrant.FindStringSubmatch(line); m != nil {
			g = grant{Text: m[1] + " ON " + m[2], privileges: m[1], level: m[2], grantable: grantOption.MatchString(line)}
			g.Revocable = g.grantable || g.privileges != "USAGE"
		}
		if g.grantable {
			g.Text += " WITH GRANT OPTION"
		}
		grants = append(grants, g)
	}
	return grants, nil
}

func (r *accountsRequest) grant(query querier, name string) error {
	if len(r.Privileges) == 0 || slices.ContainsFunc(r.Privileges, func(p string) bool { return !slices.Contains(grantablePrivileges, p) }) {
		return errors.New("choose at least one of the listed privileges")
	}
	level := "*.*"
	switch {
	case r.Database == "" && r.Table != "":
		return errors.New("choose the table's database")
	case r.Table != "":
		level = quoteName(r.Database) + "." + quoteName(r.Table)
	case r.Database != "": // at this level, the name is a pattern
		level = quoteName(wildcardEscaper.Replace(r.Database)) + ".*"
	}
	statement := "GRANT " + strings.Join(r.Privileges, ", ") + " ON " + level + " TO " + name
	if r.Grantable {
		statement += " WITH GRANT OPTION"
	}
	_, err := query(statement)
	return err
}

// revoke takes the statement's parts from the server, not from the request.
func (r *accountsRequest) revoke(query querier, name string) error {
	grants, err := listGrants(query, name)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(grants, func(g grant) bool { return g.Revocable && g.Text == r.Grant })
	if i < 0 {
		return errors.New("the account's grants have changed; refresh them")
	}
	g := grants[i]
	if g.privileges != "USAGE" {
		_, err = query("REVOKE " + g.privileges + " ON " + g.level + " FROM " + name)
	}
	if err == nil && g.grantable {
		_, err = query("REVOKE GRANT OPTION ON " + g.level + " FROM " + name)
	}
	return err
}
