package config

import (
	"os"
	"strings"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// Users returns the name and the rules of each user in the Redis configuration and its ACL file.
func (r *Redis) Users() (users [][]string) {
	set := r.Settings
	if set == nil { // the node has not started yet; it will report the file's errors at startup
		set = conf.New()
		set.Beside = true
		data, _ := configfiles.Read(r.File, os.ReadFile)
		set.Read(r.File, data)
	}
	for _, d := range set.Directives {
		if d.Name == "user" && len(d.Args) > 0 {
			users = append(users, d.Args)
		}
	}
	text, _ := configfiles.ReadCurrent(set.Text("aclfile")) // startup reports a configured file that cannot be read
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "user" {
			users = append(users, words[1:])
		}
	}
	return users
}
