package mysqlcluster

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A release that knows only MySQL 5.5 would drop the version from the cluster's state if it became a voter.
func TestEarlierReleaseStaysOutOfMySQL84(t *testing.T) {
	testenv.LongOnly(t)
	c := New(t, Options{Loopback: true, Args: func(number int) []string {
		return map[int][]string{1: {"--mysql-version", "8.4"}, 2: {"--mysql-version", "8.4"}}[number]
	}})
	enabled, waiting, old := c.Add(), c.Add(), c.Add()
	old.Binary = BuildRelease(t, "1.0.0-rc1")
	for _, n := range c.Nodes {
		n.Start()
	}
	enabled.Order("init", "--mysql")
	refuses(t, old, "upgrade it first", "join", enabled.Address(clusterPort), enabled.Order("token"))
	waiting.Order("init")
	old.Order("join", waiting.Address(clusterPort), waiting.Order("token"))
	refuses(t, waiting, "serves only MySQL 5.5", "enable-mysql", "--trust", "2")
}
