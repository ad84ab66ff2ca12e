package cli

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
)

// onlineManual is for a binary that was installed without the manual, as `go install` does.
const onlineManual = "https://github.com/pandabeardb/panda/blob/HEAD/docs/README.md"

// manualNote returns the last lines of a help text. firmware/manual.awk recognizes them.
func manualNote() string {
	manual := onlineManual
	if program, err := os.Executable(); err == nil {
		manual = findManual(program)
	}
	return "\nManual: " + manual + "\n"
}

// findManual returns the location of the manual's index for a program in PREFIX/bin. The prefix is an installation, an
// unpacked archive or a clone of the repository.
func findManual(program string) string {
	prefix := filepath.Dir(filepath.Dir(program))
	for _, folder := range []string{"share/doc/panda/docs", "docs"} {
		// Any project may have a docs/README.md, so look for a page that only this manual has.
		if _, err := os.Stat(filepath.Join(prefix, folder, "replace-memcached.md")); err == nil {
			return filepath.Join(prefix, folder, "README.md")
		}
	}
	return onlineManual
}

// addManualNote ends the help of every command with the manual's location.
func addManualNote(root *cobra.Command) {
	help := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		help(c, args)
		fmt.Fprint(c.OutOrStdout(), manualNote())
	})
}
