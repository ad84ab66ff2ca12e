package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/internal/durable"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// An initialization fills a new data directory.
type initialization struct {
	config       *mysqld.Config
	owner        string // the user that the server becomes; may be ""
	required     bool   // an empty directory is an error without variables, as in the official image
	passwordFile string // see readSetup
	scriptFolder string

	setup   *setup
	scripts []string
	socket  string
}

// initialize initializes the data directory if it is empty or incomplete.
func (e *Entry) initialize(in *initialization) error {
	dir, inputs := in.config.DataDir, strings.Join(givenInputs(in.scriptFolder), ", ")
	if err := in.config.CheckNotRestoring(); err != nil {
		return err
	}
	names, err := listFiles(dir)
	switch {
	case err != nil:
		return err
	case slices.Contains(names, mysqld.IncompleteFile):
		e.Log.Warn("an earlier initialization is not complete", "datadir", dir)
	case inputs == "" && !in.required:
		return nil
	case !slices.Contains(names, "ibdata1") && exists(filepath.Join(dir, "mysql", "ibdata1")):
		return fmt.Errorf("%s is not a data directory, but contains one; use the command serve, or --datadir=%s", dir, filepath.Join(dir, "mysql"))
	case hasFiles(filepath.Join(dir, "mysql")) || slices.Contains(names, "ibdata1"):
		if inputs != "" {
			e.Log.Info(inputs+": not applied, because the data directory is initialized already", "datadir", dir)
		}
		return nil
	case len(names) > 0:
		return fmt.Errorf("%s is neither empty nor a data directory: it has %s; name another with --datadir", dir, names[0])
	}
	if in.setup, err = readSetup(in.config.Personality(), in.passwordFile); err != nil {
		return err
	}
	if in.scripts, err = e.findScripts(in.scriptFolder); err != nil {
		return err
	}
	if e.LimitMemory != nil {
		e.LimitMemory()
	}
	if err := e.fillAtomically(in); err != nil {
		return fmt.Errorf("initializing %s: %w", dir, err)
	}
	return nil
}

// fillAtomically leaves the directory complete, empty, or marked as incomplete.
func (e *Entry) fillAtomically(in *initialization) error {
	dir := in.config.DataDir
	if err := makeFolder(dir, in.owner); err != nil {
		return err
	}
	marker := filepath.Join(dir, mysqld.IncompleteFile)
	unlock, err := mark(marker)
	if err != nil {
		return err
	}
	defer unlock()
	if err := checkNothingOlder(marker); err != nil {
		return err
	}
	e.Log.Info("initializing", "datadir", dir, "version", in.config.Personality().String())
	if err := removeData(dir); err != nil {
		return err
	}
	failure := e.fill(in)
	if failure == nil {
		failure = giveTo(in.owner, dir)
	}
	if failure != nil {
		err = removeData(dir)
	} else if in.setup.isRandom {
		_, err = fmt.Fprintln(e.Stdout, "GENERATED ROOT PASSWORD:", in.setup.rootPassword)
	}
	if err == nil {
		err = errors.Join(os.Remove(marker), durable.SyncDir(dir))
	}
	return errors.Join(failure, err)
}

var errConcurrent = errors.New("another container is using the directory")

// mark creates and locks the marker. It fails if another process has begun or completed an initialization meanwhile.
func mark(marker string) (unlock func(), err error) {
	dir := filepath.Dir(marker)
	unlockDir, err := lock(dir)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, errConcurrent
	} else if err != nil {
		return nil, err
	}
	defer unlockDir() // the server takes this lock itself
	if _, err := os.Lstat(marker); err != nil {
		if hasFiles(dir) {
			return nil, errConcurrent
		}
		if err := errors.Join(os.WriteFile(marker, nil, 0o640), durable.SyncDir(dir)); err != nil {
			return nil, err
		}
	}
	if unlock, err = lock(marker); errors.Is(err, syscall.EWOULDBLOCK) {
		err = errConcurrent
	}
	if _, gone := os.Lstat(marker); err == nil && gone != nil {
		unlock()
		return nil, errConcurrent
	}
	return unlock, err
}

// checkNothingOlder returns an error if a file beside the marker is older than it. An initialization cannot have written
// such a file: an operator has moved or restored it there after an interruption.
func checkNothingOlder(marker string) error {
	began, err := os.Lstat(marker)
	if err != nil {
		return err
	}
	dir := filepath.Dir(marker)
	names, err := listFiles(dir)
	for _, name := range names {
		if info, err := os.Lstat(filepath.Join(dir, name)); err != nil {
			return err
		} else if info.ModTime().Before(began.ModTime()) {
			return fmt.Errorf("%s is older than the interrupted initialization, so nothing was removed; move your files out, and then empty the directory", name)
		}
	}
	return err
}

// removeData removes what an initialization has written, except the marker.
func removeData(dir string) error {
	names, err := listFiles(dir)
	for _, name := range names {
		if name != mysqld.IncompleteFile {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	return errors.Join(err, durable.SyncDir(dir))
}

func (e *Entry) fill(in *initialization) (err error) {
	private, err := os.MkdirTemp("", "init")
	if err != nil {
		return err
	}
	defer os.RemoveAll(private)
	in.socket = filepath.Join(private, "s")
	server, err := in.config.OpenPrivately(in.socket, e.Log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	conn, err := in.connect("", "")
	if err != nil {
		return err
	}
	defer conn.Close()
	hosts, err := prepareSession(conn)
	if err != nil {
		return err
	}
	if err := runSteps(conn, in.setup.steps(hosts)); err != nil {
		return err
	}
	for _, name := range in.scripts {
		e.Log.Info("running a script", "file", name)
		own, err := in.connect(in.setup.rootPassword, in.setup.database)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		err = runScript(own, name, e.Stdout)
		if own.Close(); err != nil {
			return err
		}
	}
	if in.setup.isOnetime {
		return in.expireRoot()
	}
	return nil
}

func (in *initialization) connect(password, database string) (*client.Conn, error) {
	conn, err := client.Dial(context.Background(), "unix", in.socket, "root", password, database)
	if err != nil {
		return nil, err
	}
	if err := conn.Run([]byte("SET NAMES utf8mb4"), new(firstColumn)); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// prepareSession prepares a connection for runSteps, and returns the hosts of root's accounts.
func prepareSession(conn *client.Conn) (hosts firstColumn, err error) {
	if err = conn.Run([]byte(sessionSQL), &hosts); err == nil {
		err = conn.Run([]byte("SELECT Host FROM mysql.user WHERE User = 'root'"), &hosts)
	}
	return hosts, err
}

func runSteps(conn *client.Conn, steps []step) error {
	for _, s := range steps {
		if err := conn.Run([]byte(s.sql), new(firstColumn)); err != nil {
			return fmt.Errorf("%s: %w", s.variable, err)
		}
	}
	return nil
}

func (in *initialization) expireRoot() error {
	conn, err := in.connect(in.setup.rootPassword, "")
	if err != nil {
		return fmt.Errorf("%s: %w", onetimePassword, err)
	}
	defer conn.Close()
	hosts, err := prepareSession(conn)
	if err != nil {
		return err
	}
	for i, host := range hosts {
		hosts[i] = account("root", host)
	}
	return runSteps(conn, []step{{onetimePassword, "SET sql_log_bin = 0"}, {onetimePassword, "ALTER USER " + strings.Join(hosts, ", ") + " PASSWORD EXPIRE"}})
}

// firstColumn is a client.Output that collects the first value of each row.
type firstColumn []string

func (*firstColumn) Columns([]client.Column) error { return nil }
func (*firstColumn) End(client.Status) error       { return nil }

func (c *firstColumn) Row(values [][]byte) error {
	*c = append(*c, string(values[0]))
	return nil
}
