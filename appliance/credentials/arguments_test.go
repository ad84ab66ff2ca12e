package credentials

import (
	"strings"
	"testing"
)

func TestSecretsOfCommandLines(t *testing.T) {
	const token = "0123456789abcdefghijklmnopqrstuvwxyz_-ABCDE"
	for line, want := range map[string]string{
		"redis-server|--port|1|--RequirePass|a b|--save|":              "a b",
		"redis-server|--requirepass --x|--masterauth|--y":              "--x|--y",
		"redis-server|--user|app|on|>one|~*|#two|--bind|#no":           ">one|#two",
		"redis-server|--user app on >one ~*":                           ">one ~*",
		"mysqld|--master-password=one|--report_password|two|--user=me": "one|two",
		"mysqld|--old-passwords=1|--datadir=/a b":                      "",
		"import|--from=redis://one@h|--to|rediss://me:t@wo@h:1":        "one|t@wo",
		"import|mysql://me:one@h|mysql://me@h":                         "one",
		"sql|-e|CREATE USER u IDENTIFIED  by 'one'":                    "CREATE USER u IDENTIFIED  by 'one'",
		"sql|--execute=CHANGE MASTER TO MASTER_PASSWORD='one'":         "CHANGE MASTER TO MASTER_PASSWORD='one'",
		"sql|-e|SELECT password FROM t":                                "",
		"cluster|join|10.0.0.1:7000|" + token + "|--at|localhost:1":    token,
		"serve|--set|admin.password_file=/etc/password":                "",
	} {
		shown := line
		for secret := range strings.SplitSeq(want, "|") {
			shown = strings.Replace(shown, secret, strings.Repeat("x", len(secret)), 1)
		}
		if got := strings.Join(masked(strings.Split("panda|"+line, "|"))[1:], "|"); got != shown {
			t.Errorf("%s is shown as %s, want %s", line, got, shown)
		}
	}
}
