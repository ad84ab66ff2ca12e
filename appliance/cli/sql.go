package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/sqlshell"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

const sqlLong = `Run SQL on a server, or on a data directory that no server is using.

WHERE is a host with an optional port (default 3306), a server's Unix socket, or a data
directory of MySQL 5.5 or panda. The default is port 3306 on this host. If you are root and the
panda system service is running, the default is that service's socket.
A directory is opened for this command alone. Its file permissions control access, and no
password is needed.

Statements come from -e, from standard input, or from an interactive prompt with history and
tab completion. Results are printed as tables, CSV, or JSON with one object per line, as panda
export writes them. Warnings go to standard error. A script must be in UTF-8 or UTF-16, or name
its character set with SET NAMES.

Exit code: 0 all statements ran, 1 a statement failed and the rest did not run, or the directory
could not be written when it was closed, 64 wrong arguments.`

// sqlOptions are the flags of `panda sql`.
type sqlOptions struct {
	login
	name, schema, format, execute string
}

func newSQL(code *int, stderr io.Writer) *cobra.Command {
	var o sqlOptions
	c := &cobra.Command{
		Use:     "sql [WHERE]",
		Short:   "Run SQL on a server or on a data directory",
		Long:    sqlLong,
		Example: "  panda sql\n  panda sql db1:3306 --user shop --login shop.txt -e 'SELECT COUNT(*) FROM orders' -D shop\n  panda sql /var/lib/mysql -e 'SHOW DATABASES' --format json",
		Args:    cobra.MaximumNArgs(1),
		Run: func(c *cobra.Command, args []string) {
			where := ""
			if len(args) > 0 {
				where = args[0]
			}
			err := o.run(where, c.InOrStdin(), c.OutOrStdout(), stderr)
			if serverErr := (*client.Error)(nil); errors.As(err, &serverErr) {
				fmt.Fprintln(stderr, serverErr)
			} else if err != nil {
				fmt.Fprintln(stderr, "panda: sql:", err)
			}
			if errors.Is(err, errNoTerminal) {
				fmt.Fprintln(stderr, "panda: sql:", errNoTerminal)
			}
			if errors.Is(err, errUsage) {
				*code = config.ExitUsage
			} else if err != nil {
				*code = config.ExitFailure
			}
		},
	}
	f := c.Flags()
	f.StringVarP(&o.execute, "execute", "e", "", "run these `statements`, and exit")
	f.StringVar(&o.format, "format", "table", "table, csv or json (one object per line)")
	f.StringVarP(&o.name, "user", "u", "root", "the user to log in as; you are asked on the terminal for a password if one is needed")
	f.StringVarP(&o.schema, "database", "D", "", "the current database")
	o.flag(c, "login", "log in to the server")
	complete(c, "format", sqlshell.Formats...)
	return c
}

func (o *sqlOptions) run(where string, in io.Reader, out, stderr io.Writer) (err error) {
	if !slices.Contains(sqlshell.Formats, o.format) {
		return fmt.Errorf("%w: --format must be table, csv or json, not %q", errUsage, o.format)
	}
	if err := o.read(); err != nil {
		return err
	}
	if o.file != "" {
		o.name = o.user
	}
	network, address, end, err := sqlServer(where)
	if err != nil {
		return err
	}
	defer func() {
		if failed := end(); failed != nil && err == nil {
			err = fmt.Errorf("the statements have run, but the directory was not closed cleanly: %w", failed)
		} else if failed != nil {
			fmt.Fprintln(stderr, "panda: sql:", failed)
		}
	}()
	var t *sqlshell.Terminal
	if file, ok := out.(*os.File); ok && o.execute == "" {
		if from, ok := in.(*os.File); ok {
			t = sqlshell.NewTerminal(from, file, historyFile())
		}
	}
	conn, err := o.dial(network, address, t)
	if err != nil {
		return err
	}
	defer conn.Close()
	// A server may ignore the handshake's collation, which in MySQL 8 is also not the default of utf8mb4.
	if hasUTF8MB4 := !strings.HasPrefix(conn.Version, "5.0.") && !strings.HasPrefix(conn.Version, "5.1."); hasUTF8MB4 {
		if err := conn.Run([]byte("SET NAMES utf8mb4"), nothing{}); err != nil {
			return err
		}
	}
	shell := sqlshell.New(conn, out, o.format)
	shell.Warnings = stderr
	switch {
	case o.execute != "":
		err = shell.Run(strings.NewReader(o.execute))
	case t == nil:
		err = shell.Run(in)
	default:
		fmt.Fprintf(out, "Server %s, connection %d. End statements with a semicolon. Type help for help.\n", conn.Version, conn.ID)
		return shell.Talk(t, func() { o.interrupt(network, address, conn.ID) })
	}
	if errors.Is(err, sqlshell.ErrQuit) {
		return nil
	}
	return err
}

const accessDenied = 1045

var errNoTerminal = errors.New("there is no terminal to ask for a password; --login takes a file with user:password")

// serviceAnswers reports whether the packaged service listens on its socket, which may be the only way for root to log
// in.
func serviceAnswers() bool {
	c, err := net.DialTimeout("unix", config.ServiceSocket, loginLimit)
	return err == nil && c.Close() == nil
}

// dial connects, and prompts for the password if the server requires one. If t is nil, it prompts on the
// controlling terminal, since standard input may be a script.
func (o *sqlOptions) dial(network, address string, t *sqlshell.Terminal) (*client.Conn, error) {
	conn, err := client.Dial(context.Background(), network, address, o.name, o.password, o.schema)
	if serverErr := (*client.Error)(nil); o.file != "" || !errors.As(err, &serverErr) || serverErr.Code != accessDenied {
		return conn, err
	}
	if t == nil {
		if tty, openErr := os.OpenFile("/dev/tty", os.O_RDWR, 0); openErr == nil {
			defer tty.Close()
			t = sqlshell.NewTerminal(tty, tty, "")
		}
	}
	if t == nil {
		return nil, errors.Join(err, errNoTerminal)
	}
	if o.password, err = t.Password("Password of " + o.name + ": "); err != nil {
		return nil, err
	}
	return client.Dial(context.Background(), network, address, o.name, o.password, o.schema)
}

// interrupt ends the statement that another connection runs.
func (o *sqlOptions) interrupt(network, address string, id uint32) {
	conn, err := client.Dial(context.Background(), network, address, o.name, o.password, "")
	if err != nil {
		return
	}
	defer conn.Close()
	conn.Run(fmt.Appendf(nil, "KILL QUERY %d", id), nothing{}) // if the statement has ended, there is nothing to do
}

// The type `nothing` is an Output that discards results.
type nothing struct{}

func (nothing) Columns([]client.Column) error { return nil }
func (nothing) Row([][]byte) error            { return nil }
func (nothing) End(client.Status) error       { return nil }

// historyFile returns the path of the history file, or "".
func historyFile() string {
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".panda_sql_history")
}

const sqlPort = "3306"

// sqlServer resolves the command's WHERE argument to an address. The caller must call the returned function when it has
// finished.
func sqlServer(where string) (network, address string, end func() error, err error) {
	info, err := os.Stat(where)
	switch {
	case where == "" && os.Geteuid() == 0 && serviceAnswers():
		return "unix", config.ServiceSocket, keepServer, nil
	case where == "":
		return "tcp", net.JoinHostPort("127.0.0.1", sqlPort), keepServer, nil
	case err == nil && info.Mode()&os.ModeSocket != 0:
		return "unix", where, keepServer, nil
	case err == nil && info.IsDir():
		return serveFolder(where)
	case strings.Contains(where, "/"):
		return "", "", nil, fmt.Errorf("%s is neither a data directory nor a socket", where)
	}
	if _, _, err := net.SplitHostPort(where); err == nil {
		return "tcp", where, keepServer, nil
	}
	return "tcp", net.JoinHostPort(strings.Trim(where, "[]"), sqlPort), keepServer, nil
}

// keepServer ends the use of a server that this command has not started.
func keepServer() error { return nil }

// serveFolder serves a data directory on a socket that only the current user can access.
func serveFolder(dir string) (network, address string, end func() error, err error) {
	folder, err := os.MkdirTemp("", "panda-sql")
	if err != nil {
		return "", "", nil, err
	}
	socket := filepath.Join(folder, "s")
	options := []string{"--no-defaults", "--datadir=" + dir, "--socket=" + socket, "--skip-networking", "--skip-grant-tables",
		"--max-allowed-packet=1G"} // panda export writes rows of any size
	if p, _ := datadir.ReadPersonality(dir); p.HasNewerVariables() { // opening the directory reports an error
		options = append(options, "--persisted-globals-load=OFF")
	}
	c, exit := mysqld.Read(options)
	if exit != nil {
		return "", "", nil, errors.New(strings.TrimSpace(exit.Stderr))
	}
	c.StaysOpen = true // Ctrl-C needs a second connection
	server, err := mysqld.Open(c, func() {})
	if err != nil {
		os.RemoveAll(folder)
		return "", "", nil, err
	}
	return "unix", socket, func() error {
		defer os.RemoveAll(folder)
		return server.Close()
	}, nil
}
