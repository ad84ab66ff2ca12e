package redis

import (
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/dump"
	"github.com/pandabeardb/panda/wire/redis/geo"
	"github.com/pandabeardb/panda/wire/redis/hashes"
	"github.com/pandabeardb/panda/wire/redis/hll"
	"github.com/pandabeardb/panda/wire/redis/keys"
	"github.com/pandabeardb/panda/wire/redis/lists"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/sets"
	"github.com/pandabeardb/panda/wire/redis/stats"
	"github.com/pandabeardb/panda/wire/redis/streams"
	"github.com/pandabeardb/panda/wire/redis/strings"
	"github.com/pandabeardb/panda/wire/redis/zsets"
)

// newTable builds the table of all commands.
func newTable() *command.Table {
	return command.NewTable(connectionRows, freezable(serverRows), introspectionRows, keyspaceRows, channelRows, clusterRows, scriptRows, keys.Specs, strings.Specs,
		lists.Specs, hashes.Specs, sets.Specs, zsets.Specs, streams.Specs, geo.Specs, hll.Specs, dump.Specs, freezable(replication.Rows))
}

var connectionRows = []command.Spec{
	{Name: "auth", Run: auth},
	{Name: "echo", Run: echo},
	{Name: "hello", Run: hello},
	{Name: "ping", Run: ping},
	{Name: "quit", Run: quit},
	{Name: "reset", Run: reset},
	{Name: "select", Run: selectDB},

	{Name: "multi", Run: multi},
	{Name: "exec", Run: exec},
	{Name: "discard", Run: discard},
	{Name: "watch", Run: watch},
	{Name: "unwatch", Run: unwatch},

	{Name: "client|caching", Run: clientCaching},
	{Name: "client|getname", Run: clientGetName},
	{Name: "client|getredir", Run: clientGetRedirect},
	{Name: "client|help", Run: help},
	{Name: "client|id", Run: clientID},
	{Name: "client|info", Run: clientInfo},
	{Name: "client|kill", Run: clientKill},
	{Name: "client|list", Run: clientList},
	{Name: "client|no-evict", Run: clientNoEvict},
	{Name: "client|no-touch", Run: clientNoTouch},
	{Name: "client|pause", Run: clientPause},
	{Name: "client|reply", Run: clientReply},
	{Name: "client|setinfo", Run: clientSetInfo},
	{Name: "client|setname", Run: clientSetName},
	{Name: "client|tracking", Run: clientTracking},
	{Name: "client|trackinginfo", Run: clientTrackingInfo},
	{Name: "client|unblock", Run: clientUnblock},
	{Name: "client|unpause", Run: clientUnpause},
}

var serverRows = []command.Spec{
	{Name: "bgrewriteaof", Run: bgRewriteAOF},
	{Name: "waitaof", Run: waitForSync},
	{Name: "shutdown", Run: shutdown},
	{Name: "time", Run: timeNow},
	{Name: "lolwut", Run: lolwut},
	{Name: "debug", Run: debug},

	{Name: "acl|cat", Run: usersCommands((*acl.Users).ShowCategories)},
	{Name: "acl|deluser", Run: aclDelUser},
	{Name: "acl|dryrun", Run: usersCommands((*acl.Users).Try)},
	{Name: "acl|genpass", Run: acl.GeneratePassword},
	{Name: "acl|getuser", Run: usersCommands((*acl.Users).Show)},
	{Name: "acl|help", Run: help},
	{Name: "acl|list", Run: usersCommands((*acl.Users).ShowLines)},
	{Name: "acl|load", Run: aclLoad},
	{Name: "acl|log", Run: func(c *command.Call) { of(c).worker.server.refusals.Show(c) }},
	{Name: "acl|save", Run: aclSave},
	{Name: "acl|setuser", Run: aclSetUser},
	{Name: "acl|users", Run: usersCommands((*acl.Users).ShowNames)},
	{Name: "acl|whoami", Run: aclWhoAmI},

	{Name: "config|get", Run: configGet},
	{Name: "config|help", Run: help},
	{Name: "config|resetstat", Run: configResetStat},
	{Name: "config|rewrite", Run: configRewrite},
	{Name: "config|set", Run: configSet},

	{Name: "object|help", Run: help},
	{Name: "xgroup|help", Run: help},
	{Name: "xinfo|help", Run: help},

	{Name: "module|help", Run: help},
	{Name: "module|list", Run: moduleList},
	{Name: "module|load", Run: moduleLoad},
	{Name: "module|loadex", Run: moduleLoad},
	{Name: "module|unload", Run: moduleLoad},
}

var introspectionRows = []command.Spec{
	{Name: "info", Run: info},
	{Name: "monitor", Run: monitor},

	{Name: "command", Run: tableCommands((*command.Table).ShowAll)},
	{Name: "command|count", Run: tableCommands((*command.Table).ShowCount)},
	{Name: "command|docs", Run: tableCommands((*command.Table).ShowDocs)},
	{Name: "command|getkeys", Run: tableCommands((*command.Table).ShowKeys)},
	{Name: "command|getkeysandflags", Run: tableCommands((*command.Table).ShowKeysAndFlags)},
	{Name: "command|help", Run: help},
	{Name: "command|info", Run: tableCommands((*command.Table).ShowInfo)},
	{Name: "command|list", Run: tableCommands((*command.Table).ShowList)},

	{Name: "latency|doctor", Run: latencyDoctor},
	{Name: "latency|graph", Run: latencies((*stats.LatencyMonitor).Graph)},
	{Name: "latency|help", Run: help},
	{Name: "latency|histogram", Run: latencyHistogram},
	{Name: "latency|history", Run: latencies((*stats.LatencyMonitor).History)},
	{Name: "latency|latest", Run: latencies((*stats.LatencyMonitor).Latest)},
	{Name: "latency|reset", Run: latencies((*stats.LatencyMonitor).Reset)},

	{Name: "memory|doctor", Run: memoryDoctor},
	{Name: "memory|help", Run: help},
	{Name: "memory|malloc-stats", Run: memoryMallocStats},
	{Name: "memory|purge", Run: memoryPurge},
	{Name: "memory|stats", Run: memoryStats},
	{Name: "memory|usage", Run: memoryUsage},

	{Name: "slowlog|get", Run: slowCommands((*stats.SlowLog).Get)},
	{Name: "slowlog|help", Run: help},
	{Name: "slowlog|len", Run: slowCommands((*stats.SlowLog).Len)},
	{Name: "slowlog|reset", Run: slowCommands((*stats.SlowLog).Reset)},
}

var keyspaceRows = []command.Spec{
	{Name: "dbsize", Run: dbSize},
	{Name: "flushall", Run: flushAll},
	{Name: "flushdb", Run: flushDB},
	{Name: "keys", Run: keysOf},
	{Name: "migrate", Run: migrate},
	{Name: "randomkey", Run: randomKey},
	{Name: "scan", Run: scan},
	{Name: "swapdb", Run: swapDB},
}

var channelRows = []command.Spec{
	{Name: "publish", Run: publish},
	{Name: "spublish", Run: publishSharded},
	{Name: "subscribe", Run: subscribeTo(channelSubscription)},
	{Name: "psubscribe", Run: subscribeTo(patternSubscription)},
	{Name: "ssubscribe", Run: subscribeTo(shardSubscription)},
	{Name: "unsubscribe", Run: unsubscribeFrom(channelSubscription)},
	{Name: "punsubscribe", Run: unsubscribeFrom(patternSubscription)},
	{Name: "sunsubscribe", Run: unsubscribeFrom(shardSubscription)},

	{Name: "pubsub|channels", Run: channelNames(channelSubscription)},
	{Name: "pubsub|help", Run: help},
	{Name: "pubsub|numpat", Run: patternCount},
	{Name: "pubsub|numsub", Run: channelCounts(channelSubscription)},
	{Name: "pubsub|shardchannels", Run: channelNames(shardSubscription)},
	{Name: "pubsub|shardnumsub", Run: channelCounts(shardSubscription)},
}

var clusterRows = []command.Spec{
	{Name: "asking", Run: noCluster},
	{Name: "readonly", Run: noCluster},
	{Name: "readwrite", Run: noCluster},
	{Name: "cluster|help", Run: help},
	{Name: "cluster|info", Run: noCluster},
	{Name: "cluster|nodes", Run: noCluster},
	{Name: "cluster|slots", Run: noCluster},
	{Name: "cluster|shards", Run: noCluster},
	{Name: "cluster|myid", Run: noCluster},
	{Name: "cluster|myshardid", Run: noCluster},
	{Name: "cluster|keyslot", Run: noCluster},
	{Name: "cluster|countkeysinslot", Run: countKeysInSlot},
	{Name: "cluster|getkeysinslot", Run: getKeysInSlot},
}
