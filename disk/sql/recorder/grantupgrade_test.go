package recorder_test

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// The power fails during the last step of the first start after a conversion.
func TestGrantUpgradeSurvivesPowerFailure(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	if err := errors.Join(s.OpenAccounts(true), s.close()); err != nil {
		t.Fatal(err)
	}
	dir, err := datadir.OpenFolder(folder, datadir.Options{Write: true, PoolBytes: 8 << 20, LogFileBytes: 1 << 20})
	if err == nil {
		err = errors.Join(dir.Convert(personality.MySQL84), dir.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	upgrade := func(folder *diotest.FS) int {
		s := start(t, folder)
		if err := s.OpenAccounts(false); err != nil {
			t.Fatal(err)
		}
		var grants results.Collector
		c := connect(t, s.Server, "")
		err := c.Run([]byte("SELECT 1 FROM mysql.global_grants"), &grants)
		c.Close()
		if err = errors.Join(err, s.close()); err != nil {
			t.Fatal(err)
		}
		return len(grants.Rows)
	}
	var crashes []*diotest.FS
	hasGrants := false
	folder.Before(func(e diotest.Event) error {
		hasGrants = hasGrants || e.Call == "write" && e.Name == "mysql/global_grants.MYD"
		if hasGrants && e.Call == "rename" {
			crashes = append(crashes, folder.Crash(diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return false }, Names: 1}))
		}
		return nil
	})
	want := upgrade(folder)
	if want == 0 || len(crashes) == 0 {
		t.Fatalf("%d grants, %d crashes", want, len(crashes))
	}
	for i, crashed := range crashes {
		if have := upgrade(crashed); have != want {
			t.Errorf("crash %d: %d dynamic privileges, want %d", i, have, want)
		}
	}
}
