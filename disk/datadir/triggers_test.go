package datadir

import "testing"

func TestTriggerName(t *testing.T) {
	for _, head := range []string{"TRIGGER trg", "trigger`trg`", `TRIGGER "d"."trg"`, "TRIGGER /* x */ d . trg", "DEFINER=`a`@`b` TRIGGER `d`.trg"} {
		if got := TriggerName("CREATE " + head + " BEFORE INSERT ON t FOR EACH ROW DO 1"); got != "trg" {
			t.Errorf("%s: got %q", head, got)
		}
	}
}
