package migration

import (
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// infoFields are the fields of a reply to INFO.
type infoFields map[string]string

// info returns all fields of INFO. If a request is given in `before`, it is sent first.
func (e *Endpoint) info(before ...string) (infoFields, error) {
	l, err := e.dial()
	if err != nil {
		return nil, err
	}
	defer l.Close()
	if len(before) > 0 {
		if _, err := l.ask(before...); err != nil {
			return nil, err
		}
	}
	return l.info("all")
}

func (l *link) info(section string) (infoFields, error) {
	text, err := l.ask("INFO", section)
	if err != nil {
		return nil, err
	}
	return parseInfo(text), nil
}

// isClusterNode reports whether the server says that it speaks the protocol of Redis Cluster.
func (l *link) isClusterNode() bool {
	info, _ := l.info("cluster")
	return info["cluster_enabled"] == "1"
}

func parseInfo(text string) infoFields {
	fields := infoFields{}
	for line := range strings.SplitSeq(text, "\r\n") {
		name, value, _ := strings.Cut(line, ":")
		fields[name] = value
	}
	return fields
}

// evictionsByNode returns the evictions of each live node of a panda cluster, by run ID. It is empty for other servers,
// and also if any node does not answer.
func (e *Endpoint) evictionsByNode() map[string]int64 {
	l, err := e.dial()
	if err != nil {
		return nil
	}
	defer l.Close()
	nodes, _ := l.askValue("INFO", command.EveryNode, "server", "stats") // an error has no elements
	evictions := map[string]int64{}
	for _, node := range nodes.Values {
		info := parseInfo(string(node.Text))
		evictions[info["run_id"]] = info.number("evicted_keys")
	}
	return evictions
}

func (f infoFields) number(name string) int64 {
	n, _ := strconv.ParseInt(f[name], 10, 64) // 0 if it is missing
	return n
}

// part returns a number from a field such as "db0:keys=1,expires=0", or 0.
func (f infoFields) part(name, part string) int64 {
	_, text, _ := strings.Cut(","+f[name], ","+part+"=")
	text, _, _ = strings.Cut(text, ",")
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// keys returns the number of keys in all databases.
func (f infoFields) keys() int64 { return f.sumOfDatabases("keys") }

// sumOfDatabases adds up one part of the fields db0, db1 and so on.
func (f infoFields) sumOfDatabases(part string) (n int64) {
	for name := range f {
		if strings.HasPrefix(name, "db") {
			n += f.part(name, part)
		}
	}
	return n
}

// isPanda reports whether the server is panda. A panda server's replication offset omits the changes that the server
// has not sent yet, and may belong to another replica.
func (f infoFields) isPanda() bool { return strings.HasPrefix(f["redis_build_id"], "panda") }

func (f infoFields) isReplica() bool { return f["role"] == "slave" }

// hasWrittenSince reports whether clients have changed data since an earlier INFO. The offset cannot show this, because
// pings and expiry also advance it. Two counters must therefore agree: the change counter, which a save also affects,
// and the call counts, which include pops from an empty list.
func (f infoFields) hasWrittenSince(before infoFields) bool {
	changed := func(name string) bool { return f[name] != before[name] }
	if !changed("rdb_changes_since_last_save") && !changed("rdb_last_save_time") {
		return false
	}
	for field := range f {
		name, ok := strings.CutPrefix(field, "cmdstat_")
		if !ok || f.part(field, "calls") == before.part(field, "calls") {
			continue
		}
		if f.isReplica() && (name == "del" || name == "unlink" || name == "hdel") { // on a replica, these may be caused by expiry on the master
			continue
		}
		name, subcommand, _ := strings.Cut(name, "|")
		if row := commandTable.Find([][]byte{[]byte(name), []byte(subcommand)}); row == nil || row.Flags&command.Write != 0 {
			return true
		}
	}
	return false
}
