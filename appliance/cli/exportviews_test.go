package cli

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
)

// TestViewsInOrder checks that a view whose table is missing does not keep other views from being created.
func TestViewsInOrder(t *testing.T) {
	written := []datadir.Name{{Schema: "d", Table: "T`t"}}
	var views []exportView
	for _, v := range []struct{ name, query string }{
		{"a", "select 1 AS `1` from `d`.`gone`"},
		{"b", "select `d`.`a`.`1` AS `1` from `d`.`a`"},
		{"c", "select `e`.`x` AS `x` from (`d`.`e` join `d`.`t``t` `u`)"},
		{"e", "select `t`.`x` AS `x` from `d`.`T``t` `t` join `mysql`.`user`"},
	} {
		name := datadir.Name{Schema: "d", Table: v.name}
		views, written = append(views, exportView{name, &frm.View{Query: v.query}}), append(written, name)
	}
	var have []string
	for _, v := range sortViews(views, written) {
		have = append(have, v.name.Table)
	}
	if strings.Join(have, "") != "ecab" {
		t.Errorf("have %s", have)
	}
}
