package mysqld

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/optionfile"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// setters handle the options that do more than set the variable of the same name. Boolean options that are not system
// variables are looked up in Config.given by the code that uses them.
var setters = map[string]func(c *Config, value string) error{
	"ansi": func(c *Config, _ string) error {
		return errors.Join(c.variable("sql_mode", "ANSI"), c.variable("tx_isolation", "SERIALIZABLE"))
	},
	"bind_address": (*Config).bind,
	"binlog_do_db": func(c *Config, v string) error { c.binlog.filter.Do = append(c.binlog.filter.Do, v); return nil },
	"binlog_ignore_db": func(c *Config, v string) error {
		c.binlog.filter.Ignore = append(c.binlog.filter.Ignore, v)
		return nil
	},
	"binlog_row_event_max_size": (*Config).setRowEventBytes,
	"core_file":                 func(c *Config, v string) error { c.CoreFile = !isOff(v); return nil },
	"datadir": func(c *Config, v string) error {
		c.DataDir = v
		return c.variable("datadir", strings.TrimSuffix(v, "/")+"/")
	},
	"default_time_zone": func(c *Config, v string) error { return c.variable("time_zone", v) },
	"ft_boolean_syntax": func(c *Config, v string) error {
		if err := c.variable("ft_boolean_syntax", v); err != nil {
			c.warn("--ft-boolean-syntax is ignored: %v", err)
		}
		return nil
	},
	"help":      func(c *Config, _ string) error { c.HelpWanted = true; return nil },
	"init_file": func(c *Config, v string) error { c.InitFile = v; return c.variable("init_file", v) },
	"language": func(c *Config, v string) error {
		if filepath.Base(v) != "english" {
			c.warn("%s: --language is not supported: %s", c.given["language"].Where, supportByName["language"].Note)
		}
		return nil
	},
	"log":              func(c *Config, v string) error { return c.logIn("general_log", v) },
	"log_bin":          (*Config).setLogBin,
	"log_slow_queries": func(c *Config, v string) error { return c.logIn("slow_query_log", v) },
	"log_warnings": func(c *Config, v string) error {
		if v == "" { // each occurrence raises the level
			v = strconv.FormatInt(max(c.number("log_warnings"), 1)+1, 10)
		}
		return c.variable("log_warnings", v)
	},
	"panda_admin":     func(c *Config, v string) error { c.Admin = v; return nil },
	personalityOption: (*Config).setPersonality,
	"plugin_load":     (*Config).loadPlugins,
	"port": func(c *Config, v string) error {
		n, err := strconv.ParseUint(v, 10, 16)
		c.Port = int(n)
		if err != nil {
			return fmt.Errorf("%q is not a port", v)
		}
		return c.variable("port", v)
	},
	"secure_file_priv":  (*Config).filesIn,
	"skip_grant_tables": func(c *Config, v string) error { c.OpenToAll = isOn(v); return nil },
	"skip_name_resolve": func(c *Config, v string) error {
		c.Resolves = !isOn(v)
		return c.variable("skip_name_resolve", switchText(isOn(v)))
	},
	"skip_networking": func(c *Config, v string) error {
		c.NoNetwork = isOn(v)
		return c.variable("skip_networking", switchText(isOn(v)))
	},
	"socket":      func(c *Config, v string) error { c.Socket = v; return c.variable("socket", v) },
	"table_cache": func(c *Config, v string) error { return c.variable("table_open_cache", v) },
	"tmpdir": func(c *Config, v string) error {
		first, _, several := strings.Cut(v, ":")
		if several {
			c.warn("--tmpdir: several folders are not supported, and only %s is used", first)
		}
		return c.variable("tmpdir", first)
	},

	"user":    func(c *Config, v string) error { c.User = v; return nil },
	"version": func(c *Config, _ string) error { c.Version = true; return nil },
}

// bind handles bind-address, which is a list.
func (c *Config) bind(list string) error {
	if c.Hosts = strings.Split(list, ","); len(c.Hosts) > 1 && slices.Contains(c.Hosts, "") { // it would mean all addresses
		return fmt.Errorf("%q has an empty address", list)
	}
	if list == "*" || list == "::" {
		c.Hosts = nil
	}
	return nil
}

// listenHosts returns the value of bind_address.
func (c *Config) listenHosts() string {
	hosts := c.Hosts
	if c.Addresses != nil {
		hosts = nil
	}
	for _, address := range c.Addresses {
		host, _, _ := net.SplitHostPort(address) // listening reports an invalid address
		if host = cmp.Or(host, "*"); !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return cmp.Or(strings.Join(hosts, ","), "*")
}

// filesIn lets statements read and write files only in the given folder. NULL forbids all file access.
func (c *Config) filesIn(folder string) error {
	if folder == "" {
		return c.variable("secure_file_priv", "")
	}
	if strings.EqualFold(folder, "NULL") {
		return c.variable("secure_file_priv", "NULL") // "NULL" is a relative path, so no file's absolute path lies within it
	}
	whole, err := filepath.Abs(folder)
	if err == nil {
		whole, err = filepath.EvalSymlinks(whole)
	}
	if err != nil {
		return err
	}
	return c.variable("secure_file_priv", strings.TrimSuffix(whole, "/")+"/")
}

// logIn handles an old option that turns a log on and may name its file.
func (c *Config) logIn(log, file string) error {
	if isOn(file) || isOff(file) {
		return c.variable(log, switchText(isOn(file)))
	}
	return errors.Join(c.variable(log, "1"), c.variable(log+"_file", file))
}

// finish resolves the settings that depend on several options.
func (c *Config) finish() error {
	if err := c.checkInnoDBPaths(); err != nil {
		return err
	}
	host, _ := os.Hostname()
	if o, ok := c.given["log_error"]; ok && !c.isSet("console") && !isOff(o.Value) {
		c.LogFile = c.resolvePath(o, host+".err")
	}
	if o, ok := c.given["pid_file"]; ok && o.Value != "" {
		c.PIDFile = c.resolvePath(o, "")
	}
	if c.number("lower_case_table_names") > 1 {
		c.warn("--lower-case-table-names=2 is not supported; as MySQL does on a case-sensitive file system, the server uses 0")
		c.variable("lower_case_table_names", "0")
	}
	if _, given := c.given["skip_networking"]; c.OpenToAll && !given && c.personality.SkipGrantsSkipsNetworking() {
		c.warn("--skip-grant-tables implies --skip-networking; connect through the Unix socket, or add --skip-networking=0")
		c.NoNetwork = true
		c.variable("skip_networking", "1")
	}
	c.findCertificates()
	return errors.Join(c.variable("log_error", c.LogFile), c.variable("pid_file", c.PIDFile))
}

// findCertificates looks for the files of the ssl options in the data directory, as MySQL does, unless the current
// directory has them.
func (c *Config) findCertificates() {
	for _, option := range []string{"ssl_ca", "ssl_capath", "ssl_cert", "ssl_key"} {
		name, _ := c.text(option)
		if _, err := os.Stat(name); err == nil || name == "" || filepath.IsAbs(name) {
			continue
		}
		name = filepath.Join(c.DataDir, name)
		if _, err := os.Stat(name); err == nil {
			c.variable(option, name)
		}
	}
}

// resolvePath returns the file that an option names. Default names, and relative names in an option file, are resolved
// against the data directory.
func (c *Config) resolvePath(o optionfile.Option, otherwise string) string {
	switch {
	case !o.Given:
		return filepath.Join(c.DataDir, otherwise)
	case o.Value == "" || filepath.IsAbs(o.Value) || o.Where == optionfile.CommandLine:
		return o.Value
	}
	return filepath.Join(c.DataDir, o.Value)
}

// configure sets the server's variables. The server's character set comes first, whatever the order of the options:
// it is the default for the other character sets, and collation_server refines it.
func (c *Config) configure(g *variables.Global) error {
	for _, name := range []string{"character_set_server", "collation_server"} {
		if value, given := c.text(name); given {
			if err := g.Configure(name, value); err != nil {
				return err
			}
			g.InheritServerCollation()
		}
	}
	if charset, given := c.text("character_set_server"); given && charset != g.Text("character_set_server") {
		c.warn("--character-set-server=%s is ignored: it does not match --collation-server=%s", charset, g.Text("collation_server"))
	}
	for _, v := range c.Variables {
		if v.Name == "character_set_server" || v.Name == "collation_server" {
			continue
		}
		if !g.Has(v.Name) {
			c.warn("%s is ignored: the data directory is for MySQL %s", dashed(v.Name), g.Personality())
			continue
		}
		if err := g.Configure(v.Name, v.Value); err != nil {
			return err
		}
	}
	for _, m := range c.maxima {
		if err := g.SetMaximum(m.Name, m.Value); err != nil {
			return err
		}
	}
	host, _ := os.Hostname()
	zone, _ := time.Now().Zone()
	err := errors.Join(g.Configure("hostname", host), g.Configure("system_time_zone", zone),
		g.Configure("bind_address", c.listenHosts()), g.Configure("core_file", switchText(c.CoreFile)))
	if n := c.binlog.rowEventBytes; n != 0 {
		err = errors.Join(err, g.Configure("binlog_row_event_max_size", strconv.Itoa(n)))
	}
	if c.OpenToAll { // without the grant tables, a definer's privileges are unknown
		err = errors.Join(err, g.Configure("event_scheduler", "DISABLED"))
	} else if !g.IsSet("event_scheduler") && g.Text("event_scheduler") == "ON" { // only setting the variable starts the scheduler
		err = errors.Join(err, g.Configure("event_scheduler", "ON"))
	}
	return err
}
