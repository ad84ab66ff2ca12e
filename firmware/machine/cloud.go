package machine

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pandabeardb/panda/internal/textfile"
)

// CloudFiles holds the content of the files on a NoCloud disk. A missing file is "".
type CloudFiles struct{ Meta, User, Network string }

// configFile is the path in write_files whose content becomes the node's settings.
const configFile = "/etc/panda/panda.toml"

type cloudMeta struct {
	Hostname string `yaml:"local-hostname"`
	Keys     any    `yaml:"public-keys"`
}

type cloudUser struct {
	Hostname string   `yaml:"hostname"`
	Keys     []string `yaml:"ssh_authorized_keys"`
	User     any      `yaml:"user"` // the default user, if the file describes one
	Users    []any    `yaml:"users"`
	NTP      struct {
		Servers, Pools []string
	} `yaml:"ntp"`
	Rsyslog struct {
		Remotes map[string]string
	} `yaml:"rsyslog"`
	Files []struct {
		Path, Content, Encoding string
	} `yaml:"write_files"`
	Panda []string `yaml:"panda"` // lines of machine.conf
}

// Cloud reads a NoCloud disk.
func Cloud(files CloudFiles) (s Settings, err error) {
	var meta cloudMeta
	if e := yaml.Unmarshal([]byte(files.Meta), &meta); e != nil {
		err = fmt.Errorf("meta-data: %w", e)
	}
	s.Hostname, s.Keys = meta.Hostname, texts(meta.Keys)
	if e := s.cloudUser(files.User); e != nil {
		err = errors.Join(err, fmt.Errorf("user-data: %w", e))
	}
	if e := s.cloudNetwork(files.Network); e != nil {
		err = errors.Join(err, fmt.Errorf("network-config: %w", e))
	}
	return s, err
}

func (s *Settings) cloudUser(text string) (err error) {
	plain, err := textfile.Decode([]byte(text))
	if err != nil || len(plain) == 0 {
		return err
	}
	if !bytes.HasPrefix(plain, []byte("#cloud-config")) {
		return errors.New("only #cloud-config is supported, because there is no shell to run a script")
	}
	var user cloudUser
	if err = yaml.Unmarshal(plain, &user); !isPartial(err) {
		return err
	}
	if user.Hostname != "" {
		s.Hostname = user.Hostname
	}
	s.Keys = append(s.Keys, user.Keys...)
	for i, u := range append([]any{user.User}, user.Users...) {
		fields, _ := u.(map[string]any)
		keys := texts(fields["ssh_authorized_keys"])
		_, sudo := fields["sudo"]
		isDefault := i == 0 && !sudo // the default user has full privileges unless sudo restricts them
		if len(keys) > 0 && !isDefault && !isAdmin(fields) {
			err = errors.Join(err, fmt.Errorf("users: the keys of %v are ignored, because that user lacks full sudo privileges", fields["name"]))
			continue
		}
		s.Keys = append(s.Keys, keys...)
	}
	s.NTP = append(user.NTP.Servers, user.NTP.Pools...)
	for i, name := range slices.Sorted(maps.Keys(user.Rsyslog.Remotes)) {
		if i > 0 {
			err = errors.Join(err, fmt.Errorf("rsyslog: %s is ignored, because only one server is supported", name))
			continue
		}
		err = errors.Join(err, s.apply("syslog", rsyslogAddress(user.Rsyslog.Remotes[name])))
	}
	for _, f := range user.Files {
		switch f.Encoding {
		case "", "text/plain":
		case "b64", "base64":
			b, e := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(f.Content), ""))
			f.Content, err = string(b), errors.Join(err, e)
		default:
			err = errors.Join(err, fmt.Errorf("write_files: %s is ignored, because the encoding %s is not supported", f.Path, f.Encoding))
			continue
		}
		if f.Path == configFile {
			s.Config = f.Content
		} else {
			err = errors.Join(err, fmt.Errorf("write_files: %s is ignored, because only %s is supported", f.Path, configFile))
		}
	}
	more, e := File(strings.Join(user.Panda, "\n"))
	*s = more.Over(*s)
	return errors.Join(err, e)
}

// rsyslogAddress converts an rsyslog target, "[SELECTOR] [@ or @@]HOST[:PORT]", to a value of the setting syslog.
func rsyslogAddress(target string) string {
	words := strings.Fields(comment.ReplaceAllString(target, ""))
	if len(words) == 0 {
		return ""
	}
	address := words[len(words)-1]
	if host, isTCP := strings.CutPrefix(address, "@@"); isTCP {
		return "tcp://" + host
	}
	return strings.TrimPrefix(address, "@")
}

// isAdmin reports whether cloud-init would give the user full privileges. The check is not needed for the default user,
// who owns the top-level keys and has full privileges implicitly.
func isAdmin(user map[string]any) bool {
	return user["name"] == "root" || slices.ContainsFunc(texts(user["sudo"]), func(rule string) bool {
		// Accept "ALL=(ALL) NOPASSWD: ALL", but not a rule for specific commands.
		return strings.HasSuffix(strings.TrimSpace(rule), "ALL") && !strings.ContainsAny(rule, "/!,")
	})
}

// isPartial reports whether decoding produced a usable result. A type error drops only the affected value.
func isPartial(err error) bool {
	var kinds *yaml.TypeError
	return err == nil || errors.As(err, &kinds)
}

// texts returns all strings in a YAML value, which may be a string, a list or a map.
func texts(v any) (list []string) {
	switch v := v.(type) {
	case string:
		return []string{v}
	case []any:
		for _, one := range v {
			list = append(list, texts(one)...)
		}
	case map[string]any:
		for _, one := range v {
			list = append(list, texts(one)...)
		}
	case map[any]any: // a map with numeric keys
		for _, one := range v {
			list = append(list, texts(one)...)
		}
	}
	return list
}
