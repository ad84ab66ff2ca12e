package mysqlcluster

import (
	"os"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestMain(m *testing.M) {
	if testenv.Long() && os.Getenv(insideNetwork) == "" {
		fetchReleases()
	}
	Main(m)
}
