package cli

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/firmware/tune"
)

// hostCommands returns the commands that tune the host.
func hostCommands(code *int, stderr io.Writer) []*cobra.Command {
	t := &tuning{code: code, stderr: stderr}
	cmd := &cobra.Command{
		Use:   "tune",
		Short: "Show or apply the recommended kernel settings for this host",
		Long: "Show the kernel settings that are recommended for a node on this host, with their current values and the reasons.\n" +
			"Nothing is changed without --apply, which needs root. The panda-tune unit applies the settings at each boot.",
		Args: cobra.NoArgs,
		Run:  func(cmd *cobra.Command, _ []string) { t.run(cmd.OutOrStdout()) },
	}
	f := cmd.Flags()
	f.BoolVar(&t.apply, "apply", false, "apply the recommended values")
	f.BoolVar(&t.undo, "undo", false, "restore the values that --apply replaced")
	f.BoolVar(&t.json, "json", false, "print all settings as JSON")
	f.StringVar(&t.kept, "state", "/var/lib/panda-tune/before.json", "`file` in which --apply saves the previous values")
	f.StringVar(&t.root, "root", "/", "root `folder` that contains proc and sys")
	cmd.MarkFlagsMutuallyExclusive("apply", "undo", "json")
	return []*cobra.Command{cmd}
}

type tuning struct {
	apply, undo, json bool
	kept, root        string
	code              *int
	stderr            io.Writer
}

func (t *tuning) run(out io.Writer) {
	host := tune.Read(t.root)
	list := tune.Settings(host)
	n, done, err := 0, "", error(nil)
	switch {
	case t.json:
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		err = e.Encode(map[string]any{"loops": host.Loops(), "settings": list})
	case t.undo:
		n, err = tune.Undo(t.root, t.kept)
		done = "put back"
	case t.apply:
		n, err = tune.Apply(t.root, t.kept, list)
		done = "set"
	default:
		t.show(out, host, list)
	}
	if done != "" {
		fmt.Fprintf(out, "%d %s\n", n, done)
	}
	if err != nil {
		fmt.Fprintln(t.stderr, "panda tune:", err)
		*t.code = 1
	}
}

// show prints the settings, grouped by their reason.
func (t *tuning) show(out io.Writer, host *tune.Host, list []tune.Setting) {
	fmt.Fprintf(out, "%d processors, %d cores, %d MB; panda runs %d loops here\n", len(host.CPUs), host.Cores, host.MemoryMB, host.Loops())
	reason, changes := "", 0
	for _, s := range list {
		if !s.Changes() {
			continue
		}
		if changes++; s.Reason != reason {
			reason = s.Reason
			fmt.Fprintf(out, "\n%s:\n", reason)
		}
		fmt.Fprintf(out, "  /%s: %s, now %s\n", s.File, s.Want, s.Now)
	}
	if changes == 0 {
		fmt.Fprintln(out, "all settings have their recommended values")
		return
	}
	fmt.Fprintf(out, "\n%d to set: run sudo panda tune --apply; --undo restores the old values. Only the settings whose reason includes figures have been measured.\n", changes)
}
