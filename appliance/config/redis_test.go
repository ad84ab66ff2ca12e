package config

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/conf"
)

func TestLongStandardInputIsReadToItsEnd(t *testing.T) {
	text := strings.Repeat("# "+strings.Repeat("x", 1000)+"\n", 1100) + "requirepass last\n"
	set := conf.New()
	if exit := readRedis(set, []string{"-"}, strings.NewReader(text)); exit != nil {
		t.Fatal(exit.Stderr)
	}
	if got := set.Text("requirepass"); got != "last" {
		t.Errorf("the password is %q", got)
	}
}
