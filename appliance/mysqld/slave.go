package mysqld

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/internal/namecase"
)

// slaveConfig holds the slave options that are not system variables, or that may be repeated.
type slaveConfig struct {
	filter     applier.Filter
	skipErrors applier.ErrorSet
	retryCount *uint64 // nil: the default
}

func init() {
	for name, list := range map[string]func(f *applier.Filter) *[]string{
		"replicate_do_db":             func(f *applier.Filter) *[]string { return &f.DoSchemas },
		"replicate_ignore_db":         func(f *applier.Filter) *[]string { return &f.IgnoreSchemas },
		"replicate_do_table":          func(f *applier.Filter) *[]string { return &f.DoTables },
		"replicate_ignore_table":      func(f *applier.Filter) *[]string { return &f.IgnoreTables },
		"replicate_wild_do_table":     func(f *applier.Filter) *[]string { return &f.WildDoTables },
		"replicate_wild_ignore_table": func(f *applier.Filter) *[]string { return &f.WildIgnoreTables },
	} {
		setters[name] = func(c *Config, v string) error {
			if strings.HasSuffix(name, "_table") && !strings.Contains(v, ".") {
				return fmt.Errorf("%q is not of the form database.table", v)
			}
			*list(&c.slave.filter) = append(*list(&c.slave.filter), v)
			return nil
		}
	}
	setters["replicate_rewrite_db"] = func(c *Config, v string) error {
		from, to, _ := strings.Cut(v, "->")
		if from, to = strings.TrimSpace(from), strings.TrimSpace(to); from == "" || to == "" {
			return fmt.Errorf("%q is not of the form from->to", v)
		}
		c.slave.filter.Rewrites = append(c.slave.filter.Rewrites, [2]string{from, to})
		return nil
	}
	setters["slave_skip_errors"] = func(c *Config, v string) (err error) {
		if c.slave.skipErrors, err = applier.ParseErrorSet(v); err != nil {
			c.warn("--slave-skip-errors: %v; this entry and all later ones are ignored", err)
		}
		return c.variable("slave_skip_errors", c.slave.skipErrors.String())
	}
	setters["master_retry_count"] = func(c *Config, v string) error {
		if n, err := strconv.ParseUint(v, 10, 64); err != nil {
			c.warn("--master-retry-count is ignored: %q is not a number", v)
		} else {
			c.slave.retryCount = &n
		}
		return nil
	}
}

// openSlave reads the state of a slave from the data directory. It starts no thread.
func (m *Server) openSlave(c *Config, log *slog.Logger) error {
	v := m.engine.Variables()
	if c.isSet("replicate_same_server_id") && v.Number("log_slave_updates") != 0 {
		return fmt.Errorf("--replicate-same-server-id cannot be used with --log-slave-updates: events would circle forever")
	}
	loadDir := v.Text("tmpdir")
	if v.IsSet("slave_load_tmpdir") {
		if loadDir = v.Text("slave_load_tmpdir"); !filepath.IsAbs(loadDir) {
			loadDir = filepath.Join(c.DataDir, loadDir)
		}
	}
	if err := v.Configure("slave_load_tmpdir", loadDir); err != nil {
		return err
	}
	host, _ := os.Hostname()
	name := filepath.Base(cmp.Or(c.PIDFile, host+".pid"))
	name, _, _ = strings.Cut(name, ".")
	o := slave.Options{
		Folder: logfiles.Folders(c.DataDir), MasterInfo: cmp.Or(c.given["master_info_file"].Value, "master.info"),
		RelayInfo: cmp.Or(v.Text("relay_log_info_file"), "relay-log.info"), DefaultRelayLog: name + "-relay-bin",
		RelayLog: withoutExtension(v.Text("relay_log")), RelayIndex: v.Text("relay_log_index"),
		Filter: c.slave.filter, SkipErrors: c.slave.skipErrors, SameServerID: c.isSet("replicate_same_server_id"), SkipStart: c.isSet("skip_slave_start"),
		RetryCount: 86400, Dial: masterDialer{v, c.DataDir}.dial, Log: log,
		ClaimRelayLog: func(files logfiles.Options) error { return m.claimRelayLog(c, files) },
	}
	if o.RelayIndex != "" && filepath.Ext(o.RelayIndex) == "" {
		o.RelayIndex += ".index"
	}
	if c.slave.retryCount != nil {
		o.RetryCount = *c.slave.retryCount
	}
	o.Filter.CaseSensitive = v.Personality().HasCaseSensitiveTableRules() && v.Number("lower_case_table_names") == 0
	if v.Number("lower_case_table_names") == 1 {
		for _, list := range []*[]string{&o.Filter.DoSchemas, &o.Filter.IgnoreSchemas, &o.Filter.DoTables, &o.Filter.IgnoreTables} {
			*list = lowerAll(*list)
		}
		o.Filter.Rewrites = slices.Clone(o.Filter.Rewrites)
		for i, r := range o.Filter.Rewrites {
			o.Filter.Rewrites[i] = [2]string{namecase.Lower(r[0]), namecase.Lower(r[1])}
		}
	}
	m.slave = m.engine.OpenSlave(o)
	return nil
}

// claimRelayLog refuses the files of the binary log and those of another server, and locks the others.
func (m *Server) claimRelayLog(c *Config, files logfiles.Options) (err error) {
	if c.binlog.enabled && c.isSameFile(files.Index, c.binaryLogFiles().Index) {
		return fmt.Errorf("the relay log and the binary log have the same index, %s; change relay-log or relay-log-index", files.Index)
	}
	if folder := filepath.Dir(c.absolutePath(files.Base)); c.isOtherDataDir(folder) {
		return fmt.Errorf("the relay log %s is in another data directory; set relay-log to a path of this server", files.Base)
	}
	if m.relayLock != nil { // of an attempt that failed later
		m.relayLock.Close()
	}
	m.relayLock, err = c.lockLog(relayLogKind, files)
	return err
}

// withoutExtension returns the base of log file names as MySQL derives it from an option.
func withoutExtension(name string) string {
	dir, file := filepath.Split(name)
	file, _, _ = strings.Cut(file, ".")
	return dir + file
}
