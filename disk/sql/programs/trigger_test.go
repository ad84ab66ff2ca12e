package programs

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

func table(t *testing.T) *disk.Table {
	s, _, err := parser.Parse([]byte("CREATE TABLE t (a INT, b VARCHAR(5), c DECIMAL(5,2))"), &parser.Options{})
	if err != nil {
		t.Fatal(err)
	}
	d := ddl.NewBuilder("d", "t", &ddl.Defaults{Collation: utf8ID, Warn: func(string, *errno.Error) {}})
	if err := d.CreateColumns(s.(*ast.CreateTable)); err != nil {
		t.Fatal(err)
	}
	return &d.Table
}

func compileTrigger(t *testing.T, h *host, text string) (*Program, error) {
	s, _, err := parser.Parse([]byte(text), &parser.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return CompileTrigger(s.(*ast.CreateTrigger), table(t), &Settings{Schema: "d", Collation: utf8ID, Session: &h.session})
}

func TestFire(t *testing.T) {
	h := newHost()
	p, err := compileTrigger(t, h, "CREATE TRIGGER r BEFORE UPDATE ON t FOR EACH ROW BEGIN "+
		"SET NEW.a = OLD.a + NEW.a, NEW.b = CONCAT(new.b, 'abcdef'); SET @seen = NEW.b; IF NEW.a > 100 THEN SET NEW.b = NULL; END IF; END")
	if err != nil {
		t.Fatal(err)
	}
	row := func(a int64, b string) [][]byte {
		return [][]byte{disk.FormRow.AppendInt(nil, a, 4, true), []byte(b), nil}
	}
	changed := row(5, "x")
	if err := p.Fire(h, disk.FormRow, row(7, "y"), changed); err != nil {
		t.Fatal(err)
	}
	if a := disk.FormRow.Int(changed[0]); a != 12 || string(changed[1]) != "xabcd" || changed[2] != nil {
		t.Errorf("the row has %d, %q, %v", a, changed[1], changed[2])
	}
	if seen := h.session.Variables["seen"]; string(seen.Bytes()) != "xabcd" {
		t.Errorf("the trigger saw %q", seen.Bytes())
	}
	changed = row(50, "x")
	if err := p.Fire(h, disk.FormRow, row(70, "y"), changed); err != nil || changed[1] != nil {
		t.Errorf("the row has %q, %v", changed[1], err)
	}
}

func TestTriggerErrors(t *testing.T) {
	for text, want := range map[string]errno.Code{
		"AFTER INSERT ON t FOR EACH ROW SET NEW.a = 1":      errno.TrgCantChangeRow,
		"BEFORE UPDATE ON t FOR EACH ROW SET OLD.a = 1":     errno.TrgCantChangeRow,
		"BEFORE INSERT ON t FOR EACH ROW SET @x = OLD.a":    errno.TrgNoSuchRowInTrg,
		"BEFORE DELETE ON t FOR EACH ROW SET @x = NEW.a":    errno.TrgNoSuchRowInTrg,
		"BEFORE INSERT ON t FOR EACH ROW SET @x = NEW.none": errno.BadFieldError,
		"BEFORE INSERT ON t FOR EACH ROW SELECT 1":          errno.SpNoRetset,
	} {
		p, err := compileTrigger(t, newHost(), "CREATE TRIGGER r "+text)
		if err == nil {
			err = p.MissingColumn
		}
		if sqlErr, ok := err.(*errno.Error); !ok || sqlErr.Code != want {
			t.Errorf("%s: %v", text, err)
		}
	}
}
