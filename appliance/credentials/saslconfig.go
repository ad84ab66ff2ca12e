package credentials

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

const (
	configName      = "memcached.conf" // the SASL application name, plus .conf
	configMax       = 64 << 10         // bytes of the configuration file
	databaseDefault = "/etc/sasldb2"   // SASL_DB_PATH

	mechanismPlain = "PLAIN"
	mechanismCRAM  = "CRAM-MD5"
)

// configPlaces is where memcached looks for a configuration if SASL_CONF_PATH is not set.
var configPlaces = []string{"/etc/sasl", "/etc/sasl2"}

// saslConfig holds the relevant settings of Cyrus SASL's configuration file.
type saslConfig struct {
	mechanisms []string // in the file's order; nil: the file names none
	database   string   // sasldb_path
}

// findConfig returns the configuration file that memcached would pass to SASL. `found` is false if there is no
// directory to search. If a directory exists but lacks the file, the defaults apply.
func findConfig(getenv func(string) string) (path string, found bool) {
	if list, given := getenv("SASL_CONF_PATH"), getenv("SASL_CONF_PATH") != ""; given {
		for _, place := range strings.Split(list, string(os.PathListSeparator)) {
			if exists(place) {
				return place, true
			}
			if name := filepath.Join(place, configName); exists(name) {
				return name, true
			}
		}
		return "", true
	}
	for _, place := range configPlaces {
		for _, name := range []string{filepath.Join(place, configName, configName), filepath.Join(place, configName)} {
			if exists(name) {
				return name, true
			}
		}
	}
	return "", false
}

func exists(name string) bool {
	_, err := configfiles.Read(name, readRegular)
	return !errors.Is(err, fs.ErrNotExist)
}

// readRegular treats anything other than a regular file as missing.
func readRegular(name string) ([]byte, error) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil, fs.ErrNotExist
	}
	return os.ReadFile(name)
}

// readConfig reads the file at the given path. For an empty path it returns the defaults.
func readConfig(path string) (saslConfig, error) {
	if path == "" {
		return parseConfig(nil)
	}
	text, err := configfiles.Read(path, readRegular)
	if err != nil {
		return saslConfig{}, err
	}
	if text, err = textfile.Decode(text[:min(len(text), configMax)]); err != nil {
		return saslConfig{}, err
	}
	return parseConfig(text)
}

// parseConfig parses lines of key: value, where # begins a comment. It rejects any setting that would delegate password
// checks to another service, and the error names the setting.
func parseConfig(text []byte) (saslConfig, error) {
	c := saslConfig{database: databaseDefault}
	for len(text) > 0 {
		var line []byte
		line, text, _ = bytes.Cut(text, []byte{'\n'})
		key, value, ok := strings.Cut(strings.TrimSpace(string(line)), ":")
		value = strings.TrimSpace(value)
		if !ok || strings.HasPrefix(key, "#") {
			continue
		}
		switch strings.ToLower(key) {
		case "mech_list":
			c.mechanisms = knownMechanisms(value)
			if len(c.mechanisms) == 0 {
				return c, fmt.Errorf("mech_list: %s: %w: only PLAIN and CRAM-MD5 are", value, ErrUnsupported)
			}
		case "sasldb_path":
			c.database = value
		case "pwcheck_method":
			if !hasWord(value, "auxprop") {
				return c, fmt.Errorf("pwcheck_method: %s: %w: only auxprop is supported", value, ErrUnsupported)
			}
		case "auxprop_plugin":
			if !hasWord(value, "sasldb") {
				return c, fmt.Errorf("auxprop_plugin: %s: %w: only sasldb is supported", value, ErrUnsupported)
			}
		}
	}
	return c, nil
}

// knownMechanisms returns the supported mechanisms in a list, and preserves their order.
func knownMechanisms(list string) (known []string) {
	for _, name := range strings.Fields(list) {
		switch name = strings.ToUpper(name); name {
		case mechanismPlain, mechanismCRAM:
			known = append(known, name)
		}
	}
	return known
}

// hasWord reports whether a list has this word.
func hasWord(list, word string) bool {
	for _, w := range strings.Fields(list) {
		if strings.EqualFold(w, word) {
			return true
		}
	}
	return false
}
