package redis

import (
	"strings"
	"testing"
	"time"
)

// numberedCluster is a cluster in which the node has the given ID.
type numberedCluster struct {
	Cluster
	id uint16
}

func (numberedCluster) Member() bool     { return true }
func (c numberedCluster) NodeID() uint16 { return c.id }

// A wrong clock has left a user's version in the future, and two nodes then change that user at the same time.
func TestConcurrentUserChangesConverge(t *testing.T) {
	future := []UserVersion{{Name: []byte("u"), Version: time.Now().Add(time.Hour).UnixNano(), Rules: []byte("u off")}}
	nodes := []*Server{newRig(t).server, newRig(t).server}
	for i, rule := range []string{"~a", "~b"} {
		srv := nodes[i]
		srv.env.Cluster = numberedCluster{id: uint16(i + 1)}
		if err := srv.MergeUsers(future); err != nil {
			t.Fatal(err)
		}
		if err := srv.changeUsers(nil, func() error { return srv.users.Set("u", []string{rule}) }); err != nil {
			t.Fatal(err)
		}
	}
	for i, srv := range nodes {
		if err := srv.MergeUsers(append(nodes[1-i].UserVersions(), future...)); err != nil {
			t.Fatal(err)
		}
		if u := srv.users.Find("u").Text(srv.users); !strings.Contains(u, "~b") {
			t.Errorf("node %d has the user %q", i+1, u)
		}
	}
}
