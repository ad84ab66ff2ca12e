package datadir

import (
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
)

func TestTriggerName(t *testing.T) {
	for _, head := range []string{"TRIGGER trg", "trigger`trg`", `TRIGGER "d"."trg"`, "TRIGGER /* x */ d . trg", "DEFINER=`a`@`b` TRIGGER `d`.trg"} {
		if got := TriggerName("CREATE " + head + " BEFORE INSERT ON t FOR EACH ROW DO 1"); got != "trg" {
			t.Errorf("%s: got %q", head, got)
		}
	}
}

func TestDropSchemaForgetsTriggerNames(t *testing.T) {
	d := openWithSchema(t, diotest.New())
	defer d.Close()
	(&probe{dir: d}).knownTriggerNames("s")
	mustSucceed(t, d.DropSchema("s"))
	if _, ok := d.triggerNames.Load("s"); ok {
		t.Error("the dropped database is still cached")
	}
}
