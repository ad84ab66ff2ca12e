package mysqlimport

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A server is one side of an import: a control connection, and the global variables at its start.
type server struct {
	*conn
	endpoint   *Endpoint
	variables  map[string]string
	isPanda    bool   // whichever version it reports
	forTarget8 bool   // definitions and accounts are read for a target with the personality 8.4
	zoneProbe  string // two times in the system time zone, whose name is ambiguous
}

func connect(ctx context.Context, side string, e *Endpoint) (*server, error) {
	c, err := dial(ctx, side, e)
	if err != nil {
		return nil, err
	}
	list, err := c.records("SHOW GLOBAL VARIABLES")
	if err != nil {
		c.close()
		return nil, err
	}
	s := &server{conn: c, endpoint: e, variables: map[string]string{}}
	for _, r := range list {
		s.variables[r["variable_name"]] = r["value"]
	}
	s.variables["tx_isolation"] = cmp.Or(s.variables["tx_isolation"], s.variables["transaction_isolation"])
	s.forTarget8 = c.is8
	s.isPanda = strings.Contains(s.variables["version"], "panda") || c.exec("DO @@panda_reported_version") == nil
	s.zoneProbe, err = c.value(fmt.Sprintf("CONCAT(CONVERT_TZ('%d-01-15', '+00:00', 'SYSTEM'), CONVERT_TZ('%[1]d-07-15', '+00:00', 'SYSTEM'))", time.Now().Year()))
	if err != nil {
		c.close()
		return nil, err
	}
	return s, nil
}

func (s *server) isMariaDB() bool { return strings.Contains(s.variables["version"], "MariaDB") }

// isNewer reports whether the server has features that MySQL 5.5 lacks.
func (s *server) isNewer() bool {
	return s.isMariaDB() || !strings.HasPrefix(s.variables["version"], "5.5.")
}

// forgetMaster returns the statement that removes a slave's settings. MySQL has the keyword ALL since 5.5.16. Panda
// always has it, but skips the version comment if it behaves like 5.5.9.
func (s *server) forgetMaster() string {
	if s.isPanda {
		return "RESET SLAVE ALL"
	}
	return "RESET SLAVE /*!50516 ALL */"
}

func (s *server) checkVersion() error {
	v := s.variables["version"]
	if s.is8 && !s.forTarget8 {
		return fmt.Errorf("the %s has version %s, but the target behaves like MySQL 5.5, which has other collations, constraints and accounts. "+
			"Start the target on a new directory with --mysql-version 8.4 (for panda mysqld: --panda-mysql-version=8.4), or convert its directory with panda convert", s.side, v)
	}
	if s.is8 && strings.HasPrefix(v, "8.") || s.isMariaDB() || strings.HasPrefix(v, "5.5.") || strings.HasPrefix(v, "5.6.") || strings.HasPrefix(v, "5.7.") {
		return nil
	}
	return fmt.Errorf("the %s has version %s; MySQL 5.5 to 8.4 and MariaDB can be imported", s.side, v)
}

// checkPrivileges refuses an account that lacks global privileges. A server would silently hide objects from such an
// account.
func (s *server) checkPrivileges(needed ...string) error {
	grants, err := s.column("SHOW GRANTS")
	if hasCode(err, codeOptionPrevents) { // skip-grant-tables
		return nil
	} else if err != nil {
		return err
	}
	var held []string
	for _, g := range grants {
		if list, _, global := strings.Cut(strings.TrimPrefix(g, "GRANT "), " ON *.* TO "); global {
			held = append(held, strings.Split(strings.Replace(list, "BINLOG MONITOR", "REPLICATION CLIENT", 1), ", ")...)
		}
	}
	missing := slices.DeleteFunc(slices.Clone(needed), func(p string) bool {
		return slices.Contains(held, p) || slices.Contains(held, "ALL PRIVILEGES")
	})
	if len(missing) == 0 {
		return nil
	}
	return s.lacksPrivileges(missing...)
}

// lacksPrivileges returns an error with the statement that grants the privileges.
func (s *server) lacksPrivileges(missing ...string) error {
	user, err := s.value("CURRENT_USER()")
	if err != nil {
		return err
	}
	return fmt.Errorf("the %s's account lacks privileges: GRANT %s ON *.* TO %s", s.side, strings.Join(missing, ", "), parseAccountName(user).quoted())
}

// checkDistinct fails if the source and the target are the same server. It detects that with a named lock.
func checkDistinct(source, target *server) error {
	name := quoteString("panda import " + rand.Text())
	if _, err := target.value("GET_LOCK(" + name + ", 0)"); err != nil {
		return err
	}
	free, err := source.value("IS_FREE_LOCK(" + name + ")")
	if err == nil && free == "0" {
		return errors.New("the source and the target are the same server")
	}
	return errors.Join(err, target.exec("DO RELEASE_LOCK("+name+")"))
}

// withGlobal temporarily sets a global variable, and calls `do`.
func (c *conn) withGlobal(name, value string, do func() error) error {
	before, err := c.value("@@global." + name)
	if err != nil {
		return err
	}
	if err := c.exec("SET GLOBAL " + name + " = " + value); err != nil {
		return err
	}
	return errors.Join(do(), c.exec("SET GLOBAL "+name+" = "+before))
}

// dialWriters opens connections that accept rows of any size. A session keeps the max_allowed_packet that was in effect
// when it connected.
func (s *server) dialWriters(ctx context.Context, n int) (conns []*conn, err error) {
	err = s.withGlobal("max_allowed_packet", "1073741824", func() error {
		for range n {
			c, err := dial(ctx, s.side, s.endpoint)
			if err != nil {
				return err
			}
			conns = append(conns, c)
		}
		return nil
	})
	if err != nil {
		closeAll(conns)
		return nil, err
	}
	return conns, nil
}

func closeAll(conns []*conn) {
	for _, c := range conns {
		c.close()
	}
}

// unloggedVariables change the results of statements, and are not logged with them.
var unloggedVariables = []string{"system_time_zone", "group_concat_max_len", "div_precision_increment", "default_week_format"}

// behaviourVariables change what applications see, so the import warns if they differ.
var behaviourVariables = append([]string{"sql_mode", "time_zone", "collation_server", "tx_isolation", "event_scheduler", "max_allowed_packet",
	"auto_increment_increment", "auto_increment_offset", "default_storage_engine", "ft_min_word_len", "lc_time_names"}, unloggedVariables...)

// behaviourVariablesOf8 are compared in addition if the target has the personality 8.4.
var behaviourVariablesOf8 = []string{"explicit_defaults_for_timestamp", "default_collation_for_utf8mb4", "innodb_ft_min_token_size", "innodb_ft_enable_stopword",
	"innodb_ft_server_stopword_table", "mandatory_roles", "activate_all_roles_on_login", "partial_revokes", "default_password_lifetime",
	"password_history", "password_reuse_interval", "password_require_current", "check_proxy_users", "require_secure_transport",
	"block_encryption_mode", "default_table_encryption", "sql_generate_invisible_primary_key", "sql_require_primary_key"}

func differingVariables(source, target *server, names []string) (list []string) {
	for _, name := range names {
		want, ok := source.variables[name]
		differs := ok && oldCharsetName(want) != oldCharsetName(target.variables[name])
		if name == "system_time_zone" {
			differs = source.variables["time_zone"] == "SYSTEM" && source.zoneProbe != target.zoneProbe
		}
		if name == "tx_isolation" && target.is8 {
			name = "transaction_isolation"
		}
		if differs {
			list = append(list, name+"="+quoteString(want))
		}
	}
	return list
}
