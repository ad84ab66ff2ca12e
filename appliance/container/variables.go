package container

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/internal/textfile"
)

// The official MySQL image's variables. With the suffix _FILE, each names a file that has the value.
const (
	rootPassword    = "MYSQL_ROOT_PASSWORD"
	rootHost        = "MYSQL_ROOT_HOST"
	emptyPassword   = "MYSQL_ALLOW_EMPTY_PASSWORD"
	randomPassword  = "MYSQL_RANDOM_ROOT_PASSWORD"
	onetimePassword = "MYSQL_ONETIME_PASSWORD"
	databaseName    = "MYSQL_DATABASE"
	userName        = "MYSQL_USER"
	userPassword    = "MYSQL_PASSWORD"

	// MYSQL_INITDB_SKIP_TZINFO needs no code: named time zones are built in, and mysql.time_zone is never filled.
)

var variables = []string{rootPassword, rootHost, emptyPassword, randomPassword, onetimePassword, databaseName, userName, userPassword}

// givenVariables returns the names of the variables that are set.
func givenVariables() (names []string) {
	for _, name := range variables {
		names = append(names, name, name+"_FILE")
	}
	return slices.DeleteFunc(names, func(name string) bool { return os.Getenv(name) == "" })
}

// givenInputs returns the names of everything that asks for an initialization.
func givenInputs(scriptFolder string) []string {
	if names, err := listFiles(scriptFolder); len(names) > 0 || err != nil {
		return append(givenVariables(), scriptFolder)
	}
	return givenVariables()
}

func readVariable(name string) (string, error) {
	value, file := os.Getenv(name), os.Getenv(name+"_FILE")
	if file == "" {
		return value, nil
	}
	if value != "" {
		return "", fmt.Errorf("%s and %[1]s_FILE are both set; remove one", name)
	}
	text, err := os.ReadFile(file)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if value = strings.TrimRight(string(text), "\r\n"); err == nil && value == "" {
		err = fmt.Errorf("%s is empty", file)
	}
	if err != nil {
		return "", fmt.Errorf("%s_FILE: %w", name, err)
	}
	return value, nil
}

// readSwitch reads a boolean variable. In the official image even "no" turns it on, which nobody intends.
func readSwitch(name string) (bool, error) {
	value, err := readVariable(name)
	return !slices.Contains([]string{"", "no", "false", "off", "0"}, strings.ToLower(value)), err
}

// A setup is what the variables ask for.
type setup struct {
	rootPassword, rootHost   string
	database, user, password string
	isRandom, isOnetime      bool
	personality              personality.Personality
}

// readSetup reads and checks the variables. passwordFile has root's password if no variable does, and may be "".
func readSetup(p personality.Personality, passwordFile string) (*setup, error) {
	var failures error
	text := func(name string) string {
		value, err := readVariable(name)
		failures = errors.Join(failures, err)
		return value
	}
	isOn := func(name string) bool {
		on, err := readSwitch(name)
		failures = errors.Join(failures, err)
		return on
	}
	s := &setup{
		rootPassword: text(rootPassword), rootHost: cmp.Or(text(rootHost), "%"), isRandom: isOn(randomPassword), isOnetime: isOn(onetimePassword),
		database: text(databaseName), user: text(userName), password: text(userPassword), personality: p,
	}
	mayBeEmpty := isOn(emptyPassword)
	switch {
	case failures != nil:
		return nil, failures
	case s.user == "root":
		return nil, fmt.Errorf("%s cannot be root; %s sets root's password", userName, rootPassword)
	case (s.user == "") != (s.password == ""):
		return nil, fmt.Errorf("%s and %s create an account together; set both or neither", userName, userPassword)
	case s.isOnetime && !p.HasRoles():
		return nil, fmt.Errorf("%s needs %s=8.4, because passwords do not expire in MySQL %s", onetimePassword, versionVariable, p)
	case s.isRandom && s.rootPassword != "":
		return nil, fmt.Errorf("%s and %s are both set; remove one", rootPassword, randomPassword)
	case s.isRandom:
		s.rootPassword = rand.Text()
	case s.rootPassword == "" && passwordFile != "":
		s.rootPassword, failures = credentials.ReadPassword(passwordFile)
	case s.rootPassword == "" && !mayBeEmpty:
		return nil, fmt.Errorf("a new data directory needs %s, %s or %s", rootPassword, randomPassword, emptyPassword)
	}
	return s, failures
}

// A step is SQL that carries out a variable.
type step struct{ variable, sql string }

// sessionSQL makes the steps independent of the server's options.
const sessionSQL = "SET sql_mode = '', autocommit = 1, sql_log_off = 1"

// steps returns the statements that run before the scripts. As in the official image, those for root are not replicated.
func (s *setup) steps(rootHosts []string) []step {
	list := []step{{rootPassword, "SET sql_log_bin = 0"}}
	for _, host := range rootHosts {
		list = append(list, step{rootPassword, s.setPassword(account("root", host), s.rootPassword)})
	}
	if root := account("root", s.rootHost); !slices.Contains(rootHosts, strings.ToLower(s.rootHost)) {
		list = append(list, step{rootHost, "CREATE USER " + root + s.identified(s.rootPassword)}, step{rootHost, "GRANT ALL ON *.* TO " + root + " WITH GRANT OPTION"})
	}
	list = append(list, step{rootPassword, "SET sql_log_bin = 1"})
	if s.database != "" {
		list = append(list, step{databaseName, "CREATE DATABASE IF NOT EXISTS " + quoteName(s.database)})
	}
	if s.user != "" {
		list = append(list, step{userName, "CREATE USER " + account(s.user, "%") + s.identified(s.password)})
	}
	if s.user != "" && s.database != "" {
		exact := strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`).Replace(s.database) // GRANT takes a pattern
		list = append(list, step{userName, "GRANT ALL ON " + quoteName(exact) + ".* TO " + account(s.user, "%")})
	}
	return list
}

func (s *setup) identified(password string) string {
	switch {
	case password == "":
		return ""
	case s.personality.DefaultsToSHA2():
		return " IDENTIFIED WITH " + accounts.SHA2Plugin + " AS " + quoteText(accounts.SHA2Hash([]byte(password)))
	}
	return " IDENTIFIED BY PASSWORD " + quoteText(accounts.Hash([]byte(password)))
}

func (s *setup) setPassword(account, password string) string {
	if s.personality.DefaultsToSHA2() {
		return "ALTER USER " + account + s.identified(password)
	}
	return "SET PASSWORD FOR " + account + " = " + quoteText(accounts.Hash([]byte(password)))
}

func account(user, host string) string { return quoteText(user) + "@" + quoteText(host) }
func quoteName(name string) string     { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func quoteText(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}
