package conf

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// parse validates and normalizes a value, which is one argument of CONFIG SET or all the arguments of a line in a
// configuration file.
func (r *row) parse(args []string) (string, error) {
	switch r.kind {
	case list:
		return strings.Join(strings.Fields(strings.Join(args, " ")), " "), nil
	case special:
		return r.check(args)
	}
	if len(args) != 1 {
		return "", errNumber
	}
	value := args[0]
	switch r.kind {
	case truth:
		if value = strings.ToLower(value); value != "yes" && value != "no" {
			return "", errors.New("argument must be 'yes' or 'no'")
		}
	case word:
		if value = strings.ToLower(value); !slices.Contains(r.words, value) {
			return "", notOneOf(r.words)
		}
	case integer:
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || value[0] == '+' {
			return "", errors.New("argument couldn't be parsed into an integer")
		}
		return r.inRange(n)
	case octal:
		n, err := strconv.ParseInt(value, 8, 64)
		if err != nil {
			return "", errors.New("argument couldn't be parsed into an integer")
		}
		if n < 0 || n > r.max {
			return "", fmt.Errorf("argument must be between %o and %o inclusive", 0, r.max)
		}
		return strconv.FormatInt(n, 8), nil
	case memory:
		n, ok := parseMemory(value)
		if !ok {
			return "", errors.New("argument must be a memory value")
		}
		return r.inRange(n)
	}
	return value, nil
}

func notOneOf(words []string) error {
	return errors.New("argument(s) must be one of the following: " + strings.Join(words, ", "))
}

// hasWords reports whether blanks separate a value's words. In a path, they are ordinary characters.
func (r *row) hasWords() bool {
	return r.kind == list || r.kind == special && r.name != "dir" && r.name != "dbfilename"
}

func (r *row) inRange(n int64) (string, error) {
	high := r.max
	if high == 0 {
		high = math.MaxInt64
	}
	if n < r.min || n > high {
		return "", fmt.Errorf("argument must be between %d and %d inclusive", r.min, high)
	}
	return strconv.FormatInt(n, 10), nil
}

var memoryUnits = map[string]int64{"": 1, "b": 1, "k": 1000, "kb": 1 << 10, "m": 1000 * 1000, "mb": 1 << 20, "g": 1000 * 1000 * 1000, "gb": 1 << 30}

// parseMemory parses a size such as 64mb, in any letter case. A unit that ends in b is a power of 1024.
func parseMemory(value string) (n int64, ok bool) {
	digits := strings.TrimRight(value, "bBkKmMgG")
	unit, ok := memoryUnits[strings.ToLower(value[len(digits):])]
	n, err := strconv.ParseInt(digits, 10, 64)
	if !ok || err != nil || n < 0 || digits[0] == '+' || n > math.MaxInt64/unit {
		return 0, false
	}
	return n * unit, true
}

func checkPercentOrBytes(args []string) (string, error) {
	if len(args) != 1 {
		return "", errNumber
	}
	if digits, ok := strings.CutSuffix(args[0], "%"); ok {
		n, err := strconv.ParseInt(digits, 10, 64)
		if err != nil || n < 0 {
			return "", errors.New("argument must be a memory or percent value")
		}
		if n > 100 {
			return "", errors.New("percentage argument must be less or equal to 100")
		}
		return args[0], nil
	}
	n, ok := parseMemory(args[0])
	if !ok {
		return "", errors.New("argument must be a memory or percent value")
	}
	return strconv.FormatInt(n, 10), nil
}

// fields splits a value into words, whether it was given as one argument or several.
func fields(args []string) []string { return strings.Fields(strings.Join(args, " ")) }

func checkSave(args []string) (string, error) {
	words := fields(args)
	wrong := resp.ErrorText("Invalid save parameters")
	if len(words)%2 != 0 {
		return "", wrong
	}
	for i, w := range words {
		n, err := strconv.ParseInt(w, 10, 64)
		if err != nil || n < 0 || i%2 == 0 && n < 1 {
			return "", wrong
		}
	}
	return strings.Join(words, " "), nil
}

// shutdownFlags is in the order in which the flags are shown. The first one stands for no flag.
var shutdownFlags = []string{"default", "save", "nosave", "now", "force"}

func checkShutdownFlags(args []string) (string, error) {
	given := strings.Fields(strings.ToLower(strings.Join(args, " ")))
	if len(given) == 0 || slices.ContainsFunc(given, func(w string) bool { return !slices.Contains(shutdownFlags, w) }) {
		return "", notOneOf(shutdownFlags)
	}
	if slices.Contains(given, "save") && slices.Contains(given, "nosave") {
		return "", errors.New("shutdown options SAVE and NOSAVE can't be used simultaneously")
	}
	set := slices.DeleteFunc(slices.Clone(shutdownFlags[1:]), func(w string) bool { return !slices.Contains(given, w) })
	return cmp.Or(strings.Join(set, " "), shutdownFlags[0]), nil
}

func checkDir(args []string) (string, error) {
	if len(args) != 1 {
		return "", errNumber
	}
	i, err := os.Stat(args[0])
	switch {
	case errors.Is(err, os.ErrNotExist):
		return "", resp.ErrorText("No such file or directory")
	case err != nil:
		return "", resp.ErrorText("Permission denied")
	case !i.IsDir():
		return "", resp.ErrorText("Not a directory")
	}
	return filepath.Abs(args[0])
}

func checkFileName(args []string) (string, error) {
	if len(args) != 1 {
		return "", errNumber
	}
	if strings.ContainsRune(args[0], '/') {
		return "", resp.ErrorText("dbfilename can't be a path, just a filename")
	}
	return args[0], nil
}

func checkHostname(args []string) (string, error) {
	if len(args) != 1 {
		return "", errNumber
	}
	for _, b := range []byte(args[0]) {
		if (b|0x20 < 'a' || b|0x20 > 'z') && (b < '0' || b > '9') && b != '-' && b != '.' {
			return "", resp.ErrorText("Hostnames may only contain alphanumeric characters, hyphens or dots")
		}
	}
	return args[0], nil
}

func checkScores(args []string) (string, error) {
	words := fields(args)
	if len(words) != 3 {
		return "", errNumber
	}
	for _, w := range words {
		if n, err := strconv.Atoi(w); err != nil || n < -2000 || n > 2000 {
			return "", resp.ErrorText("Invalid oom-score-adj-values, elements must be between -2000 and 2000.")
		}
	}
	return strings.Join(words, " "), nil
}

func checkPercentiles(args []string) (string, error) {
	words := fields(args)
	for i, w := range words {
		v, err := strconv.ParseFloat(w, 64)
		if err != nil {
			return "", resp.ErrorText("Invalid latency-tracking-info-percentiles parameters")
		}
		if v < 0 || v > 100 {
			return "", errors.New("latency-tracking-info-percentiles parameters should sit between [0.0,100.0]")
		}
		words[i] = strconv.FormatFloat(v, 'f', -1, 64)
	}
	return strings.Join(words, " "), nil
}

// eventClasses are the letters of notify-keyspace-events, in the order in which they are shown.
const eventClasses = "g$lshzxetdKEmn"

func checkEvents(args []string) (string, error) {
	if len(args) != 1 {
		return "", errNumber
	}
	has := ""
	for _, b := range args[0] {
		switch {
		case b == 'A':
			has += "g$lshzxetd"
		case strings.ContainsRune(eventClasses, b):
			has += string(b)
		default:
			return "", resp.ErrorText("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.")
		}
	}
	out := ""
	for _, b := range eventClasses {
		if strings.ContainsRune(has, b) {
			out += string(b)
		}
	}
	if rest, ok := strings.CutPrefix(out, "g$lshzxetd"); ok {
		out = "A" + rest
	}
	return out, nil
}

var bufferClasses = []string{"normal", "slave", "pubsub"}

// checkBufferLimits parses groups of four words: class, hard limit, soft limit and seconds.
func checkBufferLimits(args []string) (string, error) {
	words := fields(args)
	if len(words) == 0 || len(words)%4 != 0 {
		return "", resp.ErrorText("Wrong number of arguments in buffer limit configuration.")
	}
	for i := 0; i < len(words); i += 4 {
		if words[i] = strings.ToLower(words[i]); words[i] == "replica" {
			words[i] = "slave"
		}
		if !slices.Contains(bufferClasses, words[i]) {
			return "", resp.ErrorText("Invalid client class specified in buffer limit configuration.")
		}
		hard, hardOK := parseMemory(words[i+1])
		soft, softOK := parseMemory(words[i+2])
		seconds, err := strconv.ParseInt(words[i+3], 10, 64)
		if !hardOK || !softOK || err != nil || seconds < 0 {
			return "", resp.ErrorText("Error in hard, soft or soft_seconds setting in buffer limit configuration.")
		}
		words[i+1], words[i+2] = strconv.FormatInt(hard, 10), strconv.FormatInt(soft, 10)
	}
	return strings.Join(words, " "), nil
}

// mergeBufferLimits replaces the limits in `old` for the classes that are listed in `value`.
func mergeBufferLimits(old, value string) string {
	have, given := strings.Fields(old), strings.Fields(value)
	for i := 0; i < len(given); i += 4 {
		for j := 0; j < len(have); j += 4 {
			if have[j] == given[i] {
				copy(have[j:j+4], given[i:i+4])
			}
		}
	}
	return strings.Join(have, " ")
}
