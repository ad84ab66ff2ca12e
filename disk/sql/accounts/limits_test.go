package accounts

import (
	"testing"
	"time"
)

// TestConnectionsBeforeLimit checks that a limit does not count the connections that were opened while the account had
// no limit.
func TestConnectionsBeforeLimit(t *testing.T) {
	uses, root, now := &UsageTracker{}, &Login{User: "root", Host: "%"}, time.Now()
	for i, step := range []struct {
		most    uint32
		refused bool
	}{{0, false}, {2, false}, {2, false}, {2, true}, {3, false}, {3, true}, {0, false}} {
		if _, err := uses.Connect(root, step.most, ByLogin, now); (err != nil) != step.refused {
			t.Errorf("connection %d, at most %d: %v", i, step.most, err)
		}
	}
}
