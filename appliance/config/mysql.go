package config

import (
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
)

// MySQL holds the settings of the MySQL server.
type MySQL struct {
	Enabled   bool     // serve MySQL even if DataDir is not set
	DataDir   string   // "": MySQL is not served, or the default within the data folder is not set yet
	Socket    string   // "": the one that File names, if any
	Addresses []string // host:port
	Version   string   // the personality; "": that of the data directory
	File      string   // a my.cnf
	ServerID  uint32   // 0: as File says
	BinaryLog bool     // write a binary log even if File does not enable it
	Archived  bool     // the node has an archive, which needs the binary log

	ReadAddresses []string // the addresses of a cluster's read-only port

	RootBySocket     bool   // mysql.root_login is socket
	RootPasswordFile string // "": none

	InitFileFailed func(error) // see mysqld.Config; not a setting
}

const (
	mysqlPort     = "3306" // where clients look for MySQL
	mysqlReadPort = "3316"

	// ServiceSocket is where the packaged service serves MySQL.
	ServiceSocket = "/run/panda/mysql.sock"
)

// mysqlSettings are the MySQL rows of the settings table.
var mysqlSettings = []setting{
	{name: "mysql.enabled", kind: truth, initial: "false", flag: "mysql",
		help:   "Also serve MySQL, with its tables in the subdirectory mysql of persist.folder. Setting mysql.datadir implies this.",
		reason: "tables are always stored on disk, and a plain cache needs no disk",
		set:    func(p *parser, v value) error { p.c.MySQL.Enabled = v.truth; return nil }},
	{name: "mysql.datadir", kind: text, initial: "", flag: "mysql-datadir", zero: "the subdirectory mysql of persist.folder, if mysql.enabled is true",
		help:   "The data directory to serve, from panda or MySQL 5.5. An empty or missing directory is initialized.",
		reason: "existing tables are opened only on request",
		set:    func(p *parser, v value) error { p.c.MySQL.DataDir = v.text; return nil }},
	{name: "mysql.version", kind: text, initial: "", flag: "mysql-version", zero: "that of the data directory or the cluster, or 5.5 for a new directory",
		help:   "The MySQL version to behave like: 5.5 or 8.4. A new data directory stores it. A directory of the other version is refused; see panda convert.",
		reason: "existing programs depend on the behavior of 5.5",
		set: func(p *parser, v value) (err error) {
			if p.c.MySQL.Version = v.text; v.text != "" {
				_, err = personality.Parse(v.text)
			}
			return err
		}},
	{name: "mysql.listen", kind: list, initial: "localhost", flag: "mysql-listen",
		help:   "Addresses for MySQL: host, host:port, [v6]:port; \"*\" is all. The default port is 3306.",
		reason: "loopback only, as for memcache.listen",
		set: func(p *parser, v value) (err error) {
			p.c.MySQL.Addresses, err = parseMySQLAddresses(v, mysqlPort)
			return err
		}},
	{name: "mysql.read_listen", kind: list, initial: "", flag: "mysql-read-listen", zero: "none",
		help:   "Addresses for read-only sessions on the nearest replica, once the node serves a cluster's tables. The default port is 3316.",
		reason: "only applications that separate their reads need it",
		set: func(p *parser, v value) (err error) {
			p.c.MySQL.ReadAddresses, err = parseMySQLAddresses(v, mysqlReadPort)
			return err
		}},
	{name: "mysql.socket", kind: text, initial: "", flag: "mysql-socket", zero: "the one that mysql.config names, or none",
		help:   "Also serve MySQL on this Unix socket. The mysql client and PHP use one for the host localhost.",
		reason: "the usual path may belong to another server",
		set:    func(p *parser, v value) error { p.c.MySQL.Socket = v.text; return nil }},
	{name: "mysql.config", kind: text, initial: "", zero: "none",
		help:   "A my.cnf whose [mysqld] group applies. Addresses and the data directory still come from panda's settings.",
		reason: "MySQL's defaults suit most uses",
		set:    func(p *parser, v value) error { p.c.MySQL.File = v.text; return nil }},
	{name: "mysql.root_login", kind: text, initial: "open", choices: []string{"open", "socket"},
		help:   "Who may use a root account that has no password. With open, any client from the account's host may log in. With socket (Linux only), only the system's root user may log in, through the Unix socket; mysql.socket then defaults to " + ServiceSocket + ".",
		reason: "as in MySQL 5.5; a new installation of the Debian package chooses socket",
		set:    func(p *parser, v value) error { p.c.MySQL.RootBySocket = v.text == "socket"; return nil }},
	{name: "mysql.root_password_file", kind: text, initial: "", zero: "none",
		help:   "A file with a password. At startup, every root account without a password gets this one. Other passwords are not changed.",
		reason: "as in MySQL 5.5, root starts without a password",
		set:    func(p *parser, v value) error { p.c.MySQL.RootPasswordFile = v.text; return nil }},
	{name: "mysql.binary_log", kind: truth, initial: "false", flag: "mysql-binary-log",
		help:   "Write a binary log, for slaves and point-in-time recovery. Unless mysql.config says otherwise, the log is named mysql-bin, is in the data directory, has the format ROW, is synced at each commit and is kept for 10 days.",
		reason: "the binary log doubles the disk writes of each commit",
		set:    func(p *parser, v value) error { p.c.MySQL.BinaryLog = v.truth; return nil }},
	{name: "mysql.server_id", kind: integer, initial: "0", min: 1, max: math.MaxUint32, flag: "mysql-server-id", zero: "the one that mysql.config names, or 1 with mysql.binary_log",
		help:   "The server_id of MySQL. A master and each of its slaves need different ones.",
		reason: "only replication uses it",
		set:    func(p *parser, v value) error { p.c.MySQL.ServerID = uint32(v.n); return nil }},
}

func parseMySQLAddresses(v value, defaultPort string) ([]string, error) {
	addresses := []string{} // an empty list means no TCP port; nil would mean bind-address
	for _, text := range v.list {
		if isDigits(text) {
			return nil, portAlone(text)
		}
		host, port, err := net.SplitHostPort(text)
		if err != nil {
			host, port = strings.Trim(text, "[]"), defaultPort
		}
		if _, err := strconv.ParseUint(port, 10, 16); err != nil || host == "" {
			return nil, fmt.Errorf("%s is not an address; expected host, host:port, or [v6]:port", quote(text))
		}
		if host == "*" {
			host = ""
		}
		addresses = append(addresses, net.JoinHostPort(host, port))
	}
	return addresses, nil
}
