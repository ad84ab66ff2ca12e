package config

import (
	"fmt"
	"strings"
)

// sections describes each section of the config file.
var sections = map[string]string{
	"memory":   "The store, which all protocols share.",
	"persist":  "Persistence of keys; see docs/durability.md.",
	"flash":    "Values on flash, which memcached calls extstore.",
	"memcache": "The memcache protocol.",
	"tls":      "TLS for memcache and the admin port. With redis.tls and mysql.tls, Redis and MySQL use the same certificate.",
	"secure":   "Logins; see docs/security.md.",
	"log":      "The log, on stderr.",
	"admin":    "The admin port.",
	"io":       "How the event loops use the machine; see docs/operating.md.",
	"redis":    "The Redis protocol.",
	"mysql":    "The MySQL protocol, on a MySQL 5.5 data directory.",
	"archive":  "Scheduled backups and archived logs; see docs/backup.md.",
	"cluster":  "Clustering; see docs/cluster.md.",
}

const printWidth = 100 // columns of comments

// Print returns an equivalent config file that lists every setting. Settings that were not given are commented out.
func (s Settings) Print() string {
	var b strings.Builder
	b.WriteString("# Settings of `panda serve`: ./panda.toml, or else /etc/panda/panda.toml, or --config.\n" +
		"# A commented-out setting shows its default. Flags override this file.\n")
	section := ""
	for i := range settings {
		row := &settings[i]
		group, name := row.place()
		if group != section {
			section = group
			fmt.Fprintf(&b, "\n# %s\n[%s]\n", sections[group], group)
		}
		b.WriteByte('\n')
		writeComment(&b, row.help+" "+row.why())
		v, ok := s.given[row.name]
		if !ok {
			v = row.initialValue()
			b.WriteString("#")
		}
		fmt.Fprintf(&b, "%s = %s\n", name, row.show(v))
	}
	return b.String()
}

// place returns the setting's section and its name within it.
func (s *setting) place() (section, name string) {
	if before, after, ok := strings.Cut(s.name, "."); ok {
		return before, after
	}
	return "", s.name
}

// why describes the allowed values and the reason for the default.
func (s *setting) why() string {
	allowed := s.allowed()
	return fmt.Sprintf("%s%s. Default %s: %s.", strings.ToUpper(allowed[:1]), allowed[1:], s.show(s.initialValue()), s.reason)
}

// writeComment writes text as wrapped comment lines.
func writeComment(b *strings.Builder, text string) {
	line := "#"
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > printWidth {
			b.WriteString(line + "\n")
			line = "#"
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
}

// manualTerms rewords the allowed values for the manual. Error messages keep the original wording.
var manualTerms = strings.NewReplacer("a whole number", "an integer", "a text", "a string", "a time in", "a duration in")

// AppendSettings appends docs/settings.md.
func AppendSettings(dst []byte) []byte {
	dst = append(dst, "# Settings of `panda serve`\n\n"+
		"Settings come from [a TOML file](operating.md#configuration). Flags override the file, and `--set NAME=VALUE` overrides any setting.\n"+
		"`panda serve --print-config` prints the effective settings. `make gen` generates this page from `appliance/config`.\n"...)
	section := "?"
	for i := range settings {
		s := &settings[i]
		group, name := s.place()
		if group != section {
			section = group
			title := "Top level"
			if group != "" {
				title = "[" + group + "]"
			}
			dst = fmt.Appendf(dst, "\n## %s\n\n", title)
			if group != "" {
				dst = fmt.Appendf(dst, "%s\n\n", sections[group])
			}
			dst = append(dst, "| setting | flag | default | allowed | description | reason for the default |\n|---|---|---|---|---|---|\n"...)
		}
		flag := ""
		if s.flag != "" {
			flag = "`--" + s.flag + "`"
		}
		if s.short != "" {
			flag += " `-" + s.short + "`"
		}
		dst = fmt.Appendf(dst, "| `%s` | %s | `%s` | %s | %s | %s |\n", name, flag, s.show(s.initialValue()), cell(manualTerms.Replace(s.allowed())), cell(s.help), cell(s.reason))
	}
	return dst
}
