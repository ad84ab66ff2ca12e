package mysqlimport

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A slave that has not connected yet does not know its master's ID, so Verify must recognize the source by its address.
func TestVerifyRecognizesSlaveBeforeItConnects(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS n")
	result, err := Run(t.Context(), p.config, new(Progress))
	if err != nil {
		t.Fatal(err)
	}
	port := string(p.source.Query("SELECT @@port")[0][0])
	p.target.Must(`SET GLOBAL server_id = 2;
		CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root', MASTER_LOG_FILE = '%s', MASTER_LOG_POS = %d;
		START SLAVE SQL_THREAD`, port, result.Position.File, result.Position.Offset)
	for _, source := range []Endpoint{p.config.Source, {Network: "tcp", Address: "127.0.0.1:" + port, User: "root"}} {
		p.config.Source = source
		if c, err := Verify(t.Context(), p.config, new(Progress)); err != nil || c.Position != result.Position || len(c.Differences) > 0 {
			t.Errorf("through %s: got %+v, %v; want a comparison at %s", source.Network, c, err, result.Position)
		}
	}
}
