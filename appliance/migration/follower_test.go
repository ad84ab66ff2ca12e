package migration

import (
	"net"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// follower returns a Follower for the rig's target. The host names one of `masters`, or else the rig's source.
func (r *rig) follower(t *testing.T, masters map[string]Endpoint) *Follower {
	c := r.config(t)
	f := &Follower{Spool: c.Spool, Note: c.Note, Target: func() (Endpoint, error) { return c.Target, nil }}
	f.Source = func(host string, _ int) Endpoint {
		if e, ok := masters[host]; ok {
			return e
		}
		return c.Source
	}
	t.Cleanup(func() { <-f.End() })
	return f
}

func TestPromotionFinishesTheLoad(t *testing.T) {
	r := newRig(t)
	r.sourceClient.Call("DEBUG", "POPULATE", "20000")
	f, applied := r.follower(t, nil), make(chan (<-chan struct{}), 1)
	f.BeginLoad = func() error {
		applied <- f.End()
		return nil
	}
	f.Follow("source", 0)
	<-<-applied
	if got := string(r.targetIs.Call("DBSIZE")); got != ":20000\r\n" {
		t.Errorf("DBSIZE: %q", got)
	}
}

func TestFollowerLeavesASilentMaster(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	address := silent.Addr().String()
	r := newRig(t)
	r.sourceClient.Call("SET", "k", "v")
	f := r.follower(t, map[string]Endpoint{
		"greeting": {Network: "tcp", Address: address, Quiet: 1 << 60}, "login": {Network: "tcp", Address: address, Quiet: 1 << 60, Password: "p"},
	})
	for _, host := range []string{"greeting", "login"} {
		f.Follow("source", 0)
		testenv.Await(t, "the link", func() bool { return f.Status().Up })
		f.Follow(host, 0)
		c, err := silent.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		if s := f.Status(); s.Up || s.Offset < 0 || s.LostAt == nil { // the replica still has its data
			t.Errorf("the status is %+v", s)
		}
	}
	f.Follow("source", 0)
	testenv.Await(t, "the link", func() bool { return f.Status().Up })
}
