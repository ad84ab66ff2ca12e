package cli

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
)

// TestApplianceRequiresArguments checks that missing arguments are reported before the command connects.
func TestApplianceRequiresArguments(t *testing.T) {
	nowhere := filepath.Join(t.TempDir(), "nothing")
	for _, one := range []struct {
		args []string
		want string
	}{
		{[]string{"status"}, "--to must name the machine"},
		{[]string{"status", "--to", "127.0.0.1:1", "--key", nowhere}, "no such file"},
		{[]string{"update", nowhere, "--to", "127.0.0.1:1"}, "no such file"},
		{[]string{"read"}, "panda appliance read NAME"},
	} {
		var out, problem bytes.Buffer
		code := Main(append([]string{"panda", "appliance"}, one.args...), &out, &problem)
		if code == 0 || !strings.Contains(problem.String(), one.want) {
			t.Errorf("%q ends with %d: %s", one.args, code, problem.String())
		}
	}
}
