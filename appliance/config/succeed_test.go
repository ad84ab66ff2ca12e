package config

import "testing"

// TestSucceed checks that a successor needs the same layout settings to take over items in memory, but can read a data
// folder with any settings.
func TestSucceed(t *testing.T) {
	var before, after Config
	before.Memcache.ItemSizeMax, after.Memcache.ItemSizeMax = 1<<20, 2<<20
	if err := after.Succeed(before.ItemSettings()); err == nil {
		t.Error("different settings are accepted")
	}
	for _, settings := range []string{after.ItemSettings(), ""} { // an older process passes no settings
		if err := after.Succeed(settings); err != nil || !after.KeepItems {
			t.Errorf("%q: %v, items must fit: %v", settings, err, after.KeepItems)
		}
	}
	before.Persist.Mode = "log"
	if err := after.Succeed(before.ItemSettings()); err != nil || after.KeepItems {
		t.Errorf("from a data folder: %v, items must fit: %v", err, after.KeepItems)
	}
}
