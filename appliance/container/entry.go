package container

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/probe"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// Variable is set in the image.
const Variable = "PANDA_CONTAINER"

const (
	serverVariable  = "PANDA_SERVER"        // the server to run if the arguments name none
	versionVariable = "PANDA_MYSQL_VERSION" // the personality of a new data directory

	defaultSocket = "/tmp/mysql.sock"
	optionFile    = "/etc/mysql/my.cnf"
	optionFolder  = "/etc/mysql/conf.d"
)

var servers = []string{"memcached", "redis-server", "mysqld", "serve"}

// An Entry prepares the start of a server.
type Entry struct {
	// ReadServe returns the configuration of `panda serve`, or nil if the arguments start no node.
	ReadServe func(args []string) *config.Config
	// LimitMemory keeps the heap within the container's limit, as a server does when it starts. It may be nil.
	LimitMemory func()
	Log         *slog.Logger
	Stdout      io.Writer
}

// Prepare returns the command line to run in place of args. It leaves the reporting of wrong options to the server.
func (e *Entry) Prepare(args []string) ([]string, error) {
	server, rest, err := chooseServer(args)
	if server == "" {
		os.Unsetenv(Variable) // servers that a command starts, such as those of panda demo, are not the container's
		return args, err
	}
	os.Setenv(probe.ListenVariable, os.Getenv(probe.ListenVariable)) // even the empty value enables panda healthcheck
	switch server {
	case "mysqld":
		rest, err = e.prepareMySQL(rest)
	case "serve":
		rest, err = e.prepareServe(rest)
		return append([]string{"panda", server}, rest...), err
	case "redis-server":
		err = enterRedisVolume()
		fallthrough
	default:
		e.warnOfUnused(server + " serves no MySQL; the command mysqld does")
	}
	return append([]string{server}, rest...), err
}

// Command returns the program that the first argument names, with or without a path. An option names none, even if it
// ends like --datadir=/var/lib/panda.
func Command(args []string) string {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return ""
	}
	return filepath.Base(args[0])
}

// chooseServer splits a command line into the server and its arguments. The server is "" for panda's other commands.
func chooseServer(args []string) (server string, rest []string, err error) {
	program, rest := filepath.Base(args[0]), args[1:]
	switch word := Command(rest); {
	case word == "panda" && program == "memcached":
		return chooseServer(rest)
	case slices.Contains(servers, word) && (program == "memcached" || program == "panda"):
		return word, rest[1:], nil
	case !slices.Contains(servers, program):
		return "", nil, nil
	case program != "memcached": // the image's entry point is memcached
		return program, rest, nil
	}
	if server = os.Getenv(serverVariable); server != "" && !slices.Contains(servers, server) {
		return "", nil, fmt.Errorf("%s must be one of %s", serverVariable, strings.Join(servers, ", "))
	}
	return cmp.Or(server, guessServer(rest)), rest, nil
}

// guessServer recognizes the arguments that the official Redis and MySQL images take without the program's name.
// Whatever memcached accepts as flags stays with memcached.
func guessServer(args []string) string {
	if len(args) == 0 {
		return "memcached"
	}
	name, isLong := strings.CutPrefix(args[0], "--")
	if !strings.HasPrefix(name, "-") && !isLong && strings.HasSuffix(name, ".conf") {
		return "redis-server"
	}
	if _, exit := config.Memcached("memcached", args); !isLong || exit == nil || exit.Code == config.ExitOK {
		return "memcached"
	}
	name, _, _ = strings.Cut(name, " ")
	if _, known := conf.New().Lookup([]byte(name)); known {
		return "redis-server"
	}
	if _, exit := readMySQL(args, chooseVolume(mysqlVolume, ownVolume)); exit == nil || len(givenVariables()) > 0 {
		return "mysqld"
	}
	return "memcached"
}

// readMySQL reads mysqld's options. Unless they name a data directory, they may need the personality of the volume's.
func readMySQL(args []string, volume string) (*mysqld.Config, *config.Exit) {
	c, exit := mysqld.Read(args)
	if exit != nil {
		if c, again := mysqld.Read(mysqld.WithVersionOf(args, volume)); again == nil && c.DataDir == "" {
			return c, nil
		}
	}
	return c, exit
}

func (e *Entry) prepareMySQL(args []string) ([]string, error) {
	add := func(option string) { args = append(slices.Clip(args), option) }
	if version := os.Getenv(versionVariable); version != "" {
		args = mysqld.WithVersion(args, version)
	}
	volume := chooseVolume(mysqlVolume, ownVolume)
	c, exit := readMySQL(args, volume)
	if exit != nil || c.HelpWanted || c.Version || c.Defaults != nil || os.Geteuid() == 0 && c.User == "" {
		return args, nil
	}
	dir, isNamed := c.DataDir, c.DataDir != ""
	if !isNamed {
		dir = volume
		add("--datadir=" + dir)
	}
	temp, err := provideTempDir(dir, c.User)
	if err != nil {
		return nil, err
	}
	if temp != "" && c.Socket == defaultSocket {
		add("--socket=" + filepath.Join(temp, filepath.Base(defaultSocket)))
	}
	if c, exit = mysqld.Read(args); exit != nil {
		return args, nil
	}
	c.UseDefaultLog() // a slave needs what the initialization creates
	return args, e.initialize(&initialization{config: c, owner: c.User, required: !isNamed, scriptFolder: scriptFolder})
}

func (e *Entry) prepareServe(args []string) ([]string, error) {
	if version := os.Getenv(versionVariable); version != "" {
		args = append([]string{"--set=mysql.version=" + version}, args...)
	}
	if names, err := listFiles(optionFolder); len(names) > 0 || err != nil { // reading the option file reports the error
		args = append([]string{"--default=mysql.config=" + optionFile}, args...)
	}
	node := e.ReadServe(args)
	if node == nil {
		return args, nil
	}
	if node.MySQL.DataDir == "" {
		e.warnOfUnused("panda serve has no MySQL without --mysql")
		return args, nil
	}
	volume := node.MySQL.DataDir
	if filepath.Dir(volume) == node.Persist.Folder {
		volume = node.Persist.Folder
	}
	if _, err := provideTempDir(volume, node.User); err != nil {
		return nil, err
	}
	if peers := node.Cluster.Peers; len(peers) > 0 {
		if random, _ := readSwitch(randomPassword); random {
			return nil, fmt.Errorf("%s cannot be used with cluster.peers; set %s", randomPassword, rootPassword)
		}
		if peers[0] != node.Cluster.Listen { // this node gets the first peer's accounts and tables
			return args, nil
		}
	}
	c, err := mysqld.ReadBeside(&node.MySQL)
	if err != nil {
		return args, nil
	}
	return args, e.initialize(&initialization{config: c, owner: node.User, passwordFile: node.MySQL.RootPasswordFile, scriptFolder: scriptFolder})
}

// warnOfUnused names MySQL's inputs. They do not stop another server, because services often share their variables.
func (e *Entry) warnOfUnused(reason string) {
	names := givenInputs(scriptFolder)
	if os.Getenv(versionVariable) != "" {
		names = append(names, versionVariable)
	}
	if len(names) > 0 {
		e.Log.Warn(strings.Join(names, ", ") + ": not used, because " + reason)
	}
}
