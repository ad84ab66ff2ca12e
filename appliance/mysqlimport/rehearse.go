package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// A Refusal is an object of the source that panda cannot store.
type Refusal struct{ Object, Reason string }

// A RefusedError lists everything that prevents an import. The target is unchanged.
type RefusedError struct{ Refusals []Refusal }

func (e *RefusedError) Error() string {
	var b strings.Builder
	b.WriteString("panda cannot import the following; correct each cause on the source, or leave them out with --skip:")
	for _, r := range e.Refusals {
		fmt.Fprintf(&b, "\n  %s: %s", r.Object, r.Reason)
	}
	return b.String()
}

// rehearse creates the schema and the accounts in a temporary server, and returns a *RefusedError if any of it fails.
func (im *importer) rehearse(ctx context.Context, sc *schema, accounts []*account) error {
	scratch, stop, err := im.startScratch(ctx)
	if err != nil {
		return fmt.Errorf("the temporary server that checks the schema: %w", err)
	}
	defer stop()
	refusals := slices.Clone(sc.refusals)
	refuse := func(object, reason string) {
		if !slices.ContainsFunc(refusals, func(r Refusal) bool { return r.Object == object }) {
			refusals = append(refusals, Refusal{object, reason})
		}
	}
	c := &creator{conn: scratch, schema: sc, strict: im.source.isNewer(), failed: func(object string, err error) error {
		e, answered := errors.AsType[*client.Error](err)
		if !answered {
			return err
		}
		refuse(object, strings.Join(strings.Fields(e.Error()), " "))
		return nil
	}}
	if err := errors.Join(dropDatabases(scratch, sc.databaseNames()), c.createTables()); err != nil {
		return err
	}
	for _, t := range sc.tables {
		reason, err := checkCreated(scratch, t)
		if reason != "" {
			refuse(t.String(), reason)
		} else if err = c.check(t.String(), err); err != nil {
			return err
		}
	}
	for _, a := range accounts {
		if a.refusal != "" {
			refuse("account "+a.String(), a.refusal)
		}
	}
	harmless := map[string]bool{}
	for _, p := range sc.programs {
		name, err := missingFunction(im.source.conn, scratch, p, harmless)
		if err != nil {
			return err
		} else if name != "" {
			refuse(p.String(), "it calls "+name+"(), which panda does not have")
		}
	}
	accounts = slices.DeleteFunc(slices.Clone(accounts), func(a *account) bool {
		return a.isTooLong(scratch.is8) || scratch.is8 && a.accountName == accountName{"root", "localhost"} // the connection needs its privileges
	})
	if err := createAccounts(scratch, accounts); err != nil { // a view needs the definers of the views that it reads
		return err
	}
	if err := c.createPrograms(true); err != nil || len(refusals) == 0 {
		return err
	}
	return &RefusedError{refusals}
}

var functionCall = regexp.MustCompile(`[^\w$.@\x80-\x{10FFFF}]([A-Za-z_]\w*)\(`)

// missingFunction returns the name of a built-in or loadable function that a program calls and panda lacks. CREATE
// would not report the missing function, but would assume that the call refers to a stored function that does not exist
// yet. The map `harmless` caches the names that have passed this check.
func missingFunction(source, scratch *conn, p *program, harmless map[string]bool) (string, error) {
	for _, match := range functionCall.FindAllStringSubmatch(maskQuoted(p.create), -1) {
		name := strings.ToUpper(match[1])
		if harmless[name] {
			continue
		}
		var builtIn [2]bool
		for i, c := range []*conn{source, scratch} {
			err := c.exec("USE information_schema; PREPARE probe FROM 'SELECT " + name + "()'")
			if _, answered := errors.AsType[*client.Error](err); err != nil && !answered {
				return "", err
			}
			builtIn[i] = err == nil || hasCode(err, codeParameterCount) || hasCode(err, codeCannotInitializeUDF) || i == 1 && hasCode(err, codeSyntax)
		}
		if builtIn[0] && !builtIn[1] {
			return name, nil
		}
		harmless[name] = true
	}
	return "", nil
}

// checkCreated returns how a table differs from its definition on the source.
func checkCreated(c *conn, t *table) (difference string, err error) {
	columns, err := c.readColumns(t.objectName)
	if err != nil {
		return "", err
	}
	if difference = c.compareColumns(t.columns, columns); difference != "" || !t.hasRows() {
		return difference, nil
	}
	if err := c.exec("INSERT IGNORE INTO " + t.quoted() + " VALUES ()"); hasCode(err, codeReadOnlyTable) {
		return "it would be read-only, like any table with an index in a collation such as latin2_czech_cs", nil
	}
	return "", nil // a row of defaults may fail for many harmless reasons
}

// compareColumns compares the source's columns with those that were read through c.
func (c *conn) compareColumns(source, target []column) string {
	if len(source) != len(target) {
		return fmt.Sprintf("it has %d columns on the source and %d on the target", len(source), len(target))
	}
	for i, want := range source {
		if want != target[i] && !(c.is8 && want.asShownBy8() == target[i].asShownBy8()) {
			return fmt.Sprintf("a column is %q on the source and %q on the target", want, target[i])
		}
	}
	return ""
}

// startScratch starts a server on an empty data directory, on a socket that only the current user can access.
func (im *importer) startScratch(ctx context.Context) (c *conn, stop func(), err error) {
	dir, err := os.MkdirTemp(im.config.TempDir, "panda-import-")
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			os.RemoveAll(dir)
		}
	}()
	data, socket := filepath.Join(dir, "data"), filepath.Join(dir, "s")
	if err := os.Mkdir(data, 0o700); err != nil {
		return nil, nil, err
	}
	version := "5.5"
	if im.target.is8 {
		version = "8.4"
	}
	options, exit := mysqld.Read([]string{"--no-defaults", "--datadir=" + data, "--socket=" + socket, "--skip-networking", "--max-allowed-packet=1G",
		"--innodb-flush-log-at-trx-commit=2", "--innodb-buffer-pool-size=32M", "--skip-log-bin", "--panda-mysql-version=" + version,
		"--lower-case-table-names=" + cmp.Or(im.target.variables["lower_case_table_names"], "0")})
	if exit != nil {
		return nil, nil, errors.New(strings.TrimSpace(exit.Stderr))
	}
	server, err := mysqld.Open(options, func() {})
	if err != nil {
		return nil, nil, err
	}
	if c, err = dial(ctx, "check", &Endpoint{Network: "unix", Address: socket, User: "root"}); err != nil {
		return nil, nil, errors.Join(err, server.Close())
	}
	return c, func() {
		c.close()
		server.Close() // its files are removed, whatever their state
		os.RemoveAll(dir)
	}, nil
}
