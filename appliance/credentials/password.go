package credentials

import (
	"fmt"
	"os"
	"strings"
)

// ReadPassword returns the content of a file that holds one password, without the white space around it.
func ReadPassword(name string) (string, error) {
	text, err := os.ReadFile(name)
	password := strings.TrimSpace(string(text))
	if err == nil && password == "" {
		err = fmt.Errorf("%s is empty", name)
	}
	return password, err
}
