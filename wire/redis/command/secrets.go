package command

import "slices"

// secretParameters are the parameters whose values CONFIG SET does not show.
var secretParameters = []string{
	"requirepass", "masterauth", "masteruser", "primaryauth", "primaryuser", "tls-key-file-pass", "tls-client-key-file-pass",
}

// HideSecrets returns args with passwords redacted, for logs and MONITOR.
func (r *Spec) HideSecrets(args [][]byte) [][]byte {
	switch r.Name {
	case "auth":
		return redact(args, 1, len(args))
	case "acl|setuser", "acl|deluser":
		return redact(args, 2, len(args))
	case "config|set":
		for i := 2; i+1 < len(args); i += 2 {
			if slices.ContainsFunc(secretParameters, func(name string) bool { return Equal(args[i], name) }) {
				args = redact(args, i+1, 1)
			}
		}
	case "hello":
		for i := 2; i < len(args); i++ {
			switch {
			case Equal(args[i], "setname"):
				i++
			case Equal(args[i], "auth"):
				args = redact(args, i+1, 2)
			}
		}
	case "migrate":
		for i := 6; i < len(args) && !Equal(args[i], "keys"); i++ {
			switch {
			case Equal(args[i], "auth"):
				args = redact(args, i+1, 1)
			case Equal(args[i], "auth2"):
				args = redact(args, i+1, 2)
			}
		}
	}
	return args
}

// redact returns a copy of args in which up to n arguments are replaced.
func redact(args [][]byte, from, n int) [][]byte {
	args = slices.Clone(args)
	for i := from; i < min(from+n, len(args)); i++ {
		args[i] = []byte("(redacted)")
	}
	return args
}
