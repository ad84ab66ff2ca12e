package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// unsupportedStatements begin the statements of MySQL 8 that have no grammar here.
var unsupportedStatements = []string{"ALTER INSTANCE", "CLONE", "RESTART", "IMPORT TABLE", "FLUSH OPTIMIZER_COSTS", "FLUSH RELAY LOGS FOR CHANNEL",
	"CREATE RESOURCE GROUP", "ALTER RESOURCE GROUP", "DROP RESOURCE GROUP", "SET RESOURCE GROUP",
	"CREATE UNDO TABLESPACE", "ALTER UNDO TABLESPACE", "DROP UNDO TABLESPACE", "INSTALL COMPONENT", "UNINSTALL COMPONENT",
	"CREATE SPATIAL REFERENCE SYSTEM", "CREATE OR REPLACE SPATIAL REFERENCE SYSTEM", "DROP SPATIAL REFERENCE SYSTEM",
	"START GROUP_REPLICATION", "STOP GROUP_REPLICATION", "CREATE TABLESPACE", "ALTER TABLESPACE"}

// refuseByName replaces the syntax error of such a statement.
func refuseByName(text []byte, syntaxError error) error {
	const headBytes = 128
	head := strings.ToUpper(strings.Join(strings.Fields(string(text[:min(len(text), headBytes)])), " "))
	for _, name := range unsupportedStatements {
		if strings.HasPrefix(head+" ", name+" ") || strings.HasPrefix(head, name+";") {
			return errno.New(errno.NotSupportedYet, name)
		}
	}
	return syntaxError
}
