package exporter

import (
	"strconv"
	"strings"
)

// Types of metrics.
const (
	counter   = "counter"
	gauge     = "gauge"
	untyped   = "untyped"
	histogram = "histogram"
)

// Text is a scrape's reply. The samples of a family must be written together.
type Text struct {
	Bytes []byte
	name  string // of the current family
}

// family begins a metric family, unless it is the current one. The help text must not contain a backslash or a line
// break.
func (t *Text) family(name, kind, help string) {
	if name == t.name {
		return
	}
	t.name = name
	for _, part := range [...]string{"# HELP ", name, " ", help, "\n# TYPE ", name, " ", kind, "\n"} {
		t.Bytes = append(t.Bytes, part...)
	}
}

var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// sample writes a value of the current family. `labels` alternates between names and values.
func (t *Text) sample(value float64, labels ...string) { t.suffixed("", value, labels...) }

func (t *Text) suffixed(suffix string, value float64, labels ...string) {
	b := append(append(t.Bytes, t.name...), suffix...)
	for i := 0; i < len(labels); i += 2 {
		b = append(append(append(b, "{,"[min(i, 1)]), labels[i]...), `="`...)
		b = append(append(b, labelEscaper.Replace(strings.ToValidUTF8(labels[i+1], "\uFFFD"))...), '"')
	}
	if len(labels) > 0 {
		b = append(b, '}')
	}
	if b = append(b, ' '); value == float64(int64(value)) {
		b = strconv.AppendInt(b, int64(value), 10)
	} else {
		b = strconv.AppendFloat(b, value, 'g', -1, 64)
	}
	t.Bytes = append(b, '\n')
}

// The method `one` writes a family that has a single sample.
func (t *Text) one(name, kind, help string, value float64, labels ...string) {
	t.family(name, kind, help)
	t.sample(value, labels...)
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// number reads a value as the exporters do: a number, or a word for true or false.
func number(text string) (float64, bool) {
	switch text {
	case "":
		return 0, false
	case "ON", "Yes", "YES", "yes", "ok", "up":
		return 1, true
	case "OFF", "No", "NO", "no", "DISABLED", "Connecting", "err", "down":
		return 0, true
	}
	if c := text[0]; c != '-' && (c < '0' || c > '9') {
		return 0, false
	}
	v, err := strconv.ParseFloat(text, 64)
	return v, err == nil
}
