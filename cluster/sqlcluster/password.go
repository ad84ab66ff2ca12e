package sqlcluster

import (
	"crypto/rand"
	"crypto/sha1"
	"fmt"
)

// resetRoot gives root all privileges and a new password, for connections from a node's own host. This grants the
// operator no new access, because the operator can already read the replicas' files. Only the password's hash is
// logged.
func (n *Node) resetRoot() (note string, err error) {
	t := n.membership.Load()
	if t == nil {
		return "", errOutside
	}
	directory, err := n.replicaOptions(t.view.Load().state.MySQL)
	if err != nil {
		return "", err
	}
	password := rand.Text()
	once := sha1.Sum([]byte(password))
	hash := fmt.Sprintf("'*%X'", sha1.Sum(once[:]))
	var statements []string
	for _, host := range []string{"localhost", "127.0.0.1", "::1"} {
		root := "root@'" + host + "'"
		if directory.Personality.GrantCreatesUsers() {
			statements = append(statements, "GRANT ALL ON *.* TO "+root+" IDENTIFIED BY PASSWORD "+hash+" WITH GRANT OPTION")
			continue
		}
		identified := root + " IDENTIFIED WITH mysql_native_password AS " + hash
		statements = append(statements, "CREATE USER IF NOT EXISTS "+identified, "ALTER USER "+identified+" ACCOUNT UNLOCK", "GRANT ALL ON *.* TO "+root+" WITH GRANT OPTION")
	}
	if err := t.front.WriteGrants(statements); err != nil {
		return "", err
	}
	return "On each node's own host, root's password is now " + password, nil
}
