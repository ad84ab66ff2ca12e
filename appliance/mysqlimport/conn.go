package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

const (
	connectTimeout = 10 * time.Second
	utf8General    = 33 // the collation of identifiers
)

// MySQL's error codes that change what the import does.
const (
	codeReadOnlyTable       = 1036
	codeDatabaseDenied      = 1044
	codeAccessDenied        = 1045
	codeUnknownDatabase     = 1049
	codeSyntax              = 1064
	codeCannotInitializeUDF = 1123
	codeTableDenied         = 1142
	codeNoSuchTable         = 1146
	codeLockWaitTimeout     = 1205
	codeNeedsSuper          = 1227
	codeOptionPrevents      = 1290 // read-only or skip-grant-tables
	codeUnsafeRoutine       = 1418
	codeParameterCount      = 1582
)

// sessionSettings make both servers exchange values unconverted, and keep them from timing out during a long copy.
const sessionSettings = "SET NAMES utf8; SET character_set_results = binary, time_zone = '+00:00', sql_mode = '', autocommit = 1, completion_type = 0, " +
	"sql_quote_show_create = 1, sql_big_selects = 1, sql_safe_updates = 0, sql_select_limit = 18446744073709551615, " +
	"wait_timeout = 2147483, net_write_timeout = 86400, net_read_timeout = 86400" +
	" /*M!100101 , max_statement_time = 0 */ /*!50708 , max_execution_time = 0 */"

// A conn is a client connection that ends when its context does.
type conn struct {
	client *client.Conn
	socket net.Conn
	side   string // "source" or "target", for errors
	unbind func() bool
	is8    bool // the server is MySQL 8, or panda with the personality 8.4
}

func dial(ctx context.Context, side string, e *Endpoint) (*conn, error) {
	encryption, err := e.tlsConfig()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	socket, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, e.Network, e.Address)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	c := &conn{socket: socket, side: side, unbind: context.AfterFunc(ctx, func() { socket.Close() })}
	if c.client, err = client.LoginWith(socket, client.Options{User: e.User, Password: e.Password, Collation: utf8General, Timeout: connectTimeout, TLS: encryption}); err != nil {
		c.close()
		if _, answered := errors.AsType[*client.Error](err); !answered && !e.TLS {
			err = fmt.Errorf("%w (is %s the port of a MySQL server?)", err, e.Address)
		}
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	if err := c.exec(sessionSettings); err != nil {
		c.close()
		return nil, err
	}
	if c.is8 = c.exec("DO @@default_collation_for_utf8mb4") == nil; c.is8 {
		c.exec("SET show_gipk_in_create_table_and_information_schema = ON") // unknown to the servers that generate no keys
	}
	return c, nil
}

// The vocabularies of replication. MySQL 8.4 has only the new one.
var (
	newTerms       = strings.NewReplacer("SHOW MASTER", "SHOW BINARY LOG", "SLAVE", "REPLICA", "MASTER", "SOURCE")
	oldColumnNames = strings.NewReplacer("source", "master", "replica_", "slave_")
)

// inOwnTerms translates a replication statement without values for the server.
func (c *conn) inOwnTerms(statement string) string {
	if v := c.client.Version; c.is8 && !strings.HasPrefix(v, "8.0.") && !strings.HasPrefix(v, "8.1.") {
		return newTerms.Replace(statement)
	}
	return statement
}

// IsAccessDenied reports whether a server refused the user or the password.
func IsAccessDenied(err error) bool { return hasCode(err, codeAccessDenied) }

// CheckLogin connects to a server and disconnects.
func CheckLogin(ctx context.Context, e *Endpoint) error {
	c, err := dial(ctx, "login", e)
	c.close()
	return err
}

// close ends the connection, which releases its locks. It accepts nil.
func (c *conn) close() {
	if c == nil {
		return
	}
	c.unbind()
	if c.client != nil {
		c.client.Close()
	}
}

func hasCode(err error, code int) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Code == code
}

// A rowReader is the client.Output that conn.each uses.
type rowReader struct {
	columns []client.Column
	row     func(columns []client.Column, values [][]byte) error
}

func (r *rowReader) Columns(columns []client.Column) error { r.columns = columns; return nil }
func (r *rowReader) End(client.Status) error               { return nil }

func (r *rowReader) Row(values [][]byte) error {
	if r.row == nil {
		return nil
	}
	return r.row(r.columns, values)
}

// each runs statements and passes every row to the callback, which may be nil. If the callback fails, the connection is
// unusable.
func (c *conn) each(statements []byte, row func(columns []client.Column, values [][]byte) error) error {
	if err := c.client.Run(statements, &rowReader{row: row}); err != nil {
		return fmt.Errorf("%s: %w", c.side, err)
	}
	return nil
}

func (c *conn) exec(statements string) error { return c.each([]byte(statements), nil) }

// A record is a row by lower-case column names. NULL values are absent.
type record map[string]string

func (c *conn) records(query string) (list []record, err error) {
	err = c.each([]byte(query), func(columns []client.Column, values [][]byte) error {
		r := make(record, len(values))
		for i, v := range values {
			if v != nil {
				r[strings.ToLower(columns[i].Name)] = string(v)
			}
		}
		list = append(list, r)
		return nil
	})
	return list, err
}

// record returns the first row, or nil.
func (c *conn) record(query string) (record, error) {
	list, err := c.records(query)
	if len(list) == 0 {
		return nil, err
	}
	return list[0], err
}

// column returns the first value of each row.
func (c *conn) column(query string) (list []string, err error) {
	err = c.each([]byte(query), func(_ []client.Column, values [][]byte) error {
		list = append(list, string(values[0]))
		return nil
	})
	return list, err
}

// value returns the value of an expression; NULL is "".
func (c *conn) value(expression string) (string, error) {
	list, err := c.column("SELECT " + expression)
	if len(list) == 0 {
		return "", err
	}
	return list[0], err
}

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func quoteString(text string) string { return string(appendString(nil, []byte(text))) }

func appendString(dst, text []byte) []byte {
	dst = append(dst, '\'')
	start := 0
	for i, b := range text {
		if b == '\'' || b == '\\' {
			dst = append(append(dst, text[start:i]...), '\\')
			start = i
		}
	}
	return append(append(dst, text[start:]...), '\'')
}
