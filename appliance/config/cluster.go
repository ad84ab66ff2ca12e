package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
)

// Cluster holds a node's cluster settings.
type Cluster struct {
	Listen     string // the address at which other nodes reach this one; "": no cluster
	Dir        string // the directory with the membership's files
	Host       string // "": this machine's id
	Rack       string
	DataCenter string
	TLS        string // auto, on, off
	Quorum     bool   // replies wait until all replicas have the change
	MinCopies  int    // a write is refused while its key has fewer copies than this

	Peers      []string // the nodes that form the cluster by themselves; empty: an operator forms it
	SecretFile string   // the secret that Peers share
	OneOwner   bool     // of the cluster that Peers create

	HintWindow time.Duration // how long hints are stored for an unreachable node; 0: not at all
	HintLimit  int64         // bytes of hints per node

	SentinelListen, SentinelMaster, SentinelUser, SentinelPasswordFile, SentinelTLS string

	MySQLHealthListen string

	MySQLDir     string // directory of the shard replicas; "": within Dir
	MySQLLeaders string // preferred data center for shard leaders; "": any
}

// clusterSettings are the cluster's rows in the settings table.
var clusterSettings = []setting{
	{name: "cluster.listen", kind: text, initial: "", flag: "cluster-listen", zero: "no cluster",
		help:   "The host:port at which other nodes reach this one. The next port is used too, by TCP and UDP. The node runs alone until `panda cluster init` or `join`.",
		reason: "a single node does not need this address, and is faster without it",
		set:    setClusterListen},
	{name: "cluster.dir", kind: text, initial: "", flag: "cluster-dir", zero: "the subdirectory cluster of persist.folder",
		help:   "Directory for the node's cluster state. It is required if cluster.listen is set, unless keys are persisted.",
		reason: "you must choose a persistent disk",
		set:    func(p *parser, v value) error { p.c.Cluster.Dir = v.text; return nil }},
	{name: "cluster.peers", kind: list, initial: "", zero: "none",
		help:   "The cluster.listen of each node, in the same order on all nodes. The node then joins their cluster by itself. The first creates the cluster, from its own keys and tables, once all have answered that they are in none.",
		reason: "`panda cluster init` and `join` need no shared secret",
		set:    setClusterPeers},
	{name: "cluster.secret_file", kind: text, initial: "", zero: "none",
		help:   "A file with a random secret of at least 32 characters, which cluster.peers needs. Any host that has the secret can join, and read all data.",
		reason: "only cluster.peers uses it",
		set:    func(p *parser, v value) error { p.c.Cluster.SecretFile = v.text; return nil }},
	{name: "cluster.one_owner", kind: truth, initial: "false",
		help:   "Whether the cluster that cluster.peers creates has one owner for all keys, as after `panda cluster init --one-owner`.",
		reason: "many owners use the memory and cores of all nodes",
		set:    func(p *parser, v value) error { p.c.Cluster.OneOwner = v.truth; return nil }},
	{name: "cluster.host", kind: text, initial: "", zero: "this machine's id",
		help:   "The machine's name. Two replicas of a slot are never on the same host.",
		reason: "processes on one machine fail together",
		set:    func(p *parser, v value) error { p.c.Cluster.Host = v.text; return nil }},
	{name: "cluster.rack", kind: text, initial: "", zero: "none",
		help:   "The node's rack or other failure domain. Replicas are placed in different racks.",
		reason: "it depends on your site",
		set:    func(p *parser, v value) error { p.c.Cluster.Rack = v.text; return nil }},
	{name: "cluster.data_center", kind: text, initial: "", zero: "none",
		help:   "The node's data center. Replicas are placed in different data centers.",
		reason: "it depends on your site",
		set:    func(p *parser, v value) error { p.c.Cluster.DataCenter = v.text; return nil }},
	{name: "cluster.tls", kind: text, initial: "auto", choices: []string{"auto", "on", "off"},
		help:   "TLS 1.3 between nodes, with certificates that the cluster issues itself; auto is on except for a loopback address. Use the same value on all nodes.",
		reason: "without it, anyone on the network could read all values",
		set:    func(p *parser, v value) error { p.c.Cluster.TLS = v.text; return nil }},
	{name: "cluster.level", kind: text, initial: "one", choices: []string{"one", "quorum"},
		help:   "When a write is acknowledged. At level one, a write waits only for the key's owner; at level quorum, it waits for all live replicas. With persist.fsync = always, the write also waits for their disks.",
		reason: "a cache need not wait for replicas, although the last milliseconds of writes are lost if an owner dies",
		set:    func(p *parser, v value) error { p.c.Cluster.Quorum = v.text == "quorum"; return nil }},
	{name: "cluster.min_copies", kind: integer, initial: "1", min: 1, max: 5,
		help:   "The minimum number of copies of a key, including the owner's, that must be available for a node to accept writes. At level quorum, no write is acknowledged with fewer copies.",
		reason: "writes go on while the other replicas are down",
		set:    func(p *parser, v value) error { p.c.Cluster.MinCopies = int(v.n); return nil }},
	{name: "cluster.hint_window", kind: duration, initial: "3h", min: 1, max: secondsMax, zero: "no hints",
		help:   "How long changes for an unreachable node are stored in cluster.dir. A node that returns later gets a full copy.",
		reason: "most network failures end sooner",
		set:    func(p *parser, v value) error { p.c.Cluster.HintWindow = time.Duration(v.n) * time.Second; return nil }},
	{name: "cluster.hint_limit", kind: size, initial: "1GB", min: 1 << 20, max: 1 << 50,
		help:   "Maximum size of the changes that are stored for one unreachable node. If it is exceeded, that node gets a full copy when it returns.",
		reason: "replaying more changes costs about as much as a full copy",
		set:    func(p *parser, v value) error { p.c.Cluster.HintLimit = v.n; return nil }},
	{name: "cluster.sentinel_listen", kind: text, initial: "", zero: "none",
		help:   "The host:port at which the node answers clients of Redis Sentinel, in a cluster with one owner. Sentinel's usual port is 26379.",
		reason: "only Sentinel clients need it; other clients can use any node",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelListen = v.text; return nil }},
	{name: "cluster.sentinel_master", kind: text, initial: "mymaster",
		help:   "The master name that Redis Sentinel clients use to look up the owner. Use the same value on all nodes.",
		reason: "the name in Redis's sample sentinel.conf",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelMaster = v.text; return nil }},
	{name: "cluster.sentinel_password_file", kind: text, initial: "", zero: "no password",
		help:   "A file with the password that Redis Sentinel clients must give, like requirepass in sentinel.conf.",
		reason: "the Sentinel port reveals only the nodes' addresses",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelPasswordFile = v.text; return nil }},
	{name: "cluster.sentinel_user", kind: text, initial: "default",
		help:   "The user name that Redis Sentinel clients must give together with the Sentinel password.",
		reason: "Redis assumes this user when a client gives only a password",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelUser = v.text; return nil }},
	{name: "cluster.sentinel_tls", kind: text, initial: "auto", choices: []string{"auto", "on", "off"},
		help:   "Whether the Sentinel port accepts only TLS, with Redis's certificates. With auto, it uses TLS if the announced Redis port uses TLS.",
		reason: "most clients use the same TLS settings for Sentinel and Redis",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelTLS = v.text; return nil }},
	{name: "cluster.mysql_dir", kind: text, initial: "", zero: "the subdirectory mysql of cluster.dir",
		help:   "Directory for this node's replicas of MySQL's shards, with their logs.",
		reason: "one disk serves most nodes",
		set:    func(p *parser, v value) error { p.c.Cluster.MySQLDir = v.text; return nil }},
	{name: "cluster.mysql_health_listen", kind: text, initial: "", zero: "none",
		help:   "The host:port of an HTTP health check for load balancers. It answers 200 if this node serves the cluster's MySQL, and otherwise 503. It serves nothing else.",
		reason: "the admin port offers the same check to clients on this host",
		set:    func(p *parser, v value) error { p.c.Cluster.MySQLHealthListen = v.text; return nil }},
	{name: "cluster.mysql_leaders", kind: text, initial: "", zero: "any",
		help:   "The preferred data center for the leaders of MySQL's shards. Use the same value on all nodes.",
		reason: "leaders are spread evenly",
		set:    func(p *parser, v value) error { p.c.Cluster.MySQLLeaders = v.text; return nil }},
}

func setClusterListen(p *parser, v value) error {
	p.c.Cluster.Listen = v.text
	if v.text == "" {
		return nil
	}
	return checkNodeAddress(v.text)
}

func setClusterPeers(p *parser, v value) error {
	for i, address := range v.list {
		if err := checkNodeAddress(address); err != nil {
			return err
		}
		if slices.Contains(v.list[:i], address) {
			return fmt.Errorf("%s is listed twice", quote(address))
		}
		p.c.Cluster.Peers = append(p.c.Cluster.Peers, address)
	}
	return nil
}

func checkNodeAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	n, bad := strconv.ParseUint(port, 10, 16)
	if err != nil || bad != nil || n == 0 || n == 1<<16-1 || host == "" || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("%s is not allowed; expected the host:port at which other nodes reach this one", quote(address))
	}
	return nil
}

// checkPeers returns an error if the settings for forming a cluster are incomplete.
func (c *Cluster) checkPeers() error {
	switch {
	case len(c.Peers) == 0 && (c.SecretFile != "" || c.OneOwner):
		return errors.New("cluster.secret_file and cluster.one_owner need cluster.peers")
	case len(c.Peers) == 0:
	case c.Listen == "" || c.SecretFile == "":
		return errors.New("cluster.peers needs cluster.listen and cluster.secret_file")
	case !c.Secure():
		return errors.New(`cluster.peers needs TLS between the nodes; set cluster.tls = "on"`)
	}
	return nil
}

// Confirms reports whether replies wait for other nodes.
func (c *Cluster) Confirms() bool { return c.Quorum && c.Listen != "" }

// Secure reports whether nodes use TLS with each other.
func (c *Cluster) Secure() bool {
	return c.TLS == "on" || c.TLS == "auto" && !loopbackAddress(c.Listen)
}
