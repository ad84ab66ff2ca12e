package mysqld

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/optionfile"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/namecase"
)

// binaryLogConfig holds the binary log options that are not system variables.
type binaryLogConfig struct {
	enabled       bool
	name          string // as log-bin gives it; "": the default
	filter        recorder.Filter
	rowEventBytes int
	plugins       []string
	archived      bool
}

const (
	rowEventBytesDefault = 1024
	newerRowEventBytes   = 8192
	rowEventBytesUnit    = 256
)

// setLogBin handles log-bin, whose value is a name. --skip-log-bin arrives here as 0.
func (c *Config) setLogBin(value string) error {
	if strings.HasSuffix(value, "/") {
		return fmt.Errorf("path '%s' is a directory name, please specify a file name", value)
	}
	if c.binlog.enabled, c.binlog.name = !isOff(value), value; value == "1" && !strings.HasSuffix(c.given["log_bin"].Written, "=1") { // --enable-log-bin
		c.binlog.name = ""
	}
	return nil
}

// UseDefaultLog turns the binary log on if the personality's mysqld does so and no option says otherwise.
func (c *Config) UseDefaultLog() {
	if _, given := c.given["log_bin"]; !given && c.personality.LogsByDefault() {
		c.binlog.enabled, c.binlog.name = true, "binlog"
	}
}

func (c *Config) setRowEventBytes(value string) error {
	text, err := variables.Normalize("innodb_log_file_size", value) // any integer variable can be used to parse a size
	if err != nil {
		return fmt.Errorf("%q is not a number", value)
	}
	n, _ := strconv.ParseUint(text, 10, 64)
	c.binlog.rowEventBytes = int(max(min(n, 1<<30)/rowEventBytesUnit, 1) * rowEventBytesUnit)
	return nil
}

// loadPlugins handles plugin-load, which is a list of libraries, each with an optional prefix "name=".
func (c *Config) loadPlugins(list string) error {
	c.binlog.plugins = nil
	for item := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ';' || r == ':' }) {
		known := false
		for name, library := range sql.PluginLibraries {
			if file := strings.TrimPrefix(variables.OlderSemiSyncName(strings.TrimSpace(item)), name+"="); file == library || file+".so" == library {
				c.binlog.plugins, known = append(c.binlog.plugins, name), true
			}
		}
		if !known {
			return fmt.Errorf("it is not supported for %s: only the plugins of semi-synchronous replication are built in", item)
		}
	}
	return nil
}

// logPath returns a log's path as MySQL writes it into the index: without an extension, and relative to the data
// directory unless it is absolute.
func logPath(name string) string {
	name = strings.TrimSuffix(filepath.ToSlash(name), path.Ext(name))
	if !strings.Contains(name, "/") {
		return "./" + name
	}
	return name
}

// binaryLogFiles returns the names of the log's files. By default they are named after the PID file, or else after the
// host.
func (c *Config) binaryLogFiles() logfiles.Options {
	host, _ := os.Hostname()
	base := logPath(c.binlog.name)
	if c.binlog.name == "" {
		base = logPath(filepath.Base(cmp.Or(c.PIDFile, strings.Split(host, ".")[0]))) + "-bin"
	}
	index := cmp.Or(filepath.ToSlash(c.given["log_bin_index"].Value), base+".index")
	if path.Ext(index) == "" {
		index += ".index"
	}
	return logfiles.Options{Base: base, Index: index, Folder: logfiles.Folders(c.DataDir)}
}

// openBinaryLog starts the binary log if the options ask for one.
func (m *Server) openBinaryLog(c *Config, log *slog.Logger) (err error) {
	tables := m.engine.Server
	if !c.binlog.enabled {
		for _, name := range []string{"binlog_do_db", "binlog_ignore_db", "log_bin_index", "log_slave_updates", "rpl_semi_sync_master_enabled"} {
			if c.isSet(name) {
				c.warn("%s has no effect without --log-bin", dashed(name))
			}
		}
		return tables.OmitBinaryLog()
	}
	files := c.binaryLogFiles()
	folders := files.Folder
	files.Folder = func(dir string) (dio.FS, error) {
		folder, err := folders(dir)
		return dio.WatchSyncs(folder, exitOnFailure(log)), err
	}
	if c.binlog.name == "" && c.PIDFile == "" {
		c.warn("--log-bin has no value, so the log is named after the host, and slaves lose their position if the host name changes; use --log-bin=%s", path.Base(files.Base))
	}
	filter := c.binlog.filter
	if tables.Variables().Number("lower_case_table_names") == 1 {
		filter = recorder.Filter{Do: lowerAll(filter.Do), Ignore: lowerAll(filter.Ignore)}
	}
	options := sql.BinaryLogOptions{
		Files: files, Filter: filter, RowEventBytes: cmp.Or(c.binlog.rowEventBytes, rowEventBytesDefault), ShowPasswords: c.isSet("show_slave_auth_info"),
		Archived: c.binlog.archived, CountStatements: m.dir.Inventory().CountStatements, Warn: func(text string) { log.Warn("[mysql] " + text) },
	}
	if c.binlog.rowEventBytes == 0 && tables.Personality().WritesNewerLog() {
		options.RowEventBytes = newerRowEventBytes
	}
	if c.InitFile == "" { // an init file expects empty tables, on slaves too
		options.MemoryImages = c.MemoryImages
	}
	m.stopReserve, err = withReserve(files, func() error { return tables.OpenBinaryLog(options) })
	return explainBinaryLog(files, err)
}

// explainBinaryLog adds context to the result of opening the binary log.
func explainBinaryLog(files logfiles.Options, err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("the binary log %s cannot be opened; its directory must exist: %w", files.Base, err)
	}
	if err != nil {
		return fmt.Errorf("the binary log %s cannot be opened: %w", files.Base, err)
	}
	return nil
}

func lowerAll(names []string) []string {
	names = slices.Clone(names)
	for i := range names {
		names[i] = namecase.Lower(names[i])
	}
	return names
}

// servedDefaults are the defaults for mysql.binary_log. Unlike MySQL's defaults, they lose no commits and do not fill
// the disk.
var servedDefaults = [][2]string{{"server_id", "1"}, {"binlog_format", "ROW"}, {"sync_binlog", "1"}, {"expire_logs_days", "10"}, {"log_slave_updates", "1"}}

// applyReplicationSettings applies the settings of `panda serve` on top of its my.cnf.
func (c *Config) applyReplicationSettings(m *config.MySQL) (err error) {
	if m.ServerID != 0 {
		err = c.variable("server_id", strconv.FormatUint(uint64(m.ServerID), 10))
	}
	if c.binlog.archived = m.Archived; m.Archived { // the server may become a slave at any time
		err = errors.Join(err, c.variable("log_slave_updates", "1"))
	}
	if !m.BinaryLog && !m.Archived || c.binlog.enabled {
		return err
	}
	c.binlog.enabled, c.binlog.name = true, "mysql-bin"
	for _, d := range servedDefaults {
		if _, given := c.text(d[0]); !given { // it comes first, so that an option with another name for the variable overrides it
			c.Variables = slices.Insert(c.Variables, 0, optionfile.Option{Name: d[0], Value: d[1], Given: true})
		}
	}
	return err
}
