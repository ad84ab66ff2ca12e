package exporter

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis"
)

func fields(pairs ...string) (f mysqld.Fields) {
	for i := 0; i < len(pairs); i += 2 {
		f = append(f, mysqld.Field{Name: pairs[i], Value: pairs[i+1]})
	}
	return f
}

// ReplicatingNode returns the metrics of a node that is a master, a replica and a member of a cluster.
func ReplicatingNode() string {
	var t Text
	t.Protocols([]status.Protocol{{Name: "redis", Requests: 5, Latency: &status.Latency{SumNS: 3000, Buckets: []status.Bucket{{UpToNS: 1000, Count: 2}, {Count: 1}}}}})
	t.Redis(&redis.Report{Info: map[string]string{
		"master_host": "a\"b", "master_port": "1", "master_link_status": "down", "rdb_last_bgsave_status": "ok", "errorstat_OOM": "count=2", "errorstat_\xff": "count=1",
		"slave0": "ip=::1,port=7,state=online,offset=40,lag=1",
	}})
	t.MySQL(&mysqld.State{
		Status: fields("Com_select", "3", "Compression", "OFF", "Com_update", "4", "Rpl_status", "AUTH_MASTER", "Innodb_row_lock_current_waits", "0"),
		Slave: fields("Master_Host", "10.0.0.1", "Master_Log_File", "bin.000012", "Slave_IO_Running", "Connecting", "Slave_SQL_Running", "Yes",
			"Last_Error", "secret", "Skip_Counter", "0", "Seconds_Behind_Master", "31"),
		BinaryLogs: []mysqld.Fields{fields("Log_name", "bin.000001", "File_size", "100"), fields("Log_name", "bin.000002", "File_size", "7")},
	}, fields("read_only", "ON", "datadir", "/x"))
	t.Cluster(&status.Cluster{Nodes: []status.ClusterNode{{ID: 1, Address: "a:1", Alive: true}, {ID: 2, Address: "b:1"}},
		MySQL: &status.Shards{Count: 2, Replicas: []status.ShardReplica{{Leads: true, Followers: []status.ShardFollower{{Node: 2, HintBytes: 9}}}, {Shard: 7}}}})
	return string(t.Bytes)
}

func TestReplicatingNode(t *testing.T) {
	text := ReplicatingNode()
	const slave = `{channel_name="",connection_name="",master_host="10.0.0.1",master_uuid=""} `
	for _, want := range []string{
		`panda_request_duration_seconds_bucket{protocol="redis",le="1e-06"} 2`, `panda_request_duration_seconds_bucket{protocol="redis",le="+Inf"} 3`,
		`panda_mysql_shard_leader{shard="0"} 1`, `panda_mysql_shard_leader{shard="7"} 0`, `panda_mysql_shard_hint_bytes{shard="0",node="2"} 9`,
		`redis_master_link_up{master_host="a\"b",master_port="1"} 0`, `redis_connected_slave_offset_bytes{slave_ip="::1",slave_port="7",slave_state="online"} 40`,
		"mysql_global_status_commands_total{command=\"select\"} 3\nmysql_global_status_commands_total{command=\"update\"} 4", "mysql_global_variables_read_only 1",
		"mysql_slave_status_slave_io_running" + slave + "0", "mysql_slave_status_seconds_behind_master" + slave + "31", "mysql_slave_status_master_log_file" + slave + "12",
		"mysql_binlog_size_bytes 107", "mysql_binlog_file_number 2", `panda_cluster_nodes{state="down"} 1`,
	} {
		if !strings.Contains(text, "\n"+want+"\n") {
			t.Errorf("no %s", want)
		}
	}
	if found := regexp.MustCompile(`secret|rpl_status|datadir|\x{FFFD}`).FindString(text); found != "" {
		t.Errorf("%q is in the metrics", found)
	}
}

// AlertRules returns the path and the text of the rules that the package ships.
func AlertRules(t *testing.T) (path, text string) {
	path = filepath.Join(testenv.Root(t), "firmware/alerts.yml")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return path, string(data)
}
