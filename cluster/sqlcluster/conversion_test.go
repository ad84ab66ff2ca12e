package sqlcluster

import (
	"testing"

	"github.com/pandabeardb/panda/cluster/sqlshard"
)

func TestConversionScriptIsSQL(t *testing.T) {
	got := conversionScript([]sqlshard.Problem{
		{Table: "d.t", Engine: "MyISAM", Remedy: "ALTER TABLE `d`.`t` ENGINE=InnoDB"},
		{Table: "d.two\nlines", Engine: "MRG_MYISAM", Remedy: "replace it"},
	})
	if want := "\n  ALTER TABLE `d`.`t` ENGINE=InnoDB; -- d.t is MyISAM\n  -- d.two lines is MRG_MYISAM: replace it"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
