package appliance

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// endingsOfRC1 maps each way in which the servers of 1.0.0-rc1 ended to their part of the loopback network.
var endingsOfRC1 = map[string]int{"killed": 3, "stopped": 4}

func forEachEnding(t *testing.T, test func(t *testing.T, ending string, network int)) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux routes all of 127.0.0.0/8 to loopback")
	}
	t.Parallel()
	for ending, network := range endingsOfRC1 {
		t.Run(ending, func(t *testing.T) {
			t.Parallel()
			test(t, ending, network)
		})
	}
}

// awaitMySQL logs in as root, as soon as the server lets it.
func awaitMySQL(t *testing.T, address string) (conn *mysqld.Conn) {
	t.Helper()
	testenv.Await(t, "a login at "+address, func() bool {
		conn, _ = mysqld.DialTCP(address, "root")
		return conn != nil
	})
	t.Cleanup(func() { conn.Close() })
	return conn
}

// A storedServer serves the keys and tables of a data folder.
type storedServer struct {
	*running
	redis *redistest.Client
	mysql *mysqld.Conn
}

// masterAddress is fixed, because the slave's folder records it.
func masterAddress(network int) string { return fmt.Sprintf("127.30.%d.9:21606", network) }

func launchStoredServer(t *testing.T, panda, folder, mysql string) storedServer {
	redis := ports.Address(t)
	r := launchProgram(t, exec.Command(panda, "serve", "--listen", ports.Address(t), "--redis-listen", redis, "--admin", "", "--fsync", "always",
		"--data", folder, "--mysql", "--mysql-binary-log", "--mysql-listen", mysql))
	r.said(t, "started")
	return storedServer{r, redistest.Connect(t, "tcp", redis), awaitMySQL(t, mysql)}
}

func (s storedServer) contents(t *testing.T) []string {
	return append(redisContents(s.redis, 2), mysqlContents(t, s.mysql)...)
}

func launchStoredSlave(t *testing.T, panda, folder string) *mysqld.Server {
	return mysqld.StartPandaBinary(t, panda, filepath.Join(folder, "slave"), "--server-id=2", "--relay-log=relay-bin", "--skip-slave-start")
}

// awaitContents retries until a list is as wanted, and reports the differences if it never is.
func awaitContents(t *testing.T, when string, list func() []string, want []string) {
	t.Helper()
	got := list()
	for end := time.Now().Add(patience); !slices.Equal(got, want) && time.Now().Before(end); {
		got = list()
	}
	compareLines(t, when, got, want)
}

// awaitSlave waits until a slave has applied the master's log up to a position.
func awaitSlave(t *testing.T, slave *mysqld.Server, file, position string) {
	t.Helper()
	if got := slave.Query(fmt.Sprintf("SELECT MASTER_POS_WAIT('%s', %s, %d) >= 0", file, position, int(patience.Seconds()))); string(got[0][0]) != "1" {
		t.Fatalf("the slave has not reached %s:%s: %q", file, position, slave.Query("SHOW SLAVE STATUS"))
	}
}

func restoreStored(t *testing.T, backup string, args ...string) (folder string) {
	t.Helper()
	folder = filepath.Join(t.TempDir(), "restored")
	if code, printed := runProgram(t, exec.Command(program(t, "panda"), append([]string{"restore", backup, "--data", folder}, args...)...)); code != 0 {
		t.Fatalf("panda restore %q: exit code %d: %s", args, code, printed)
	}
	return folder
}

func TestRedisStoredByRC1(t *testing.T) {
	testStoredRedis(t, rc1, "redis-server-stopped", "redis-server-killed")
}

// TestServersStoredByRC1 checks that a backup rolls forward by the binary log, that the master has all its data, and that
// the slave continues from its position.
func TestServersStoredByRC1(t *testing.T) {
	forEachEnding(t, func(t *testing.T, ending string, network int) {
		name, panda := "servers-"+ending, program(t, "panda")
		folder, want := rc1.unpack(t, name), rc1.lines(t, name+".txt.gz")
		rolled := restoreStored(t, filepath.Join(folder, "backup"), "--only", "tables", "--until", "end", "--binlog-dir", filepath.Join(folder, "master", "mysql"))

		slave := launchStoredSlave(t, panda, folder)
		var relayed []string
		if ending == "stopped" { // after a crash, a slave discards its relay log
			const logFile, readPosition = 5, 6 // columns of SHOW SLAVE STATUS
			status := slave.Query("SHOW SLAVE STATUS")[0]
			slave.Must("START SLAVE SQL_THREAD")
			awaitSlave(t, slave, string(status[logFile]), string(status[readPosition]))
			relayed = mysqlContents(t, slave.Conn)
		}

		master := launchStoredServer(t, panda, filepath.Join(folder, "master"), masterAddress(network))
		compareLines(t, "the master", master.contents(t), want)
		tables := mysqlContents(t, master.mysql)
		compareLines(t, "the backup with the binary log", mysqlContents(t, mysqld.StartPanda(t, filepath.Join(rolled, "mysql")).Conn), tables)
		if relayed != nil {
			compareLines(t, "the slave with its relay log", relayed, tables)
		}

		mustQuery(t, master.mysql, "CALL shop.place(7)")
		slave.Must("START SLAVE")
		end := mustQuery(t, master.mysql, "SHOW MASTER STATUS")[0]
		awaitSlave(t, slave, string(end[0]), string(end[1]))
		compareLines(t, "the slave", mysqlContents(t, slave.Conn), mysqlContents(t, master.mysql))
	})
}

// TestBackupsTakenByRC1 checks that the backups of a server and of a cluster are intact, and hold what they did.
func TestBackupsTakenByRC1(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"backup-server", "backup-cluster"} {
		t.Run(name, func(t *testing.T) {
			backup, panda := rc1.unpack(t, name), program(t, "panda")
			if code, printed := runProgram(t, exec.Command(panda, "backup", "--verify", backup)); code != 0 {
				t.Errorf("panda backup --verify: exit code %d: %s", code, printed)
			}
			restored, want := restoreStored(t, backup), rc1.lines(t, name+".txt.gz")
			if name == "backup-server" {
				compareLines(t, name, launchStoredServer(t, panda, restored, ports.Address(t)).contents(t), want)
				return
			}
			redis, mysql := ports.Address(t), ports.Address(t)
			n := launchNode(t, "host", "--data", restored, "--redis-listen", redis, "--mysql", "--mysql-listen", mysql)
			n.said(t, "started")
			compareLines(t, "keys", redisContents(redistest.Connect(t, "tcp", redis), 1), want[:slices.Index(want, "")])
			if code, printed := runProgram(t, exec.Command(panda, "cluster", "--at", n.admin, "init", "--mysql")); code != 0 {
				t.Fatalf("panda cluster init: exit code %d: %s", code, printed)
			}
			compareLines(t, "tables", mysqlContents(t, awaitMySQL(t, mysql)), want[slices.Index(want, "")+1:])
		})
	}
}

// A shardNode is a storedNode that also serves MySQL.
type shardNode struct {
	storedNode
	mysql, mysqlReads string
}

func launchShardNodes(t *testing.T, panda, folder string, network int) (nodes []shardNode) {
	for i := range 3 {
		n := shardNode{mysql: ports.Address(t), mysqlReads: ports.Address(t)}
		n.storedNode = launchStoredNode(t, panda, folder, network, i, "--mysql", "--mysql-listen", n.mysql, "--mysql-read-listen", n.mysqlReads)
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		n.said(t, "started")
	}
	return nodes
}

// TestClusterStoredByRC1 checks that three nodes re-form their cluster with both shards. The third node ended before the
// last commits, and gets them from the Raft logs of the others.
func TestClusterStoredByRC1(t *testing.T) {
	forEachEnding(t, func(t *testing.T, ending string, network int) {
		name, panda := "cluster-"+ending, program(t, "panda")
		nodes, want := launchShardNodes(t, panda, rc1.unpack(t, name), network), rc1.lines(t, name+".txt.gz")
		keys, tables := want[:slices.Index(want, "")], want[slices.Index(want, "")+1:]
		untilWhole(t, nodes[0].clusterProcess, 3)
		client := redistest.Connect(t, "tcp", nodes[2].redis)
		awaitContents(t, "keys", func() []string { return redisContents(client, 1) }, keys) // the cluster treats a stalled node as failed
		for i, n := range nodes {
			compareLines(t, fmt.Sprint("tables of node ", i), mysqlContents(t, awaitMySQL(t, n.mysqlReads)), tables)
		}
		writer := awaitMySQL(t, nodes[2].mysql)
		testenv.Await(t, "a commit", func() bool { return writer.Each("CALL shop.place(7)", nil) == nil }) // leaders are still being balanced
		wantEqualReplicas(t, panda, nodes[0].admin)
	})
}

// harmlessLine matches each line that `panda cluster slots --check` prints if the replicas that answered are equal.
var harmlessLine = regexp.MustCompile(`^(node \d+: \d+ replicas of its slots are equal, 0 are different(, \d+ changed meanwhile and were not compared)?` +
	`|MySQL shard \d+: \d+ tables compared, 0 differences(; no answer from nodes? [\d ]+)?` +
	`|(panda: cluster slots: )?node \d+: a node that has replicas does not answer` +
	`|(panda: cluster slots: )?MySQL shard \d+: (not all replicas were compared; repeat the command|it was not compared, because it has no stable leader.*))\n$`)

// wantEqualReplicas runs `panda cluster slots --check`. It repeats the command if a replica has answered too late or a
// leader has changed, but never after another finding, which the command may have repaired.
func wantEqualReplicas(t *testing.T, panda, admin string) {
	t.Helper()
	var printed string
	testenv.Await(t, "a comparison of all replicas", func() bool {
		var code int
		code, printed = runProgram(t, exec.Command(panda, "cluster", "--at", admin, "slots", "--check"))
		for line := range strings.Lines(printed) {
			if !harmlessLine.MatchString(line) {
				t.Fatalf("panda cluster slots --check: exit code %d: %s", code, printed)
			}
		}
		return code == 0
	}, func() string { return printed })
}
