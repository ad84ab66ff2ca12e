package ddl

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// A changingCatalog lists the foreign keys of some tables once, and those of other tables afterwards. Only the table
// named "valid" can refer to the parent.
type changingCatalog struct {
	ForeignKeyCatalog
	children, later []string
}

func (c *changingCatalog) ReferencedBy(*disk.Table) (keys []*disk.ForeignKeyError, _ error) {
	for _, name := range c.children {
		keys = append(keys, &disk.ForeignKeyError{Table: name})
	}
	c.children = c.later
	return keys, nil
}

func (*changingCatalog) CanReference(child, _ *disk.Table, _ *disk.ForeignKey) bool {
	return child.Name == "valid"
}

func TestOnlyExistingForeignKeysCauseARefusal(t *testing.T) {
	refusal, timeout := errors.New("refusal"), errors.New("timeout")
	find := func(_, name string) (*disk.Table, error) {
		if name == "locked" {
			return nil, timeout
		}
		if name == "missing" {
			return nil, nil
		}
		return &disk.Table{Name: name}, nil
	}
	for _, c := range []struct {
		first, later []string
		want         error
	}{
		{[]string{"valid", "broken"}, []string{"valid", "broken"}, refusal},
		{[]string{"valid", "copy"}, []string{"valid"}, nil},
		{[]string{"copy"}, []string{"broken"}, refusal},
		{[]string{"missing"}, []string{"broken"}, refusal},
		{[]string{"missing", "valid"}, []string{"missing", "valid"}, nil},
		{[]string{"locked", "valid"}, nil, timeout},
	} {
		r := &ForeignKeyValidator{ForeignKeyCatalog: &changingCatalog{children: c.first, later: c.later}, Find: find}
		if err := r.ValidateAsParent(&disk.Table{}, refusal); err != c.want {
			t.Errorf("children %v, later %v: got %v, want %v", c.first, c.later, err, c.want)
		}
	}
}
