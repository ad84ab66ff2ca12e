package config

import "strings"

// Word is a shell completion and its description.
type Word struct{ Name, Help string }

// SettingWords returns the settings whose names start with the given prefix, as NAME=. Once the name is complete, it
// returns NAME=VALUE for a setting with a fixed set of values.
func SettingWords(begin string) (words []Word) {
	name, _, named := strings.Cut(begin, "=")
	for i := range settings {
		s := &settings[i]
		switch {
		case !named && strings.HasPrefix(s.name, begin):
			words = append(words, Word{s.name + "=", s.help})
		case named && s.name == name:
			for _, v := range s.values() {
				words = append(words, Word{Name: name + "=" + v})
			}
		}
	}
	return words
}

// FlagWords returns the fixed set of values of a setting, or nil if it has none.
func FlagWords(setting string) (words []Word) {
	for _, v := range settingNamed(setting).values() {
		words = append(words, Word{Name: v})
	}
	return words
}

// values returns the allowed values of a setting that has a fixed set of them.
func (s *setting) values() []string {
	if s.kind == truth {
		return []string{"true", "false"}
	}
	return s.choices
}

// File reports whether a flag's value may be a file name.
func (f *Flag) File() bool {
	s := settingNamed(f.Setting)
	return s.kind == text && s.choices == nil
}

// MemcachedWords returns memcached's flags that start with the given prefix.
func MemcachedWords(begin string) (words []Word) {
	for i := range flags {
		o := &flags[i]
		if o.state == Refused {
			continue
		}
		if o.short != 0 {
			words = append(words, Word{"-" + string(o.short), o.note})
		}
		if o.long != "" {
			words = append(words, Word{"--" + o.long, o.note})
		}
	}
	return beginning(words, begin)
}

// SuboptionWords returns the -o option names that start with the given prefix.
func SuboptionWords(begin string) (words []Word) {
	for i := range suboptions {
		o := &suboptions[i]
		if o.state != Refused {
			name := o.long
			if o.want != "" {
				name += "="
			}
			words = append(words, Word{name, o.note})
		}
	}
	return beginning(words, begin)
}

func beginning(words []Word, begin string) (kept []Word) {
	for _, w := range words {
		if strings.HasPrefix(w.Name, begin) {
			kept = append(kept, w)
		}
	}
	return kept
}
