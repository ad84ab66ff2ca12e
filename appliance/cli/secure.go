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
	"syscall"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/secure"
)

const secureLong = `Give memcache, Redis, MySQL and the console a random password and a certificate, and print
how to connect. They take effect when the node is restarted: from then on, clients of memcache
and Redis need TLS and the password. So do those of the Sentinel port, if the node has one.

The files go into the folder panda.d beside the config file. The command looks for the config
file as panda serve does, and creates ./panda.toml if there is none.

Existing passwords and certificates are kept, so a second run only prints them again.
If you start the node with flags, pass the same flags here. For a
cluster, copy panda.d without its .toml files to the other nodes before you run panda secure on them.`

// The package's config file, and the user of its service.
const (
	systemFolder = "/etc/panda/"
	serviceUser  = "panda"
)

// createServiceUser is the advice for a unit with DynamicUser=, which uses a permanent user of its name if there is one.
// While the service runs, useradd finds the temporary user and refuses.
const createServiceUser = `The service needs a permanent user to read the secrets. Create it while the service is stopped:
    sudo systemctl stop panda
    sudo useradd --system --user-group --shell /usr/sbin/nologin panda
Then repeat this command, and start the service. If the node runs as another user, name its group with --group.`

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
	f.StringArrayVar(&o.hosts, "host", nil, "an additional `name` or address for the certificate, besides this host's own")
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
	isOrphaned := errors.Is(err, errOrphanedParts)
	isNew := file.Name == "" && (err == nil || errors.Is(err, os.ErrNotExist)) || isOrphaned
	if err != nil && !isNew {
		return err
	}
	if file.Name, err = filepath.Abs(cmp.Or(file.Name, o.config, configFiles[0])); err != nil {
		return err
	}
	folder := partsFolder(file.Name)
	own := filepath.Join(folder, secure.SettingsFile)
	o.parts = slices.DeleteFunc(o.parts, func(f config.File) bool { return filepath.Base(f.Name) == secure.SettingsFile })
	set := o.set
	o.set = append(slices.Clone(set), "secure.required=false") // the requirement is not met yet
	_, before, exit := o.read(c, file)
	o.set = set
	if exit != nil {
		return exit
	}
	group, err := o.findGroup(&before, file.Name)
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
	if err = plan.Apply(); err == nil && (isNew || !after.Secure.Required) {
		err = requireLogins(file, folder)
	}
	if err == nil && isOrphaned {
		fmt.Fprintf(c.OutOrStdout(), "%s was missing and has been created. If the node had other settings there, restore them and run panda secure again.\n\n", file.Name)
	}
	if err == nil {
		fmt.Fprintf(c.OutOrStdout(), "%s\nThe files are in %s. Restart the node with %s to use them.\n", plan.Guide, folder, file.Name)
	}
	return err
}

// requireLogins appends secure.required to the config file. If the folder with the secure settings is later missing, or
// an older release ignores that folder, the node refuses to start instead of serving its data without a login.
func requireLogins(file config.File, folder string) error {
	const off, on = "[secure]\n", "required = true\n"
	text := string(file.Data)
	before, after, hasSection := strings.Cut("\n"+text, "\n"+off)
	if hasSection {
		text = (before + "\n" + off + on + after)[1:]
	} else {
		text += "\n# The settings of `panda secure` are in " + folder + ".\n" + off + on
	}
	if _, exit := config.ReadSettings(config.File{Name: file.Name, Data: []byte(text)}, nil); exit != nil {
		return nil // the operator has set secure.required to false, or the file has a different encoding
	}
	f, err := os.OpenFile(file.Name, os.O_WRONLY|os.O_CREATE, 0o644) // write in place, to keep the file's owner and links; the file only grows
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close())
}

// findGroup returns the group of the user who runs the node, or -1 if that user is the caller.
func (o *secureOptions) findGroup(node *config.Config, file string) (gid int, err error) {
	if o.group != "" {
		g, err := user.LookupGroup(o.group)
		if err != nil && o.group == serviceUser {
			return 0, fmt.Errorf("%w. %s", err, createServiceUser)
		} else if err != nil {
			return 0, err
		}
		return strconv.Atoi(g.Gid)
	}
	if os.Geteuid() != 0 {
		return -1, nil
	}
	name := node.User
	if name == "" && strings.HasPrefix(file, systemFolder) {
		name = serviceUser
	}
	if name == "" { // use the group of an earlier run, or of the node's files
		for _, path := range []string{filepath.Join(partsFolder(file), "key.pem"), node.Persist.Folder, file} {
			if info, err := os.Stat(path); err == nil && info.Sys().(*syscall.Stat_t).Gid != 0 {
				return int(info.Sys().(*syscall.Stat_t).Gid), nil
			}
		}
		return -1, nil
	}
	u, err := user.Lookup(name)
	if err != nil && name == serviceUser {
		return 0, fmt.Errorf("%w. %s", err, createServiceUser)
	} else if err != nil {
		return 0, fmt.Errorf("%w; use --group to name a group that the node runs with, such as one listed in SupplementaryGroups= of its systemd unit", err)
	}
	return strconv.Atoi(u.Gid)
}
