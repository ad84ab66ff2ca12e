package mysqlimport

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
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

	t.Log("a slave that receives nothing cannot catch up")
	p.source.Must("INSERT INTO shop.t VALUES (2)")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := Verify(ctx, p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "the slave is stopped") {
		t.Errorf("got %v", err)
	}
}

// A source that is given as a socket may have the port of another server, which listens on another address.
func TestVerifyIgnoresSlaveOfAnotherServer(t *testing.T) {
	other := mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--server-id=7")...)
	port := string(other.Query("SELECT @@port")[0][0])
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--bind-address=127.0.0.2", "--port="+port)...))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS n")
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	p.target.Must(`SET GLOBAL server_id = 2; CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE`, port)
	other.Must("CREATE DATABASE elsewhere")
	testenv.Await(t, "the slave", func() bool { return len(p.target.Query("SHOW DATABASES LIKE 'elsewhere'")) == 1 })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if c, err := Verify(ctx, p.config, new(Progress)); err != nil || c.Position != (Position{}) || c.Tables != 1 {
		t.Errorf("got %+v, %v; want a comparison without a position", c, err)
	}
}
