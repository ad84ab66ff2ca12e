package mysqlcluster

import "testing"

func TestMain(m *testing.M) {
	FetchReleases()
	Main(m)
}
