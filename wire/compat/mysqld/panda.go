package mysqld

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// StartPanda starts panda mysqld on a data directory, with additional options.
func StartPanda(t testing.TB, dir string, options ...string) *Server {
	t.Helper()
	return StartPandaBinary(t, testenv.Binary(t), dir, options...)
}

// StartPandaBinary is StartPanda for another build, such as an earlier release.
func StartPandaBinary(t testing.TB, binary, dir string, options ...string) *Server {
	t.Helper()
	return launch(t, binary, dir, append([]string{"mysqld", "--no-defaults", "--user=root", "--datadir=" + dir, "--skip-networking", "--max-allowed-packet=64M"}, options...))
}
