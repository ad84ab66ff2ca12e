package config

import (
	"fmt"
	"strings"
)

// license is the output of -i.
const license = `Panda Bear Database, licensed under the Apache License, Version 2.0;
you may not use it except in compliance with the License. A copy is at
http://www.apache.org/licenses/LICENSE-2.0

memcached's own licence does not apply: no code of it is in this program.
`

// help returns the output of -h. It lists only options that work, because tests and start scripts read it to detect
// features.
func help(version string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "memcached %s\n", version)
	for _, table := range [][]option{flags, suboptions} {
		for _, o := range table {
			if o.help == "" {
				continue
			}
			b.WriteString(o.help + "\n")
		}
	}
	b.WriteString("Other memcached options are accepted if they make no difference to panda. Otherwise\n" +
		"they are refused with an error that names them.\n")
	return b.String()
}
