package command

import (
	"bytes"
	"strings"
	"testing"
)

func TestHideSecrets(t *testing.T) {
	for _, text := range []string{ // the command's name, and its arguments; those that begin with ! are secret
		"auth: auth !u !p",
		"acl|setuser: acl setuser !u !>p",
		"config|set: config set hz 10 PrimaryAuth !p primaryuser !u requirepass !p",
		"config|set: config set tls-client-key-file-pass !p tls-key-file-pass !p masterauth !p masteruser !u",
		"hello: hello 3 setname auth auth !u !p",
		"hello: hello 3 auth !u !p auth !v !q setname n",
		"hello: hello 3 auth !p",
		"migrate: migrate h 1 k 0 1 auth !p auth2 !u !q copy",
		"migrate: migrate h 1 k 0 1 keys auth k",
	} {
		name, request, _ := strings.Cut(text, ": ")
		args, want := bytes.Fields([]byte(request)), strings.Fields(request)
		for i, word := range want {
			if word[0] == '!' {
				want[i] = "(redacted)"
			}
		}
		if got := bytes.Join((&Spec{Name: name}).HideSecrets(args), []byte(" ")); string(got) != strings.Join(want, " ") {
			t.Errorf("%s is shown as %s", request, got)
		}
		if got := bytes.Join(args, []byte(" ")); string(got) != request {
			t.Errorf("%s was changed to %s", request, got)
		}
	}
}
