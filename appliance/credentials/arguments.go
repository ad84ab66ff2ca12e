package credentials

import (
	"bytes"
	"errors"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// secretPatterns match a password within one argument, and capture it as their first group. They cover a URL's
// password, a password option of Redis or mysqld, and a whole SQL text that sets a password.
var secretPatterns = []string{
	`(?s)\b(?:rediss?|redis\+unix|unix)://(?:[^:/@]*:)?(.*)@`,
	`(?s)\w://[^:/@]*:(.*)@`,
	`(?is)^--(?:requirepass|masterauth|primaryauth|[\w-]*[-_](?:pass|password)|password)[=\s](.*)`,
	`(?is)^--user\s.*?\s([<>#].*)`,
	`(?is)^(?:-e|--execute=)?(.*(?:IDENTIFIED\s+(?:BY|WITH)|PASSWORD\s*[(=]|SET\s+PASSWORD).*)`,
}

// redisSecrets are the options of redis-server whose next argument is a password.
var redisSecrets = []string{"--requirepass", "--masterauth", "--primaryauth", "--tls-key-file-pass", "--tls-client-key-file-pass"}

// masked returns a copy of a command line in which each secret byte is replaced by an x.
func masked(args []string) []string {
	out := slices.Clone(args)
	mask := func(i, from, to int) { out[i] = args[i][:from] + strings.Repeat("x", to-from) + args[i][to:] }
	option := ""
	for i, arg := range args {
		switch {
		case i == 0 || arg == "":
		case slices.Contains(redisSecrets, strings.ToLower(args[i-1])), args[i-1] == option && strings.HasSuffix(option, "password") && arg[0] != '-',
			option == "--user" && strings.Contains("<>#", arg[:1]), isJoinToken(args[:i], arg):
			mask(i, 0, len(arg))
		case strings.ContainsAny(arg, "@= \t\n("): // the patterns need one of these, and most command lines have none
			for _, pattern := range secretPatterns {
				if found := regexp.MustCompile(pattern).FindStringSubmatchIndex(arg); found != nil {
					mask(i, found[2], found[3])
					break
				}
			}
		}
		if strings.HasPrefix(arg, "--") {
			option = strings.ToLower(arg)
		}
	}
	return out
}

// isJoinToken recognizes the token of `panda cluster join` and `replace`. The token is the only long argument of these
// commands that has no colon or slash.
func isJoinToken(before []string, arg string) bool {
	const tokenLengthMin = 32
	return slices.Contains(before, "cluster") && len(arg) >= tokenLengthMin && !strings.ContainsAny(arg, ":/")
}

// arguments holds the original command line after HideArguments has overwritten os.Args.
var arguments []string

// HideArguments overwrites the passwords in the process's command line, where every user of the host could read them.
// That changes the strings of os.Args, too. HideArguments is called once, at the start of main, and needs Linux's
// /proc.
func HideArguments() error {
	for _, arg := range os.Args {
		arguments = append(arguments, strings.Clone(arg))
	}
	shown := masked(arguments)
	if slices.Equal(shown, arguments) {
		return nil
	}
	stat, err := os.ReadFile("/proc/self/stat")
	if err != nil {
		return err
	}
	const argStart = 48 - 3 // the field's index in proc(5), counted from the field after the program's name
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) <= argStart {
		return errors.New("/proc/self/stat does not say where the command line is")
	}
	address, _ := strconv.ParseInt(fields[argStart], 10, 64) // the comparison below detects a wrong address
	memory, err := os.OpenFile("/proc/self/mem", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	line := strings.Join(arguments, "\x00")
	there := make([]byte, len(line))
	if _, err := memory.ReadAt(there, address); err != nil || string(there) != line {
		return errors.Join(errors.New("the command line is not where /proc/self/stat says"), err)
	}
	_, err = memory.WriteAt([]byte(strings.Join(shown, "\x00")), address)
	return err
}

// Arguments returns the command line with its passwords.
func Arguments() []string {
	if arguments == nil {
		return os.Args
	}
	return arguments
}
