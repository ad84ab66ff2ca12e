package cli

import (
	"io"

	"github.com/spf13/cobra"
)

// mysqlCommands returns the commands that read or serve MySQL's files.
func mysqlCommands(code *int, stderr io.Writer) []*cobra.Command {
	return []*cobra.Command{newExport(code, stderr), newCheck(code, stderr), newConvert(code, stderr), newMySQLD(), newSQL(code, stderr)}
}
