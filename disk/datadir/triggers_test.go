package datadir

import (
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
)

func TestTriggerName(t *testing.T) {
	for _, head := range []string{"TRIGGER trg", "trigger`trg`", `TRIGGER "d"."trg"`, "TRIGGER /* x */ d . trg", "DEFINER=`a`@`b` TRIGGER `d`.trg"} {
		if got := TriggerName(frm.Trigger{Create: "CREATE " + head + " BEFORE INSERT ON t FOR EACH ROW DO 1"}); got != "trg" {
			t.Errorf("%s: got %q", head, got)
		}
	}
	for _, c := range []struct{ client, head, want string }{
		{"latin1", "TRIGGER pr\xfcfen", "prüfen"},
		{"sjis", "TRIGGER `\x83\x60a`", "チa"},
		{"utf8", "TRIGGER `a``b`", "a`b"},
		{"utf8", "DEFINER=`trigger`@`%` TRIGGER trg", "trg"},
	} {
		if got := TriggerName(frm.Trigger{Create: "CREATE " + c.head + " BEFORE INSERT ON `t` FOR EACH ROW DO 1", ClientCharset: c.client}); got != c.want {
			t.Errorf("%q: got %q, want %q", c.head, got, c.want)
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
