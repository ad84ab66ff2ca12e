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

// SettingsFile is the name of the settings that a Plan writes.
const SettingsFile = "secure.toml"

// Options say which node is secured.
type Options struct {
	Node   config.Config // without SettingsFile
	Folder string        // absolute
	Hosts  []string      // further names for the certificate
	Group  int           // that may read the secrets; -1: only the owner
}

// A Plan is what securing a node takes. Nothing is written before Apply.
type Plan struct {
	Options
	Settings string // the content of SettingsFile
	Guide    string // how to connect

	files    []file
	includes map[string]string // the line to add, by the operator's file
	err      error
}

type file struct {
	name, text string
	isSecret   bool
}

// NewPlan reads what exists, and invents the rest.
func NewPlan(o Options) (*Plan, error) {
	p := &Plan{Options: o, includes: map[string]string{}, Settings: "# Written by `panda secure`. panda.toml and flags win over this file.\n"}
	p.planCertificate()
	p.planMemcache()
	p.planRedis()
	p.planMySQL()
	p.planConsole()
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

// keep returns the content of a file in the folder. If it is missing, it gets the initial text.
func (p *Plan) keep(name, initial string, isSecret bool) string {
	if text := p.read(p.path(name)); text != "" {
		return text
	}
	p.files = append(p.files, file{name, initial, isSecret})
	return initial
}

// password returns the password in a file of the folder, which may have a prefix.
func (p *Plan) password(name, prefix string) string {
	line, _, _ := strings.Cut(p.keep(name, prefix+rand.Text()+"\n", true), "\n")
	return strings.TrimPrefix(line, prefix)
}

func (p *Plan) set(setting string, value any) {
	p.Settings += fmt.Sprintf("%s = %#v\n", setting, value)
}

func (p *Plan) tell(format string, args ...any) { p.Guide += fmt.Sprintf(format, args...) + "\n" }

// include makes a server read a file of the folder: through a setting, or from the end of the operator's own file.
func (p *Plan) include(setting, own, name, line string) {
	if own == "" {
		p.set(setting, p.path(name))
	} else if !strings.Contains(p.read(own), line) {
		p.includes[own] = line
	}
}

// CheckInForce returns an error if one of the operator's settings overrides the plan. after has both.
func (p *Plan) CheckInForce(after *config.Config) error {
	for setting, inForce := range map[string]bool{
		"tls.enabled": after.TLS != nil, "memcache.auth_file": after.AuthFile != "", "redis.config": after.Redis.File != "",
		"tls.certificate": after.TLS != nil && after.TLS.ChainCert == p.path(certificateFile), "tls.key": after.TLS != nil && after.TLS.Key == p.path(keyFile),
		"mysql.config": after.MySQL.File != "", "mysql.root_password_file": after.MySQL.RootPasswordFile != "", "admin.password_file": after.AdminPasswordFile != "",
	} {
		if !inForce && strings.Contains(p.Settings, "\n"+setting+" = ") {
			return fmt.Errorf("nothing was changed, because your value of %s would win; remove it, or finish that part of the configuration", setting)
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
	for name, line := range p.includes {
		if err == nil {
			err = appendLine(name, line)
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

func appendLine(name, line string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString("\n# Added by `panda secure`.\n" + line + "\n")
	return errors.Join(err, f.Sync(), f.Close())
}
