package mysql8

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestDjango creates, migrates and uses two Django projects on both servers, and compares what they print.
func TestDjango(t *testing.T) {
	for _, project := range []string{"polls", "wagtail"} {
		t.Run(project, func(t *testing.T) {
			p := newPair(t)
			want, got := runProject(t, project, p.mysql), runProject(t, project, p.panda)
			if len(got) != len(want) {
				t.Errorf("%d lines with panda, %d with MySQL", len(got), len(want))
			}
			for i := range min(len(got), len(want)) {
				p.check("in the output", project, got[i], want[i])
			}
			p.exec("SELECT app, name FROM django_migrations")
		})
	}
}

// runProject runs a project without a network, and returns the lines of its output.
func runProject(t *testing.T, project string, s *mysqld.Server) []string {
	script, err := filepath.Abs("testdata/project.sh")
	if err != nil {
		t.Fatal(err)
	}
	var messages strings.Builder
	cmd := exec.CommandContext(t.Context(), "unshare", "-n", "sh", script, project, s.Socket())
	cmd.Dir, cmd.Stderr = t.TempDir(), &messages
	cmd.Env = append(os.Environ(), "PATH="+filepath.Join(mysqld.Home(t, "django-5.2"), "bin")+":"+os.Getenv("PATH"))
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, &messages)
	}
	return strings.Split(string(out), "\n")
}
