package dashboard_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// awkward would end a string or a name in SQL if it were not quoted.
const awkward = "a'\"`\\ ü"

func testAccounts(t *testing.T, d *demotest.Demo) {
	const password = awkward + "\x00'; -- \\"
	root := login(t, d, "mysql", "root", "")
	request := func(action string, more object) object {
		r := object{"action": action, "user": awkward, "host": "localhost"}
		maps.Copy(r, more)
		return r
	}
	wantGrants := func(want ...string) {
		t.Helper()
		var reply struct{ Grants []struct{ Text string } }
		var got []string
		root.decode("accounts", request("grants", nil), &reply)
		for _, g := range reply.Grants {
			got = append(got, g.Text)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("got the grants %q, want %q", got, want)
		}
	}
	root.want(`"results"`, "sql", object{"box": true, "statement": "CREATE DATABASE my_db; CREATE DATABASE myxdb; CREATE TABLE my_db.`t`` TO u` (n INT)"})
	root.want("must not be empty", "accounts", request("create", nil))
	root.want("{}", "accounts", request("create", object{"password": password}))
	root.want("ERROR 1396", "accounts", request("create", object{"password": "other"}))
	var list struct {
		Accounts []struct {
			User, Host string
			Open       bool
		}
	}
	root.decode("accounts", object{}, &list)
	if got := fmt.Sprint(list); !strings.Contains(got, "{"+awkward+" localhost false}") || !strings.Contains(got, "{root localhost true}") {
		t.Errorf("the accounts are %s", got)
	}

	root.want("{}", "accounts", request("grant", object{"privileges": []string{"SELECT", "INSERT"}, "database": "my_db"}))
	root.want("{}", "accounts", request("grant", object{"privileges": []string{"UPDATE"}, "database": "my_db", "table": "t` TO u", "grantable": true}))
	root.want("listed privileges", "accounts", request("grant", object{"privileges": []string{"ALL ON *.* TO x -- "}}))
	onDatabase, onTable := "SELECT, INSERT ON `my\\_db`.*", "UPDATE ON `my_db`.`t`` TO u` WITH GRANT OPTION"
	wantGrants(onDatabase, onTable, "USAGE ON *.*")

	user := login(t, d, "mysql", awkward, password)
	user.want(`"results"`, "sql", object{"statement": "SHOW TABLES FROM my_db"})
	user.want("ERROR 1044", "sql", object{"statement": "SHOW TABLES FROM myxdb"})
	user.want(`"only_own":true`, "accounts", object{})
	for _, action := range []string{"grants", "create", "password", "grant", "revoke", "drop"} {
		user.want("denied", "accounts", request(action, object{"user": "root", "password": "x", "privileges": []string{"SUPER"}}))
	}
	user.want("{}", "accounts", request("password", object{"password": "own"}))
	login(t, d, "mysql", awkward, "own")
	root.want("{}", "accounts", request("password", object{"password": password + password}))
	login(t, d, "mysql", awkward, password+password)

	root.want("{}", "accounts", request("revoke", object{"grant": onTable}))
	root.want("have changed", "accounts", request("revoke", object{"grant": onTable}))
	root.want("{}", "accounts", request("revoke", object{"grant": onDatabase}))
	wantGrants("USAGE ON *.*")
	root.want("{}", "accounts", request("drop", nil))
	root.want("ERROR", "accounts", request("grant", object{"privileges": []string{"SELECT"}}))
	root.want("ERROR 1141", "accounts", request("grants", nil))
}

func testUsers(t *testing.T, d *demotest.Demo) {
	const password = "two words >x"
	admin := login(t, d, "redis", "", "")
	request := func(action string, more object) object {
		r := object{"action": action, "name": []byte("app")}
		maps.Copy(r, more)
		return r
	}
	admin.want("must not be empty", "users", request("create", nil))
	admin.want(`"unsaved":"`, "users", request("create", object{"password": password, "rules": "on\n~user:* +hlen (~config:* +strlen)"}))
	admin.want("already exists", "users", request("create", object{"password": "other"}))
	var list struct {
		Users []struct {
			Name, Rules string
			Open        bool
		}
	}
	admin.decode("users", object{}, &list)
	if got := fmt.Sprint(list.Users); strings.Contains(got, "#") || list.Users[0].Name != "YXBw" || list.Users[0].Open || !strings.Contains(got, "+@all true}") {
		t.Fatalf("the users are %s", got)
	}
	rules := list.Users[0].Rules
	admin.want(`"unsaved":"`, "users", request("rules", object{"old_rules": rules, "rules": rules}))
	app := login(t, d, "redis", "app", password)
	app.want(`"integer"`, "redis", command("STRLEN", "config:shop"))
	for _, action := range []string{"", "password", "rules", "drop"} {
		app.want("NOPERM", "users", request(action, object{"password": "x", "old_rules": rules, "rules": "+@all"}))
	}

	admin.want("ERR Error in ACL SETUSER", "users", request("rules", object{"old_rules": rules, "rules": "nonsense"}))
	admin.want(`"unsaved":"`, "users", request("rules", object{"old_rules": rules, "rules": "on ~user:* +hlen"}))
	admin.want("has changed", "users", request("rules", object{"old_rules": rules, "rules": "off"}))
	app.want("NOPERM", "redis", command("STRLEN", "config:shop"))
	app.want(`"integer"`, "redis", command("HLEN", "user:1"))
	admin.want(`"unsaved":"`, "users", request("password", object{"password": "new"}))
	admin.want("WRONGPASS", "login", object{"protocol": "redis", "user": "app", "password": password})
	login(t, d, "redis", "app", "new")
	admin.want(`"unsaved":"`, "users", request("drop", nil))
	admin.want("no longer exists", "users", request("password", object{"password": "new"}))
}

// TestAccountsOfMySQL84 also checks that Redis's users are written to the ACL file.
func TestAccountsOfMySQL84(t *testing.T) {
	dir, d := t.TempDir(), &demotest.Demo{Admin: ports.Address(t)}
	users, conf := filepath.Join(dir, "users.acl"), filepath.Join(dir, "redis.conf")
	for name, text := range map[string]string{users: "", conf: "aclfile " + users + "\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	node := exec.CommandContext(t.Context(), testenv.Binary(t), "serve", "--config", os.DevNull, "--data", filepath.Join(dir, "data"), "--admin", d.Admin,
		"--listen", ports.Address(t), "--redis-listen", ports.Address(t), "--set", "redis.config="+conf,
		"--mysql", "--mysql-listen", ports.Address(t), "--set", "mysql.version=8.4")
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.Wait() })
	testenv.Await(t, "the node", func() bool { _, err := demotest.Fetch("http://" + d.Admin + "/healthz"); return err == nil })
	login(t, d, "mysql", "root", "").want(`[["8.4.`, "sql", object{"statement": "SELECT VERSION()"})
	testAccounts(t, d)

	login(t, d, "redis", "", "").want(`"unsaved":""`, "users", object{"action": "create", "name": []byte("app"), "password": "secret", "rules": "on +@all"})
	if text, _ := os.ReadFile(users); !strings.Contains(string(text), "user app on") {
		t.Errorf("the ACL file has %q", text)
	}
	drop := object{"action": "drop", "name": []byte("app")}
	login(t, d, "redis", "app", "secret").want("as another user", "users", drop)
	login(t, d, "redis", "", "").want(`"unsaved":""`, "users", drop)
	if text, _ := os.ReadFile(users); strings.Contains(string(text), "user app") {
		t.Errorf("after the deletion, the ACL file has %q", text)
	}
}
