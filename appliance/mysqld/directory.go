package mysqld

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/namecase"
	"github.com/pandabeardb/panda/internal/textfile"
)

// checkInnoDBPaths refuses options that put InnoDB's files where the server would not find them. The server would
// otherwise create new, empty files in the data directory. If an option file names InnoDB's folder but no data
// directory, as XAMPP's does, that folder becomes the data directory.
func (c *Config) checkInnoDBPaths() error {
	home, homeGiven := c.text("innodb_data_home_dir")
	if c.DataDir == "" && filepath.IsAbs(home) {
		c.DataDir = home
		c.variable("datadir", strings.TrimSuffix(home, "/")+"/")
	}
	refuse := func(name, why string) error {
		return fmt.Errorf("%s: %s: it is not supported: %s", c.given[name].Where, dashed(name), why)
	}
	for _, name := range []string{"innodb_data_home_dir", "innodb_log_group_home_dir"} {
		if folder, _ := c.text(name); !isOff(folder) && !c.isDataDir(folder) {
			return refuse(name, "InnoDB's files must be in the data directory; move them there and remove the option")
		}
	}
	files := c.dataFiles()
	for i, f := range files {
		folder, name := filepath.Split(f.name)
		if name != "ibdata"+strconv.Itoa(i+1) || folder != "" && !(homeGiven && c.isDataDir(folder)) {
			return refuse("innodb_data_file_path", "the system tablespace must be ibdata1, ibdata2 and so on, in the data directory")
		}
		if f.limited {
			c.warn("--innodb-data-file-path: max is not supported, and %s grows without a limit", name)
		} else if !f.grows && i == len(files)-1 {
			c.warn("--innodb-data-file-path: a fixed size is not supported, and %s grows without a limit; MySQL then needs :autoextend to start", name)
		}
	}
	return nil
}

// isDataDir reports whether a path names the data directory itself. A relative path starts at the data directory.
func (c *Config) isDataDir(folder string) bool { return c.isSameFile(folder, ".") }

// isSameFile reports whether two paths lead to the same file or directory. Relative paths start at the data directory.
func (c *Config) isSameFile(a, b string) bool {
	a, b = c.absolutePath(a), c.absolutePath(b)
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return a == b || errX == nil && errY == nil && os.SameFile(x, y)
}

func (c *Config) absolutePath(name string) string {
	if !filepath.IsAbs(name) {
		name = filepath.Join(c.DataDir, name)
	}
	name, _ = filepath.Abs(name)
	return name
}

// A dataFile is one part of innodb_data_file_path: name:size[:autoextend[:max:size]].
type dataFile struct {
	name    string
	bytes   int64
	grows   bool
	limited bool
}

func (c *Config) dataFiles() (files []dataFile) {
	list, _ := c.text("innodb_data_file_path")
	for spec := range strings.SplitSeq(list, ";") {
		if spec == "" || isOff(spec) {
			continue
		}
		name, rest, _ := strings.Cut(spec, ":")
		size, _, _ := strings.Cut(rest, ":")
		size, _ = variables.Normalize("innodb_log_file_size", size) // any integer variable can be used to parse a size
		bytes, _ := strconv.ParseInt(size, 10, 64)
		files = append(files, dataFile{name, bytes, strings.Contains(rest, ":autoextend"), strings.Contains(rest, ":max:")})
	}
	return files
}

// InnoDB's limits for its redo log.
const (
	logUnitBytes = 1 << 20
	logBytesMax  = 4<<30 - logUnitBytes // of all files together
	logFilesMin  = 2
	logFilesMax  = 100
)

// directoryOptions returns how the data directory is opened.
func (c *Config) directoryOptions() datadir.Options {
	o := datadir.Options{PoolBytes: c.number("innodb_buffer_pool_size"), Write: true, Personality: c.personality}
	_, o.RequirePersonality = c.given[personalityOption]
	recovery, _ := c.text("myisam_recover_options")
	o.ForceMyISAMRepair = strings.Contains(strings.ToUpper(recovery), "FORCE")
	o.BackUpMyISAM = strings.Contains(strings.ToUpper(recovery), "BACKUP")
	o.RollBackPrepared = strings.EqualFold(c.given["tc_heuristic_recover"].Value, "ROLLBACK")
	o.LogFiles = int(min(max(c.number("innodb_log_files_in_group"), logFilesMin), logFilesMax))
	if bytes := cmp.Or(c.number("innodb_redo_log_capacity")/int64(o.LogFiles), c.number("innodb_log_file_size")); bytes > 0 {
		o.LogFileBytes = max(min(bytes, logBytesMax/int64(o.LogFiles))/logUnitBytes, 1) * logUnitBytes
	}
	return o
}

// warnOfRemovedLog must be called before the directory is opened, because opening it creates a new log.
func (c *Config) warnOfRemovedLog() {
	_, noSystem := os.Stat(filepath.Join(c.DataDir, "ibdata1"))
	if _, err := os.Stat(filepath.Join(c.DataDir, "ib_logfile0")); noSystem == nil && errors.Is(err, os.ErrNotExist) {
		c.warn("the redo log was missing, and a new one was created; no commit was lost if the previous server shut down cleanly")
	}
}

// describeDirectory sets the variables to match the existing files, and warns about options that disagree with them.
func (c *Config) describeDirectory(dir *datadir.Dir, g *variables.Global) error {
	var logFiles, logBytes int64
	for ; ; logFiles++ {
		info, err := os.Stat(filepath.Join(c.DataDir, "ib_logfile"+strconv.FormatInt(logFiles, 10)))
		if err != nil {
			break
		}
		logBytes = info.Size()
	}
	err := describeIdentity(dir, g)
	for name, have := range map[string]int64{"innodb_log_file_size": logBytes, "innodb_log_files_in_group": logFiles, "innodb_redo_log_capacity": logFiles * logBytes} {
		if want := c.number(name); want != 0 && want != have && logFiles > 0 {
			c.warn("%s=%d is ignored: the redo log has %d files of %d bytes; to change that, stop the server cleanly and remove ib_logfile*", dashed(name), want, logFiles, logBytes)
		}
		err = errors.Join(err, g.Configure(name, strconv.FormatInt(have, 10)))
	}
	for _, f := range c.dataFiles() {
		if info, err := os.Stat(filepath.Join(c.DataDir, filepath.Base(f.name))); err != nil || info.Size() < f.bytes {
			c.warn("--innodb-data-file-path: %s is missing or smaller than the option says; panda creates only ibdata1:10M:autoextend, and MySQL needs the option to state the actual file sizes", f.name)
		}
	}
	if g.Number("lower_case_table_names") == 1 {
		c.warnOfUpperCase(dir)
	}
	return err
}

// warnOfUpperCase warns about the first table that lower_case_table_names=1 makes inaccessible.
func (c *Config) warnOfUpperCase(dir *datadir.Dir) {
	tables, _ := dir.Tables("")
	for _, t := range tables {
		if name := t.String(); name != namecase.Lower(name) {
			c.warn("--lower-case-table-names=1 hides tables with capital letters in their names, such as %s; start the server without the option, and rename them", name)
			return
		}
	}
}

// fulltextSettings reads the ft_* variables and the file of stop words.
func (c *Config) fulltextSettings(g *variables.Global) *fulltext.Settings {
	s := (*fulltext.Settings)(nil).OrDefault()
	longest := uint64(s.MaxLength) // the limit of MyISAM's keys
	s.MinLength = int(min(max(g.Number("ft_min_word_len"), 1), longest))
	s.MaxLength = int(min(max(g.Number("ft_max_word_len"), 10), longest))
	s.ExpansionRows = int(min(g.Number("ft_query_expansion_limit"), 1000))
	name, given := c.text("ft_stopword_file")
	if !given {
		return &s
	}
	s.Stopwords = nil
	if name == "" {
		return &s
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(c.DataDir, name)
	}
	text, err := os.ReadFile(name)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		c.warn("--ft-stopword-file cannot be read, and there are no stop words: %v", err)
	}
	if !utf8.Valid(text) {
		text = collation.CharsetOf(collation.DefaultOf("latin1")).AppendUTF8(nil, text)
	}
	s.Stopwords = fulltext.ParseStopwords(string(text))
	return &s
}
