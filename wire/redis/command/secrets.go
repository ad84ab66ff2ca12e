package command

// HideSecrets returns args with passwords redacted, for logs and MONITOR.
func (r *Spec) HideSecrets(args [][]byte) [][]byte {
	from := len(args)
	switch r.Name {
	case "auth":
		from = 1
	case "acl|setuser", "acl|deluser":
		from = 2
	case "config|set":
		for i := 2; i+1 < len(args); i += 2 {
			if Equal(args[i], "requirepass") || Equal(args[i], "masterauth") || Equal(args[i], "masteruser") || Equal(args[i], "tls-key-file-pass") {
				args = replaceArg(args, i+1)
			}
		}
	case "hello":
		for i := 2; i+2 < len(args); i++ {
			if Equal(args[i], "auth") {
				return replaceArg(replaceArg(args, i+1), i+2)
			}
		}
	case "migrate":
		for i := 6; i+1 < len(args); i++ {
			if Equal(args[i], "auth") {
				return replaceArg(args, i+1)
			}
			if Equal(args[i], "auth2") && i+2 < len(args) {
				return replaceArg(replaceArg(args, i+1), i+2)
			}
		}
	}
	for ; from < len(args); from++ {
		args = replaceArg(args, from)
	}
	return args
}

func replaceArg(args [][]byte, i int) [][]byte {
	args = append([][]byte(nil), args...)
	args[i] = []byte("(redacted)")
	return args
}
