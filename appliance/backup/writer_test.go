package backup

import "testing"

func TestPlaceContinues(t *testing.T) {
	old := place{"db1", "m1", "/data", "7@1"}
	for what, c := range map[string]struct {
		now  place
		want bool
	}{
		"restored to the same path": {place{"db1", "m1", "/data", "8@2"}, true},
		"renamed":                   {place{"db1", "m1", "/moved", "7@1"}, true},
		"in a new container":        {place{"f00d", "m1", "/data", "7@1"}, true},
		"with a new machine id":     {place{"db1", "m2", "/data", "7@1"}, true},
		"restored to another path":  {place{"db1", "m1", "/trial", "8@2"}, false},
		"copied to another host":    {place{"db2", "m2", "/data", "8@2"}, false},
		"copied into a container":   {place{"f00d", "m1", "/data", "8@2"}, false},
		"copied to a host's clone":  {place{"db1", "m2", "/data", "8@2"}, false},
		"on a cloned disk":          {place{"db2", "m2", "/data", "7@1"}, false},
	} {
		if c.now.continues(old) != c.want {
			t.Errorf("%s: want %v", what, c.want)
		}
	}
	if !(place{"f00d", "", "/data", ""}).continues(place{"beef", "", "/data", ""}) {
		t.Error("a new container on a volume without identities is refused")
	}
	if (place{"db1", "m1", "/trial", ""}).continues(place{"db1", "m1", "/data", ""}) {
		t.Error("folders without an identity count as the same")
	}
}
