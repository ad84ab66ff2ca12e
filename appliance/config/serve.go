package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ExitConfig is the exit code for a config file that cannot be used (EX_CONFIG).
const ExitConfig = 78

// File is a config file. Its name is used in messages.
type File struct {
	Name string // "": there is none
	Data []byte
}

// Flag is a setting that can be given on the command line of `panda serve`.
type Flag struct {
	Name, Short string
	Setting     string
	Initial     string // the default
	Help        string
	Wants       string // the value's type in one word, or the allowed values
	Switch      bool   // a boolean flag, which is true if given without a value
	Repeats     bool   // repeated flags form one list
}

// Flags returns the settings that have a flag of their own. All others are given
// with --set.
func Flags() (flags []Flag) {
	for i := range settings {
		s := &settings[i]
		if s.flag == "" {
			continue
		}
		first, rest, _ := strings.Cut(s.help, " ")
		if len(first) == 1 || first != strings.ToUpper(first) { // keep abbreviations such as UDP and TLS in capitals
			first = strings.ToLower(first[:1]) + first[1:]
		}
		help := first + " " + strings.TrimSuffix(rest, ".")
		flags = append(flags, Flag{Name: s.flag, Short: s.short, Setting: s.name, Initial: s.initial, Help: strings.ReplaceAll(help, "`", ""),
			Wants: s.wants(), Switch: s.kind == truth, Repeats: s.kind == list})
	}
	return flags
}

// wants returns the type of the setting's value in one word.
func (s *setting) wants() string {
	switch {
	case s.kind == truth:
		return "bool"
	case s.choices != nil:
		return strings.Join(s.choices, "|")
	case s.kind == list:
		return "address"
	case s.kind == text:
		return "text"
	}
	return map[kind]string{integer: "number", fraction: "number", size: "size", duration: "time"}[s.kind]
}

// Override is a setting from the command line, which overrides the file.
type Override struct {
	Spelling string // for messages: "--memory"
	Setting  string
	Text     string
}

// Settings are the settings given to `panda serve`.
type Settings struct {
	given     given
	file      string
	spellings map[string]string // how the command line spelled each setting that it gave
}

// ReadSettings reads a file and the command line's overrides. It reports all errors at once, each with its line and
// setting. The file overrides defaults.
func ReadSettings(file File, overrides []Override, defaults ...Override) (Settings, *Exit) {
	return ReadSettingsOf(nil, file, overrides, defaults...)
}

// ReadSettingsOf is like ReadSettings, but also reads the files in `parts`. A later part overrides an earlier one, and
// the main file overrides all parts.
func ReadSettingsOf(parts []File, file File, overrides []Override, defaults ...Override) (Settings, *Exit) {
	s := Settings{given: given{}, file: file.Name, spellings: map[string]string{}}
	for _, f := range append(slices.Clone(parts), file) {
		if f.Name == "" {
			continue
		}
		values, lines, problems := readFile(f.Data)
		if len(problems) == 0 {
			problems = trySettings(lines, values)
		}
		if len(problems) > 0 {
			return Settings{}, &Exit{Code: ExitConfig, Stderr: complaints(f.Name, problems)}
		}
		maps.Copy(s.given, values)
	}
	for i, o := range append(defaults[:len(defaults):len(defaults)], overrides...) {
		row := settingNamed(o.Setting)
		if row == nil {
			return Settings{}, fail(ExitUsage, "panda: %s: unknown setting %s%s", o.Spelling, o.Setting, suggest(o.Setting))
		}
		if _, ok := s.given[row.name]; ok && i < len(defaults) {
			continue
		}
		t := o.Text
		if row.kind == size && row.name == "memory.limit" && isDigits(t) {
			t += "MB" // as memcached's -m
		}
		v, err := row.parse(t)
		if err == nil {
			err = row.set(newParser("panda serve"), v)
		}
		if err != nil {
			return Settings{}, fail(ExitUsage, "panda: %s: %s", o.Spelling, strings.TrimRight(err.Error(), "\n"))
		}
		s.given[row.name], s.spellings[row.name] = v, o.Spelling
	}
	s.useFolder()
	return s, nil
}

// trySettings applies the values one at a time, so that it can report an error for each.
func trySettings(lines map[string]int, values given) (problems []problem) {
	for i := range settings {
		row := &settings[i]
		v, ok := values[row.name]
		if !ok {
			continue
		}
		if err := row.set(newParser("panda serve"), v); err != nil {
			problems = append(problems, problem{lines[row.name], row.name + ": " + strings.TrimRight(err.Error(), "\n")})
		}
	}
	return problems
}

func isDigits(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

func complaints(file string, problems []problem) string {
	var b strings.Builder
	for i, p := range problems {
		if i == problemsMax {
			fmt.Fprintf(&b, "%s: and %d more\n", file, len(problems)-i)
			break
		}
		fmt.Fprintf(&b, "%s:%d: %s\n", file, p.line, p.text)
	}
	return b.String()
}

// Serve builds the Config of `panda serve`. Unlike memcached, it listens on loopback by default, so that a node without
// authentication is not open to other hosts. Root may start the node without naming a user. Startup fails if an IPv4 or
// IPv6 address is in use, even if the address of the other family is free.
func Serve(s Settings) (Config, *Exit) {
	p := newParser("panda serve")
	p.c.BindAll = true
	p.c.File = s.file
	p.threads = 0
	for i := range settings {
		row := &settings[i]
		v, ok := s.given[row.name]
		if !ok {
			v = row.initialValue()
		}
		if err := row.set(p, v); err != nil {
			return Config{}, s.conflict(row.name, err.Error())
		}
	}
	s.warnIgnored(p)
	s.warnPlain(p)
	if exit := s.itemMaxFits(p); exit != nil {
		return Config{}, exit
	}
	if err := p.finishServe(); err != nil {
		return Config{}, s.conflict("", err.Error())
	}
	return p.c, nil
}

// useFolder turns persistence on if a data folder was named.
func (s *Settings) useFolder() {
	if _, given := s.given["persist.mode"]; !given && s.given["persist.folder"].text != "" {
		s.given["persist.mode"] = value{text: "log"}
	}
}

// warnIgnored warns of settings that have no effect because persistence is off. It does not warn of settings that only
// repeat their default.
func (s *Settings) warnIgnored(p *parser) {
	for i := range persistSettings {
		row := &persistSettings[i]
		v, given := s.given[row.name]
		if p.c.Persist.On() || !given || row.name == "persist.mode" ||
			s.spellings[row.name] == "" && row.show(v) == row.show(row.initialValue()) {
			continue
		}
		p.warn(row.name + " is ignored, since persist.mode is off: keys are not persisted")
	}
}

// warnPlain warns if a certificate is configured but no listener uses it.
func (s *Settings) warnPlain(p *parser) {
	for _, name := range []string{"tls.certificate", "tls.key", "tls.authorities", "tls.client_certificates"} {
		row := settingNamed(name)
		if v, given := s.given[name]; given && !p.tlsOn && !p.c.Secure.RedisTLS && !p.c.Secure.MySQLTLS && row.show(v) != row.show(row.initialValue()) {
			p.warn(name + " is ignored, since tls.enabled is false: connections are plain text")
		}
	}
}

// itemMaxFits checks the maximum item size against the memory limit. The error names a setting that the user gave, not
// a default.
func (s *Settings) itemMaxFits(p *parser) *Exit {
	item, memory := settingNamed("memcache.item_max"), settingNamed("memory.limit")
	itemMax, limit := int64(p.c.Memcache.ItemSizeMax), p.c.Memcache.Settings.MaxBytes
	if itemMax <= limit/2 {
		return nil
	}
	shownItem, shownLimit := item.show(value{n: itemMax}), memory.show(value{n: limit})
	if _, given := s.given[item.name]; !given {
		return s.conflict(memory.name, fmt.Sprintf("%s is less than twice %s, which is %s by default", shownLimit, item.name, shownItem))
	}
	return s.conflict(item.name, fmt.Sprintf("%s is more than half of %s, which is %s", shownItem, memory.name, shownLimit))
}

// conflict returns the error for conflicting settings. The error points to the flag or file that gave the named
// setting. Pass "" if no single setting is at fault.
func (s *Settings) conflict(setting, text string) *Exit {
	text = strings.TrimRight(text, "\n")
	if spelling := s.spellings[setting]; spelling != "" {
		return fail(ExitUsage, "panda: %s: %s", spelling, text)
	}
	if setting != "" {
		text = setting + ": " + text
	}
	if s.file != "" {
		return fail(ExitConfig, "%s: %s", s.file, text)
	}
	return fail(ExitUsage, "panda: %s", text)
}
