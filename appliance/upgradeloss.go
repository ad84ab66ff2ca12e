package appliance

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/predecessor"
	"github.com/pandabeardb/panda/internal/starter"
	"github.com/pandabeardb/panda/wire/memcache"
)

// requesterPrefix, followed by a node's process ID, names the abstract Unix socket on which panda upgrade listens. The
// socket is needed because a node of 1.0.0-rc1 or earlier relays nothing between that command and the successor. The
// command sends its UpgradeOptions as a line of JSON, and the successor answers with its warnings, one per line.
const requesterPrefix = "@panda/requester/"

// warningBytesMax is room for the names of thousands of tables.
const warningBytesMax = 1 << 20

var errLastCopy = errors.New("the upgrade could lose keys, because this node has their last copy and no log. " +
	"Start the other nodes and wait until panda cluster status shows no missing copies, or run panda upgrade --allow-loss")

// risksLastCopy reports whether the cluster may discard the node's keys or undelivered jobs after an upgrade.
func (n *Node) risksLastCopy() bool {
	return n.member != nil && (n.store.Stats().Items > 0 || n.replica.OneOwner()) && n.member.WouldLoseLastCopy(context.Background())
}

// errRequirepassOverridden concerns releases up to 1.0.0-rc1, in which requirepass replaces the passwords of that line.
var errRequirepassOverridden = errors.New("the upgrade would change the passwords of Redis's default user, because its `user default` line " +
	"now takes precedence over requirepass. To keep requirepass, remove the password rules from that line in redis.conf or the aclfile. " +
	"To use the line's passwords, remove requirepass")

func lossError(verb string, losses []string) error {
	return fmt.Errorf("the upgrade %s lose %s. Put settings into the configuration files and copy rows to another table as needed, "+
		"then run panda upgrade --allow-loss", verb, strings.Join(losses, "; "))
}

func (s *succession) findLosses() []string {
	losses := s.node.mysql.UpgradeLosses(s.takesChanges)
	if names := s.node.runtimeChanges().Names(); !s.takesChanges && len(names) > 0 {
		losses = append(losses, "the run-time changes of "+strings.Join(names, ", ")+", which the new program does not accept")
	}
	return losses
}

func (s *succession) findLostLogins() []string {
	if !s.knowsLogins {
		return nil
	}
	return s.node.lostLogins(s.logins)
}

func lostLoginsError(logins []string) error {
	if len(logins) == 0 {
		return nil
	}
	return fmt.Errorf("the new process would lack %s. Restore the configuration and ACL files, or run panda upgrade --allow-loss if you intend this",
		strings.Join(logins, "; "))
}

// checkChanges refuses an upgrade that would lose a login, run-time changes, the rows of MEMORY tables or the last copy
// of some keys, unless the request accepts the loss. After this call, the slave creates no temporary tables.
func (s *succession) checkChanges() (err error) {
	s.releaseSlave = s.node.mysql.HoldSlave(stopTimeout)
	if losses := s.findLosses(); len(losses) > 0 && !s.request.AllowLoss {
		err = lossError("would", losses)
	}
	if !s.request.AllowLoss {
		err = errors.Join(lostLoginsError(s.findLostLogins()), err)
	}
	if s.request.WithoutItems || !s.node.risksLastCopy() {
		return err
	}
	if !s.request.AllowLoss {
		if err != nil {
			return fmt.Errorf("%w. In addition, %w", errLastCopy, err)
		}
		return errLastCopy
	}
	s.step("WARNING: the upgrade may lose keys, because this node has their last copy and no log")
	return nil
}

// warnOfLosses reports the losses that the request allows, including any that arose after checkChanges.
func (s *succession) warnOfLosses() {
	if losses := append(s.findLostLogins(), s.findLosses()...); len(losses) > 0 {
		s.step("WARNING: the upgrade loses %s", strings.Join(losses, "; "))
	}
}

// checkPredecessor does the work of checkChanges in the successor, if the old process is too old to pass on its
// changes.
func (p *process) checkPredecessor(logins loginSet) error {
	if config.IsCarried() {
		return nil
	}
	requester, options := dialRequester(starter.PID())
	if requester != nil {
		requester.Close() // the examination may take longer than the requester waits
		if p.config.Flash.On() && !storesItems(&p.config) && !options.WithoutItems {
			return errFlashItems
		}
	}
	if logins[loginRedisOverride] { // even with --allow-loss, which most upgrades from such a release need for other reasons
		return errRequirepassOverridden
	}
	found, err := p.examinePredecessor(options, logins)
	if err != nil {
		return err
	}
	if len(found.Losses) > 0 && !options.AllowLoss {
		return fmt.Errorf("the running release cannot hand over its run-time changes, so %w", lossError("may", found.Losses))
	} else if len(found.Losses) > 0 {
		found.Warnings = append(found.Warnings, "the upgrade may lose "+strings.Join(found.Losses, "; "))
	}
	if requester, _ = dialRequester(starter.PID()); requester != nil {
		defer requester.Close()
	}
	for _, text := range found.Warnings {
		if p.log.Warn(text); requester != nil {
			fmt.Fprintln(requester, text)
		}
	}
	return nil
}

func (p *process) examinePredecessor(o UpgradeOptions, logins loginSet) (found predecessor.Findings, err error) {
	c, started := &p.config, predecessor.StartOf(starter.PID())
	isEdited := func(file string) bool {
		info, err := os.Stat(file)
		return err == nil && info.ModTime().After(started)
	}
	next := predecessor.Successor{
		Memory: predecessor.Setting{Value: strconv.FormatInt(c.Memcache.Settings.MaxBytes, 10), Edited: isEdited(c.File)}, Tuning: memcacheTuning(c),
		OnlyRedis: c.AsRedis, Redis: redisAccess(c, isEdited), Variables: map[string]predecessor.Setting{}, DataDir: c.MySQL.DataDir,
	}
	next.Redis.Open = !logins[loginRedis]
	takesText := c.Unix != nil && c.Memcache.Protocol != memcache.ProtocolBinary ||
		slices.ContainsFunc(c.Listeners, func(l config.Listener) bool { return l.Protocol != memcache.ProtocolBinary })
	next.Memcache = predecessor.MemcacheAccess{Listens: takesText, HasTLS: c.TLS != nil}
	if c.AuthFile != "" { // an unreadable file is reported during startup
		next.Memcache.Login.User, next.Memcache.Login.Password, _ = credentials.FirstToken(c.AuthFile)
	}
	if o.MySQLUser != "" || o.MySQLPassword != "" {
		next.MySQLLogins = []predecessor.Login{{User: cmp.Or(o.MySQLUser, "root"), Password: o.MySQLPassword}}
	}
	if next.ReplicaDir, err = replicaDir(&c.Cluster); err != nil {
		return found, err
	}
	if c.MySQL.DataDir != "" {
		options, err := mysqld.ReadBeside(&c.MySQL)
		if err != nil {
			return found, err
		}
		edited := isEdited(c.File) || slices.ContainsFunc(options.OptionFiles(), isEdited)
		if err := options.EachSettableVariable(func(name, value string, isConfigured bool) {
			next.Variables[name] = predecessor.Setting{Value: value, Edited: edited && isConfigured}
		}); err != nil {
			return found, err
		}
	}
	var listeners []predecessor.Listener
	for _, g := range p.launch.sockets {
		if !strings.HasPrefix(g.network, "udp") {
			listeners = append(listeners, predecessor.Listener{Network: g.network, Address: g.address})
		}
	}
	return predecessor.Examine(listeners, next), nil
}

// memcacheTuning returns the configured tuning values as rows of `stats settings`.
func memcacheTuning(c *config.Config) map[string]string {
	s, yes := &c.Memcache.Settings, map[bool]string{false: "no", true: "yes"}
	return map[string]string{
		"lru_crawler": yes[s.LRUCrawler], "lru_crawler_sleep": strconv.Itoa(s.LRUCrawlerSleepUS), "lru_crawler_tocrawl": strconv.Itoa(s.LRUCrawlerToCrawl),
		"lru_segmented": yes[s.LRUSegmented], "hot_lru_pct": strconv.Itoa(s.HotLRUPct), "warm_lru_pct": strconv.Itoa(s.WarmLRUPct),
		"temp_lru": yes[s.TempLRU], "temporary_ttl": strconv.Itoa(s.TemporaryTTL), "verbosity": strconv.Itoa(c.Memcache.Verbosity),
		"hot_max_factor": fmt.Sprintf("%.2f", s.HotMaxFactor), "warm_max_factor": fmt.Sprintf("%.2f", s.WarmMaxFactor), "slab_automove": fmt.Sprint(s.SlabAutomove),
		"ext_item_size": fmt.Sprint(s.ExtItemSize), "ext_item_age": fmt.Sprint(s.ExtItemAge), "ext_low_ttl": fmt.Sprint(s.ExtLowTTL),
		"ext_recache_rate": fmt.Sprint(s.ExtRecacheRate), "ext_compact_under": fmt.Sprint(s.ExtCompactUnder), "ext_drop_under": fmt.Sprint(s.ExtDropUnder),
		"ext_max_sleep": fmt.Sprint(s.ExtMaxSleep), "ext_max_frag": fmt.Sprintf("%.2f", s.ExtMaxFrag), "ext_drop_unread": yes[s.ExtDropUnread],
	}
}

func redisAccess(c *config.Config, isEdited func(file string) bool) (a predecessor.RedisAccess) {
	set := c.Redis.Settings
	if set == nil {
		return a
	}
	a.Password, a.CertFile, a.KeyFile = set.Text("requirepass"), set.Text("tls-cert-file"), set.Text("tls-key-file")
	a.Edited = isEdited(set.File) || isEdited(c.Redis.File) || isEdited(set.Text("aclfile"))
	a.Users = c.Redis.Users()
	return a
}

// dialRequester connects to the panda upgrade command that is upgrading process pid. The command must run as root or as
// this user. conn is nil if there is no such command.
func dialRequester(pid int) (conn net.Conn, o UpgradeOptions) {
	conn, err := net.DialTimeout("unix", requesterPrefix+strconv.Itoa(pid), controlTimeout)
	if err != nil {
		return nil, o
	}
	if uid, _, err := peerOf(conn.(*net.UnixConn)); err != nil || uid != 0 && uid != os.Geteuid() {
		conn.Close()
		return nil, o
	}
	conn.SetDeadline(time.Now().Add(controlTimeout))
	line, _ := bufio.NewReader(conn).ReadBytes('\n') // unread bytes would make Close discard the warnings
	json.Unmarshal(line, &o)                         // after a failure, no loss is allowed
	return conn, o
}

// listenAsRequester accepts the successor's connection (see dialRequester). The successor runs as the user nodeUID. The
// returned function stops listening and returns the successor's warnings.
func listenAsRequester(pid, nodeUID int, o UpgradeOptions) (finish func() []string, err error) {
	l, err := net.Listen("unix", requesterPrefix+strconv.Itoa(pid))
	if err != nil {
		return func() []string { return nil }, err
	}
	var warnings []string
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if uid, _, err := peerOf(conn.(*net.UnixConn)); err == nil && uid == nodeUID {
				conn.SetDeadline(time.Now().Add(controlTimeout))
				json.NewEncoder(conn).Encode(o)
				text, _ := io.ReadAll(io.LimitReader(conn, warningBytesMax))
				warnings = append(warnings, strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })...)
			}
			conn.Close()
		}
	}()
	return func() []string { l.Close(); <-ended; return warnings }, nil
}
