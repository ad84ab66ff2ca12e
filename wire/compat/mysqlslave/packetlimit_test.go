package mysqlslave

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestReplicaMaxAllowedPacket(t *testing.T) {
	testenv.LongOnly(t)
	source, replica := startSource8(t, mysqld.StartMySQL84), startReplica8(t, 2, "--replica-max-allowed-packet=64K")
	source.Must("CREATE DATABASE d; CREATE TABLE d.t (a LONGBLOB); INSERT INTO d.t VALUES (REPEAT('x', 500000))")
	replica.follow(source, "")
	replica.awaitStatus("Last_IO_Errno", "1153")
	replica.Must("STOP REPLICA; SET GLOBAL replica_max_allowed_packet = DEFAULT; START REPLICA")
	replica.catchUp(source)
	replica.compare(source, "d")
}
