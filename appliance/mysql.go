package appliance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/keytables"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/probe"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
	"github.com/pandabeardb/panda/slab/object"
)

// openMySQL starts the MySQL server if a data directory is configured.
func (n *Node) openMySQL(c *config.MySQL) error {
	if c.DataDir == "" {
		return nil
	}
	options, err := mysqld.ReadBeside(c)
	if err != nil {
		return err
	}
	carried, err := config.FinalCarried()
	if err != nil {
		return err
	}
	options.Inherited, options.Carried = n.given.claimFile, carried.MySQL
	options.MemoryImages, options.Counters = carried.MemoryTables, carried.AutoIncrements
	options.InitFileFailed, options.InitVariables = c.InitFileFailed, carried.InitVariables
	options.Monitored, options.OnlyCluster = n.admin != nil, len(n.config.Cluster.Peers) > 0
	options.MayStop = n.guard(access.MySQL, access.Node)
	if err := options.Secure(&n.config.Secure); err != nil {
		return err
	}
	options.WatchOpenLogins(n.noteOpenLogin)
	others, err := n.keyTables().Tables()
	if err != nil {
		return err
	}
	n.mysql = mysqld.NewService(options, others, n.log, func() { n.requestShutdown(false) })
	if err := n.startMySQL(); err != nil {
		return fmt.Errorf("mysql: %w", errors.Join(err, n.closeMySQL()))
	}
	if n.logins.mysql.Store(n.mysql); n.member != nil {
		n.askForLogins()
	}
	if options.Monitored {
		n.monitored.Store(n.mysql)
	}
	return nil
}

// startMySQL serves the cluster's tables if MySQL is enabled for this node in the cluster, and otherwise the node's own
// tables.
func (n *Node) startMySQL() error {
	if n.shards == nil {
		return n.mysql.ServeOwn()
	}
	logDir, err := replicaDir(&n.config.Cluster)
	if err == nil {
		err = n.shards.Start(shardServer{n.mysql, logDir})
	}
	if err == nil && n.shards.Report().Serves == sqlcluster.ServesOwn && len(n.config.Cluster.Peers) == 0 {
		n.log.Info("[mysql] this node serves its own tables until you run `panda cluster enable-mysql`, but panda.keys and panda.items show all nodes' keys")
	}
	return err
}

// keyTables returns the keys as SQL sees them.
func (n *Node) keyTables() *keytables.Keyspace {
	k := &keytables.Keyspace{Store: n.store, Objects: n.objects}
	k.MayRead = func(onlyItems bool) error {
		asset := access.Keys
		if onlyItems {
			asset = access.Items
		}
		return mysqld.Refusal(n.doors().Check(access.MySQL, asset))
	}
	if n.redis.server != nil {
		k.Databases = int(min(n.config.Redis.Settings.Int("databases"), object.DatabasesMax))
	}
	if n.member != nil {
		k.Cluster = n.member
	}
	return k
}

// answerKeyScan answers another node's scan of panda.keys or panda.items.
func (n *Node) answerKeyScan(request []byte) ([]byte, error) {
	if n.counting.Load() == nil {
		return nil, errors.New("the node is starting")
	}
	return n.keyTables().Answer(request)
}

// drainMySQL lets running statements finish before an upgrade, while the other protocols are still served.
func (n *Node) drainMySQL() {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	n.mysql.Drain(ctx)
}

// checkMySQL validates MySQL's options as far as is possible while another process holds the data directory.
func checkMySQL(c *config.MySQL) error {
	if c.DataDir == "" {
		return nil
	}
	options, err := mysqld.ReadBeside(c)
	if err != nil || options.InitFile == "" {
		return err
	}
	if _, err := os.Stat(filepath.Join(c.DataDir, "mysql")); err != nil { // if the init file failed, the passwords that it sets would be missing
		return fmt.Errorf("an upgrade does not run init-file on the new data directory %s; restart the node instead", c.DataDir)
	}
	return options.CheckInitFile()
}

// checkMySQLForCluster fails if an option would prevent the node from starting once it serves a cluster's tables.
func checkMySQLForCluster(c *config.MySQL) error {
	if c.DataDir == "" {
		return nil
	}
	options, err := mysqld.ReadBeside(c)
	if err != nil {
		return err
	}
	return options.CheckForCluster()
}

func (n *Node) servesClusterTables() bool {
	return n.shards != nil && n.shards.Report().Serves == sqlcluster.ServesCluster
}

// warnOfInitFile reports an error of MySQL's init file during an upgrade.
func (p *process) warnOfInitFile(err error) {
	text := err.Error() + "; the rest of the file was skipped. Correct it, because this error would stop the next start"
	p.log.Error("[mysql] " + text)
	p.launch.parent.say(sayWarning + " " + strconv.Quote(text))
}

// takeNewMySQL removes MySQL from the startup configuration if its data directory must first be created. Creating it
// takes seconds, during which the other protocols can already serve. takeNewMySQL does nothing in an upgrade, where the
// old process serves until the new one can no longer fail.
func takeNewMySQL(c *config.Config, l *launch) (later config.MySQL) {
	files, err := os.ReadDir(c.MySQL.DataDir)
	if (err == nil || errors.Is(err, fs.ErrNotExist)) && len(files) == 0 && !l.parent.inUpgrade() {
		later, c.MySQL = c.MySQL, config.MySQL{Enabled: c.MySQL.DataDir != ""}
	}
	return later
}

// RunMySQL is `panda mysqld`: it serves until a signal or a client ends it.
func RunMySQL(c *mysqld.Config, version string, stderr io.Writer) int {
	if os.Geteuid() == 0 && c.User == "" {
		fmt.Fprintln(stderr, "panda mysqld: running as root requires --user=root")
		return config.ExitFailure
	}
	if err := c.CheckNotRestoring(); err != nil {
		fmt.Fprintln(stderr, "panda mysqld:", err)
		return config.ExitFailure
	}
	if c.LogFile != "" {
		f, err := mysqld.OpenLog(c.LogFile, c.User)
		if err != nil {
			fmt.Fprintln(stderr, "panda mysqld:", err)
			return config.ExitFailure
		}
		defer f.Close()
		stderr = f
	}
	log, _ := newLog(stderr, "text", slog.LevelInfo)
	prepareRuntime(runtime.GOMAXPROCS(0)) // mysqld has no event loops, so it needs no spare processors
	if c.CoreFile {
		if exit := raiseCoreLimit(); exit != nil {
			log.Warn("--core-file is ignored: " + strings.TrimSpace(exit.Stderr))
		}
	}
	if exit := becomeUser(&config.Config{User: c.User}); exit != nil {
		log.Error(strings.TrimSpace(exit.Stderr))
		return config.ExitFailure
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
	var removed removedFiles
	removed.watch(log, c.DataDir)
	defer removed.stop()
	probes, err := probe.Listen(c.Admin != "", false, log)
	if err == nil {
		defer probes.Close()
		err = c.CheckComplete()
	}
	if err != nil {
		log.Error("mysqld is stopping", "error", err)
		return config.ExitFailure
	}
	var checks probe.Checks
	attach := listenTableBackups(log)
	if c.Admin != "" {
		port, err := listenMySQLAdmin(c.Admin, version, &removed, log)
		if err != nil {
			log.Error("mysqld is stopping", "error", err)
			return config.ExitFailure
		}
		defer port.Close()
		checks.Metrics = port.Metrics()
		c.Monitored, attach = true, func(s *mysqld.Server) func() {
			port.server.Store(s)
			stopBackups := listenTableBackups(log)(s)
			return func() {
				port.Detach()
				stopBackups()
			}
		}
	}
	if err := c.Run(log, signals, func(s *mysqld.Server) func() {
		detach := attach(s)
		probes.Attach(checks)
		return func() {
			probes.Detach()
			detach()
		}
	}); err != nil {
		log.Error("mysqld is stopping", "error", err)
		return config.ExitFailure
	}
	log.Info("stopped")
	return config.ExitOK
}
