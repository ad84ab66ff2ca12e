package credentials

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

// ReadPassword returns the content of a file that holds one password, without the white space around it.
func ReadPassword(name string) (string, error) {
	text, err := configfiles.ReadCurrent(name)
	if err != nil {
		return "", err
	}
	if text, err = textfile.Decode(text); err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	password := strings.TrimSpace(string(text))
	if password == "" {
		err = fmt.Errorf("%s is empty", name)
	}
	return password, err
}
