package config

import (
	"fmt"
	"net"
	"strconv"
	"time"
)

// Cluster holds a node's cluster settings.
type Cluster struct {
	Listen     string // where other nodes reach this one; "": it is alone
	Dir        string // of the membership's files
	Host       string // "": this machine's id
	Rack       string
	DataCenter string
	TLS        string // auto, on, off
	Quorum     bool   // replies wait until all replicas have the change
	MinCopies  int    // writes are refused while fewer nodes have their key

	HintWindow time.Duration // how long hints are stored for an unreachable node; 0: not at all
	HintLimit  int64         // bytes of hints per node

	SentinelListen, SentinelMaster, SentinelUser, SentinelPasswordFile, SentinelTLS string

	MySQLHealthListen string

	MySQLDir     string // of the replicas of shards; "": within Dir
	MySQLLeaders string // the data center for their leaders; "": any
}

// clusterSettings are the rows of settings that are about the cluster.
var clusterSettings = []setting{
	{name: "cluster.listen", kind: text, initial: "", flag: "cluster-listen", zero: "no cluster",
		help:   "The host:port at which other nodes reach this one. The next port is used too, by TCP and UDP. The node runs alone until `panda cluster init` or `join`.",
		reason: "a single node needs none, and is faster without it",
		set:    setClusterListen},
	{name: "cluster.dir", kind: text, initial: "", flag: "cluster-dir", zero: "the subdirectory cluster of persist.folder",
		help:   "Directory for the node's cluster state. cluster.listen needs it, unless keys are persisted.",
		reason: "you must choose a persistent disk",
		set:    func(p *parser, v value) error { p.c.Cluster.Dir = v.text; return nil }},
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
		help:   "When a write is acknowledged: one waits for the owner, quorum for all live replicas. With persist.fsync = always, it also waits for their disks.",
		reason: "a cache need not wait, although an owner that dies loses its last milliseconds of writes",
		set:    func(p *parser, v value) error { p.c.Cluster.Quorum = v.text == "quorum"; return nil }},
	{name: "cluster.min_copies", kind: integer, initial: "1", min: 1, max: 5,
		help:   "The least number of copies, the owner's included, with which a node accepts writes. At level quorum, no write is acknowledged with fewer.",
		reason: "writes go on while the other replicas are down",
		set:    func(p *parser, v value) error { p.c.Cluster.MinCopies = int(v.n); return nil }},
	{name: "cluster.hint_window", kind: duration, initial: "3h", min: 1, max: secondsMax, zero: "no hints",
		help:   "How long changes for an unreachable node are stored in cluster.dir. A node that returns later gets a full copy.",
		reason: "most network failures end sooner",
		set:    func(p *parser, v value) error { p.c.Cluster.HintWindow = time.Duration(v.n) * time.Second; return nil }},
	{name: "cluster.hint_limit", kind: size, initial: "1GB", min: 1 << 20, max: 1 << 50,
		help:   "Maximum size of the stored changes for one node. Beyond it, the node gets a full copy.",
		reason: "replaying more costs about as much as a full copy",
		set:    func(p *parser, v value) error { p.c.Cluster.HintLimit = v.n; return nil }},
	{name: "cluster.sentinel_listen", kind: text, initial: "", zero: "none",
		help:   "The host:port at which the node answers clients of Redis Sentinel, in a cluster with one owner. Sentinel's usual port is 26379.",
		reason: "other clients can use any node",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelListen = v.text; return nil }},
	{name: "cluster.sentinel_master", kind: text, initial: "mymaster",
		help:   "The name by which those clients ask for the owner. Use the same value on all nodes.",
		reason: "the name in Redis's sample sentinel.conf",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelMaster = v.text; return nil }},
	{name: "cluster.sentinel_password_file", kind: text, initial: "", zero: "no password",
		help:   "A file with the password that those clients must give, as for requirepass in sentinel.conf.",
		reason: "the listener shows only the nodes' addresses",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelPasswordFile = v.text; return nil }},
	{name: "cluster.sentinel_user", kind: text, initial: "default",
		help:   "The user name that goes with that password.",
		reason: "the user of clients that give only a password",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelUser = v.text; return nil }},
	{name: "cluster.sentinel_tls", kind: text, initial: "auto", choices: []string{"auto", "on", "off"},
		help:   "Whether that address accepts only TLS, with Redis's certificates. auto follows the Redis port that it announces.",
		reason: "most clients use the same TLS settings for both",
		set:    func(p *parser, v value) error { p.c.Cluster.SentinelTLS = v.text; return nil }},
	{name: "cluster.mysql_dir", kind: text, initial: "", zero: "the subdirectory mysql of cluster.dir",
		help:   "Directory for this node's replicas of MySQL's shards, with their logs.",
		reason: "one disk serves most nodes",
		set:    func(p *parser, v value) error { p.c.Cluster.MySQLDir = v.text; return nil }},
	{name: "cluster.mysql_health_listen", kind: text, initial: "", zero: "none",
		help:   "The host:port at which load balancers ask over HTTP whether this node serves the cluster's MySQL. It answers 200 or 503, and nothing else.",
		reason: "the admin port has the same check for this host",
		set:    func(p *parser, v value) error { p.c.Cluster.MySQLHealthListen = v.text; return nil }},
	{name: "cluster.mysql_leaders", kind: text, initial: "", zero: "any",
		help:   "The data center that should lead MySQL's shards while it can. Use the same value on all nodes.",
		reason: "leaders are spread evenly",
		set:    func(p *parser, v value) error { p.c.Cluster.MySQLLeaders = v.text; return nil }},
}

func setClusterListen(p *parser, v value) error {
	p.c.Cluster.Listen = v.text
	if v.text == "" {
		return nil
	}
	host, port, err := net.SplitHostPort(v.text)
	n, bad := strconv.ParseUint(port, 10, 16)
	if err != nil || bad != nil || n == 0 || n == 1<<16-1 || host == "" || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("%s is not allowed; expected the host:port at which other nodes reach this one", quote(v.text))
	}
	return nil
}

// Confirms reports whether replies wait for other nodes.
func (c *Cluster) Confirms() bool { return c.Quorum && c.Listen != "" }

// Secure reports whether nodes use TLS with each other.
func (c *Cluster) Secure() bool {
	return c.TLS == "on" || c.TLS == "auto" && !loopbackAddress(c.Listen)
}
