package mysqlclients

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

func TestMain(m *testing.M) { mysqlcluster.Main(m) }

// follower is the node that the clients use during TestThroughFollower, together with a port that connects to that
// node. The variable is nil outside that test.
var follower *clusterNode

type clusterNode struct {
	*mysqlcluster.Node
	port string
}

// TestThroughFollower repeats the tests of this package in a cluster, through a node that is not the leader. It leaves
// out TestDump, whose tables have FULLTEXT keys.
func TestThroughFollower(t *testing.T) {
	options := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(options, []byte("[mysqld]\nmax_allowed_packet = 64M\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	c := mysqlcluster.Start(t, mysqlcluster.Options{Args: func(int) []string { return []string{"--set", "mysql.config=" + options} }})
	follower = &clusterNode{Node: c.Follower()}
	defer func() { follower = nil }()
	_, follower.port, _ = net.SplitHostPort(c.Balance("127.0.0.1:0", follower.Node))
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"Go", TestGo}, {"Clients", TestClients}, {"Node", TestNode}, {"PackagedClients", TestPackagedClients}, {"WordPress", TestWordPress},
		{"ConnectorJ", TestConnectorJ}, {"ClientTest", TestClientTest},
	} {
		t.Run(test.name, test.run)
	}
	if c.Leader(0) == follower.Node {
		t.Log("the node has become the leader meanwhile")
	}
}
