package secure

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/durable"
)

// SettingsFile is the name of the settings file that a Plan writes.
const SettingsFile = "secure.toml"

// Options describe the node to secure.
type Options struct {
	Node   config.Config // without SettingsFile
	Folder string        // absolute
	Hosts  []string      // further names for the certificate
	Group  int           // the group that may read the secrets; -1: only the owner
}

// A Plan holds the files and settings that secure a node. Nothing is written before Apply.
type Plan struct {
	Options
	Settings string // the content of SettingsFile
	Guide    string // how to connect

	files []file
	err   error
}

type file struct {
	name, text string
	isSecret   bool
}

// NewPlan reads the existing passwords and certificates, and generates the missing ones.
func NewPlan(o Options) (*Plan, error) {
	p := &Plan{Options: o, Settings: "# Written by `panda secure`. panda.toml and flags override this file.\n"}
	p.planCertificate()
	p.planMemcache()
	p.planRedis()
	p.planSentinel()
	p.planMySQL()
	p.planConsole()
	if p.Node.Cluster.Listen != "" {
		p.tell("\nAll nodes of a cluster need the same passwords. Copy %s without its .toml files to the others, and run panda secure there afterwards.", p.Folder)
	}
	return p, p.err
}

func (p *Plan) path(name string) string { return filepath.Join(p.Folder, name) }

// read returns a file's content, or "" if it is missing.
func (p *Plan) read(path string) string {
	text, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		p.err = errors.Join(p.err, err)
	}
	return string(text)
}

// password returns the password in the named file of the folder; `parse` reads that file as the node does. If the file
// is missing, the method generates a password, and plans a file that holds the prefix followed by the password.
func (p *Plan) password(name, prefix string, parse func(path string) (string, error)) string {
	path := p.path(name)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		password := rand.Text()
		p.files = append(p.files, file{name, prefix + password + "\n", true})
		return password
	}
	p.files = append(p.files, file{name, p.read(path), true}) // rewrite an existing file, so that its group is set too
	password, err := parse(path)
	if err != nil || password == "" {
		p.err = errors.Join(p.err, fmt.Errorf("%s has no readable password; restore the file, or remove it to get a new one", path))
	}
	return password
}

func (p *Plan) set(setting string, value any) {
	p.Settings += fmt.Sprintf("%s = %#v\n", setting, value)
}

func (p *Plan) tell(format string, args ...any) { p.Guide += fmt.Sprintf(format, args...) + "\n" }

// CheckInForce returns an error if one of the operator's settings overrides the plan. The given configuration combines
// the plan's settings and the operator's.
func (p *Plan) CheckInForce(after *config.Config) error {
	for setting, inForce := range map[string]bool{
		"tls.enabled": after.TLS != nil, "memcache.auth_file": after.AuthFile != "", "redis.password_file": after.Secure.RedisPasswordFile != "", "redis.tls": after.Secure.RedisTLS,
		"tls.certificate": after.Secure.Certificate.ChainCert == p.path(certificateFile), "tls.key": after.Secure.Certificate.Key == p.path(keyFile),
		"mysql.tls": after.Secure.MySQLTLS, "mysql.root_password_file": after.MySQL.RootPasswordFile != "", "admin.password_file": after.AdminPasswordFile != "",
		"cluster.sentinel_password_file": after.Cluster.SentinelPasswordFile != "",
	} {
		if !inForce && strings.Contains(p.Settings, "\n"+setting+" = ") {
			return fmt.Errorf("nothing was changed, because your value of %s would take precedence; remove it, or finish that part of the configuration", setting)
		}
	}
	return nil
}

// Apply writes the files.
func (p *Plan) Apply() error {
	_, missing := os.Stat(p.Folder)
	err := durable.MkdirAll(p.Folder, 0o755)
	if err == nil && missing != nil {
		err = os.Chmod(p.Folder, 0o755) // whatever the umask: the service must read it
	}
	for _, f := range p.files {
		if err == nil {
			err = p.write(f)
		}
	}
	if err != nil {
		return err
	}
	return p.write(file{SettingsFile, p.Settings, false})
}

func (p *Plan) write(f file) error {
	name := p.path(f.name)
	if !f.isSecret {
		return durable.WriteFile(name, []byte(f.text), 0o644)
	}
	if err := durable.WriteFile(name, []byte(f.text), 0o600); err != nil || p.Group < 0 {
		return err
	}
	if err := os.Chown(name, -1, p.Group); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return os.Chmod(name, 0o640)
}
