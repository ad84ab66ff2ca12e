package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/secure"
)

const secureLong = `Give memcache, Redis, MySQL and the console a random password and a certificate, and print
how to connect. They take effect when the node is restarted: from then on, clients of memcache
and Redis need TLS and the password.

The files go into panda.d beside the config file, which is found as panda serve finds it, or
created as ./panda.toml. Passwords and certificates that exist are kept, so a second run only
prints them again. If you start the node with flags, give the same ones here.`

// The package's config file, and the user of its service.
const (
	systemFolder = "/etc/panda/"
	serviceUser  = "panda"
)

type secureOptions struct {
	serveOptions
	hosts []string
	group string
}

func newSecure(code *int, stderr io.Writer) *cobra.Command {
	var o secureOptions
	c := &cobra.Command{
		Use:     "secure",
		Short:   "Set passwords and certificates for all ports, and print how to connect",
		Long:    secureLong,
		Example: "  sudo panda secure --host db.example.com && sudo systemctl restart panda",
		Args:    cobra.NoArgs,
		Run: func(c *cobra.Command, _ []string) {
			if err := o.secure(c); err != nil {
				fmt.Fprintln(stderr, "panda: secure:", strings.TrimSpace(err.Error()))
				*code = config.ExitFailure
			}
		},
		ValidArgsFunction: noFiles,
	}
	f := c.Flags()
	f.StringArrayVar(&o.hosts, "host", nil, "a further `name` or address for the certificate, besides this host's own")
	f.StringVar(&o.group, "group", "", "the group that may read the secrets (default: that of the node's user)")
	o.bind(c)
	for _, name := range []string{"print-config", "write-config", "verbose", "default"} {
		f.Lookup(name).Hidden = true
	}
	for _, s := range config.Flags() {
		f.Lookup(s.Name).Hidden = true
	}
	return c
}

func (o *secureOptions) secure(c *cobra.Command) error {
	if o.print || o.write != "" {
		return errors.New("--print-config and --write-config belong to panda serve")
	}
	file, err := o.file()
	isNew := file.Name == "" && (err == nil || errors.Is(err, os.ErrNotExist))
	if err != nil && !isNew {
		return err
	}
	if file.Name, err = filepath.Abs(cmp.Or(file.Name, o.config, configFiles[0])); err != nil {
		return err
	}
	folder := partsFolder(file.Name)
	own := filepath.Join(folder, secure.SettingsFile)
	o.parts = slices.DeleteFunc(o.parts, func(f config.File) bool { return filepath.Base(f.Name) == secure.SettingsFile })
	_, before, exit := o.read(c, file)
	if exit != nil {
		return exit
	}
	group, err := o.findGroup(before.User, file.Name)
	if err != nil {
		return err
	}
	plan, err := secure.NewPlan(secure.Options{Node: before, Folder: folder, Hosts: o.hosts, Group: group})
	if err != nil {
		return err
	}
	o.parts = append(o.parts, config.File{Name: own, Data: []byte(plan.Settings)})
	slices.SortFunc(o.parts, func(a, b config.File) int { return cmp.Compare(filepath.Base(a.Name), filepath.Base(b.Name)) })
	_, after, exit := o.read(c, file)
	if exit != nil {
		return fmt.Errorf("nothing was changed, because the node would not start with a login and TLS: %w", exit)
	}
	if err := plan.CheckInForce(&after); err != nil {
		return err
	}
	if err = plan.Apply(); err == nil && isNew {
		err = writeNew(file.Name, "# Settings of `panda serve`. Those of `panda secure` are in "+folder+".\n")
	}
	if err == nil {
		fmt.Fprintf(c.OutOrStdout(), "%s\nThe files are in %s. Restart the node with %s to use them.\n", plan.Guide, folder, file.Name)
	}
	return err
}

// findGroup returns the group of the user who runs the node, or -1 if that is the caller.
func (o *secureOptions) findGroup(nodeUser, file string) (gid int, err error) {
	if o.group != "" {
		g, err := user.LookupGroup(o.group)
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(g.Gid)
	}
	if nodeUser == "" && strings.HasPrefix(file, systemFolder) {
		nodeUser = serviceUser
	}
	if nodeUser == "" || os.Geteuid() != 0 {
		return -1, nil
	}
	u, err := user.Lookup(nodeUser)
	if err != nil {
		return 0, fmt.Errorf("%w; --group names a group of the node, such as one of the unit's SupplementaryGroups=", err)
	}
	return strconv.Atoi(u.Gid)
}
