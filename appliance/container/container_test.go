package container

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/personality"
)

func setVariables(t *testing.T, list string) {
	for _, name := range append(givenVariables(), serverVariable) {
		t.Setenv(name, "")
	}
	for _, pair := range strings.Fields(list) {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv(name, value)
	}
}

func TestChooseServer(t *testing.T) {
	for _, c := range []struct{ env, args, want string }{
		{"", "memcached", "memcached"},
		{"", "memcached memcached -m 64", "memcached -m 64"},
		{"", "memcached --port 11212", "memcached --port 11212"},
		{"", "memcached --help", "memcached --help"},
		{"", "memcached --no-such-flag", "memcached --no-such-flag"},
		{"MYSQL_ROOT_PASSWORD=x", "memcached -m 64", "memcached -m 64"},
		{"", "memcached /etc/redis.conf", "redis-server /etc/redis.conf"},
		{"", "memcached --port 6380 --appendonly yes", "redis-server --port 6380 --appendonly yes"},
		{"MYSQL_ROOT_PASSWORD=x", "memcached --sql-mode=", "mysqld --sql-mode="},
		{"", "memcached /usr/sbin/mysqld --port=1", "mysqld --port=1"},
		{"", "memcached panda serve -v", "serve -v"},
		{"", "/usr/local/bin/mysqld", "mysqld"},
		{"", "memcached -opanda_persist=log,panda_data=/var/lib/panda", "memcached -opanda_persist=log,panda_data=/var/lib/panda"},
		{"", "memcached panda status", ""},
		{"PANDA_SERVER=mysqld", "memcached", "mysqld"},
		{"PANDA_SERVER=mysqld", "memcached memcached", "memcached"},
		{"PANDA_SERVER=mysqld", "panda version", ""},
	} {
		setVariables(t, c.env)
		server, rest, err := chooseServer(strings.Fields(c.args))
		if got := strings.Join(append([]string{server}, rest...), " "); got != c.want || err != nil {
			t.Errorf("%s %s: %q, %v; want %q", c.env, c.args, got, err, c.want)
		}
	}
}

func TestVariablesAreRefusedByName(t *testing.T) {
	for env, want := range map[string]string{
		"MYSQL_DATABASE=shop":                                   "needs MYSQL_ROOT_PASSWORD",
		"MYSQL_ALLOW_EMPTY_PASSWORD=no":                         "needs MYSQL_ROOT_PASSWORD",
		"MYSQL_ROOT_PASSWORD_FILE=/dev/null":                    "MYSQL_ROOT_PASSWORD_FILE: /dev/null is empty",
		"MYSQL_ROOT_PASSWORD=x MYSQL_ROOT_PASSWORD_FILE=f":      "MYSQL_ROOT_PASSWORD_FILE are both set",
		"MYSQL_ROOT_PASSWORD=x MYSQL_RANDOM_ROOT_PASSWORD=1":    "MYSQL_RANDOM_ROOT_PASSWORD are both set",
		"MYSQL_ROOT_PASSWORD=x MYSQL_USER=app":                  "MYSQL_USER and MYSQL_PASSWORD",
		"MYSQL_ROOT_PASSWORD=x MYSQL_USER=root MYSQL_PASSWORD=": "MYSQL_USER cannot be root",
		"MYSQL_ROOT_PASSWORD=x MYSQL_ONETIME_PASSWORD=1":        "MYSQL_ONETIME_PASSWORD needs",
	} {
		setVariables(t, env)
		old, _ := personality.Parse("5.5")
		if _, err := readSetup(old, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", env, err, want)
		}
	}
}

// initializeWith initializes a directory, and returns what the scripts print.
func initializeWith(t *testing.T, dir, version string, scripts map[string]string, options ...string) (string, error) {
	var printed strings.Builder
	e := Entry{Log: slog.New(slog.DiscardHandler), Stdout: &printed}
	c, exit := mysqld.Read(append([]string{"--no-defaults", "--datadir=" + dir, "--panda-mysql-version=" + version, "--sql-mode=NO_BACKSLASH_ESCAPES,ANSI_QUOTES"}, options...))
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	in := &initialization{config: c, scriptFolder: t.TempDir()}
	for name, text := range scripts {
		if err := os.WriteFile(filepath.Join(in.scriptFolder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	err := e.initialize(in)
	return printed.String(), err
}

func compress[W io.WriteCloser](open func(io.Writer) W, text string) string {
	var packed bytes.Buffer
	w := open(&packed)
	io.WriteString(w, text)
	w.Close()
	return packed.String()
}

func TestScripts(t *testing.T) {
	setVariables(t, "MYSQL_ALLOW_EMPTY_PASSWORD=yes MYSQL_ROOT_HOST=10.% MYSQL_DATABASE=a`b MYSQL_USER=o'\\x MYSQL_PASSWORD='\\")
	bzip2, _ := base64.StdEncoding.DecodeString("QlpoOTFBWSZTWXhL40IAAAKfgEBgBAAoBAAApACQgCAAIgADQgGgCRD1MVtpo4eLuSKcKEg8JfGhAA==") // CALL add_row(4)
	for _, version := range []string{"5.5", "8.4"} {
		printed, err := initializeWith(t, t.TempDir(), version, map[string]string{
			"1.sql":     "\ufeffCREATE TABLE t (n INT);\r\nDELIMITER //\r\nCREATE PROCEDURE add_row(n INT) BEGIN\r\nINSERT t VALUES (n);\r\nEND//\r\nDELIMITER ;\r\n",
			"2.sql.gz":  compress(gzip.NewWriter, "CALL add_row(2)"),
			"3.sql.zst": compress(func(w io.Writer) *zstd.Encoder { z, _ := zstd.NewWriter(w); return z }, "CALL add_row(3)"),
			"4.sql.bz2": string(bzip2),
			"5.sql":     "SELECT CONCAT_WS(' ', DATABASE(), (SELECT GROUP_CONCAT(n) FROM t), GROUP_CONCAT(User, '@', Host ORDER BY User)) FROM mysql.user WHERE INSTR(Host, '%')",
			"README":    "no SQL",
		})
		if want := "a`b 2,3,4 o'\\x@%,root@10.%"; err != nil || !strings.Contains(printed, want) {
			t.Errorf("%s: %v, and %s lacks %s", version, err, printed, want)
		}
	}
}

func TestLimitsForClientsDoNotStopTheInitialization(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x MYSQL_DATABASE=shop MYSQL_ONETIME_PASSWORD=yes")
	script := map[string]string{"a.sql": "CREATE TABLE t SELECT CONCAT('waits: ', @@rpl_semi_sync_master_enabled) a; SELECT a FROM t"}
	printed, err := initializeWith(t, t.TempDir(), "8.4", script, "--super-read-only", "--transaction-read-only", "--max-connections=1", "--max-user-connections=1",
		"--max-join-size=1", "--log-bin", "--plugin-load=semisync_source.so", "--rpl-semi-sync-source-enabled", "--rpl-semi-sync-source-timeout=1")
	if err != nil || !strings.Contains(printed, "waits: 0") {
		t.Errorf("%v: %s", err, printed)
	}
}

func TestOptionFileMakesOnlyTheServerReadOnly(t *testing.T) {
	setVariables(t, versionVariable+"=8.4 MYSQL_ROOT_PASSWORD=x")
	c := prepareWith(t, "[mysqld]\nread_only\nsuper_read_only=ON", "--datadir="+t.TempDir())
	if !strings.Contains(fmt.Sprint(c.Variables), "super_read_only") {
		t.Errorf("the server's options are %v", c.Variables)
	}
}

func TestOptionsFollowTheVolumesVersion(t *testing.T) {
	setVariables(t, "MYSQL_ALLOW_EMPTY_PASSWORD=yes")
	newer, empty := t.TempDir(), t.TempDir()
	if _, err := initializeWith(t, newer, "8.4", nil); err != nil {
		t.Fatal(err)
	}
	accepts := func(volume string, more ...string) bool {
		_, exit := readMySQL(append([]string{"--no-defaults", "--binlog-checksum=CRC32"}, more...), volume)
		return exit == nil
	}
	if !accepts(newer) {
		t.Error("an option of 8.4 is refused for its own directory")
	}
	if accepts(empty) || accepts(newer, "--datadir="+empty) || accepts(newer, "--panda-mysql-version=5.5") {
		t.Error("an option of 8.4 is accepted for 5.5")
	}
}

func TestFailureLeavesNothing(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	whole := compress(gzip.NewWriter, "DO 1;\n")
	for name, c := range map[string]struct{ text, want string }{
		"a.sh":     {"", "a.sh: the image has no shell"},
		"a.sql.xz": {"", "a.sql.xz: xz is not supported"},
		"a.sql.gz": {whole[:len(whole)-4], "a.sql.gz: unexpected EOF"},
		"a.sql":    {"CREATE DATABASE d;\nCREATE USER u IDENTIFED BY 'secret';", "a.sql: the statement that ends at line 2: syntax error"},
	} {
		dir := t.TempDir()
		if _, err := initializeWith(t, dir, "5.5", map[string]string{name: c.text}); err == nil || !strings.HasSuffix(strings.Split(err.Error(), ";")[0], c.want) {
			t.Errorf("%s: %v; want %q", name, err, c.want)
		}
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("%s: the directory has %v", name, left)
		}
	}
}

func TestOtherFilesAreNeverRemoved(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	for name, refused := range map[string]bool{"dump.rdb": true, "ibdata1": false} {
		dir := t.TempDir()
		os.WriteFile(filepath.Join(dir, name), nil, 0o600)
		_, err := initializeWith(t, dir, "5.5", nil)
		if left, _ := os.ReadDir(dir); (err != nil) != refused || len(left) != 1 || left[0].Name() != name {
			t.Errorf("%s: %v, and the directory has %v", name, err, left)
		}
	}
}

func TestFilesThatArriveAfterAnInterruptionAreKept(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	dir := t.TempDir()
	os.WriteFile(filepath.Join(dir, mysqld.IncompleteFile), nil, 0o600)
	restored := filepath.Join(dir, "shop")
	os.Mkdir(restored, 0o700)
	os.Chtimes(restored, time.Time{}, time.Now().Add(-time.Hour))
	if _, err := initializeWith(t, dir, "5.5", nil); err == nil || !strings.Contains(err.Error(), "shop is older") || !exists(restored) {
		t.Errorf("%v; the database exists: %v", err, exists(restored))
	}
}

func TestFolderOfServeIsNoDataDirectory(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	dir := t.TempDir()
	os.Mkdir(filepath.Join(dir, "mysql"), 0o700)
	os.WriteFile(filepath.Join(dir, "mysql", "ibdata1"), nil, 0o600)
	if _, err := initializeWith(t, dir, "5.5", nil); err == nil || !strings.Contains(err.Error(), "--datadir="+dir+"/mysql") {
		t.Error(err)
	}
}

// prepareWith prepares mysqld with an option file, and returns the options of the server.
func prepareWith(t *testing.T, file string, args ...string) *mysqld.Config {
	name := filepath.Join(t.TempDir(), "my.cnf")
	os.WriteFile(name, []byte(file), 0o600)
	e := Entry{Log: slog.New(slog.DiscardHandler), Stdout: io.Discard}
	args, err := e.prepareMySQL(append([]string{"--defaults-file=" + name, "--user=root"}, args...))
	c, exit := mysqld.Read(args)
	if err != nil || exit != nil {
		t.Fatal(args, err, exit)
	}
	return c
}

func TestVersionVariableHidesNoOption(t *testing.T) {
	setVariables(t, versionVariable+"=8.4")
	dir := t.TempDir()
	if c := prepareWith(t, "[mysqld-8.4]\ndatadir="+dir); c.DataDir != dir {
		t.Errorf("the data directory is %s", c.DataDir)
	}
	if c := prepareWith(t, "", "--datadir="+dir, "--panda-mysql-version=5.5"); c.Personality().String() != "5.5" {
		t.Errorf("the version is %s", c.Personality())
	}
}

func TestInitializationHasAccountsAndTheDefaultBinaryLog(t *testing.T) {
	setVariables(t, versionVariable+"=8.4 MYSQL_ROOT_PASSWORD=x MYSQL_DATABASE=shop")
	dir := t.TempDir()
	prepareWith(t, "", "--datadir="+dir, "--skip-grant-tables")
	if log, err := os.ReadFile(filepath.Join(dir, "binlog.000001")); !bytes.Contains(log, []byte("`shop`")) {
		t.Errorf("the binary log lacks the database: %v", err)
	}
}

// A failed initialization under serve leaves this folder in the volume.
func TestEmptyFolderIsNoInitializedDirectory(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	dir := t.TempDir()
	os.Mkdir(filepath.Join(dir, "mysql"), 0o700)
	if _, err := initializeWith(t, dir, "5.5", nil); err == nil || !strings.Contains(err.Error(), "neither empty nor a data directory") {
		t.Errorf("the server would start without root's password: %v", err)
	}
}

func TestDumpThatIsCutOffIsReported(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	printed, err := initializeWith(t, t.TempDir(), "5.5", map[string]string{"a.sql": "-- MySQL dump 10.13\nCREATE DATABASE d;\n"})
	if err != nil || !strings.Contains(printed, "cut off") {
		t.Errorf("%v: %q", err, printed)
	}
}

func TestMemoryIsLimitedBeforeTheServerOpens(t *testing.T) {
	setVariables(t, "MYSQL_ROOT_PASSWORD=x")
	dir, isLimited := t.TempDir(), false
	e := Entry{Log: slog.New(slog.DiscardHandler), LimitMemory: func() { isLimited = !exists(filepath.Join(dir, "ibdata1")) }}
	if _, err := e.prepareMySQL([]string{"--no-defaults", "--user=root", "--datadir=" + dir}); err != nil || !isLimited {
		t.Errorf("%v; limited: %v", err, isLimited)
	}
}

func TestRedisKeepsItsVolumeAtARestart(t *testing.T) {
	own, official := t.TempDir(), t.TempDir()
	os.WriteFile(filepath.Join(official, "dump.rdb"), nil, 0o600)
	first := chooseRedisVolume(own, official)
	os.Mkdir(filepath.Join(own, "backup"), 0o700) // docker exec works in this directory
	if second := chooseRedisVolume(own, official); first != official || second != official {
		t.Errorf("the starts use %s and %s, not %s", first, second, official)
	}

	own = t.TempDir()
	os.WriteFile(filepath.Join(own, "dump.rdb"), nil, 0o600)
	if got := chooseRedisVolume(own, official); got != own {
		t.Errorf("a new container with data in %s uses %s", own, got)
	}
}
