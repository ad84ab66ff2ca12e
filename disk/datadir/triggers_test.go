package datadir

import (
	"errors"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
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

func TestFileThatCouldNotBeReadIsNotWritten(t *testing.T) {
	d := openWithSchema(t, diotest.New())
	defer d.Close()
	if err := d.writeAtomically("s/v.frm", make([]byte, 64<<20+1)); !errors.Is(err, frm.ErrFileTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestDefinitionThatCouldNotBeReadIsRefused(t *testing.T) {
	testenv.LongOnly(t)
	d := openWithSchema(t, diotest.New())
	defer d.Close()
	table, view, long := nameOfPath("s/t"), nameOfPath("s/v"), strings.Repeat("x", 32<<20)
	triggers := []frm.Trigger{{Create: "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1"}}
	mustSucceed(t, d.SetTriggers(table, triggers))
	mustSucceed(t, d.CreateView("s", "v", &frm.View{Query: "select 1"}))
	triggers = append(triggers, frm.Trigger{Create: long}, frm.Trigger{Create: long})
	for what, err := range map[string]error{
		"CREATE VIEW":    d.CreateView("s", "v", &frm.View{Query: long, Source: long}),
		"CREATE TRIGGER": d.SetTriggers(table, triggers),
		"RENAME TABLE":   d.MoveTriggers(table, nameOfPath("s/u"), triggers, func() error { t.Error("the table was moved"); return nil }),
	} {
		if !errors.Is(err, frm.ErrFileTooLarge) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if v, err := d.View(view); err != nil || v.Query != "select 1" {
		t.Errorf("the view has changed: %v", err)
	}
	if left, err := d.Triggers(table); len(left) != 1 || !(&probe{dir: d}).has("s/g.TRN") {
		t.Errorf("%d triggers are left, or their .TRN file is not: %v", len(left), err)
	}
}
