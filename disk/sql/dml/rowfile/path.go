package rowfile

import (
	"errors"
	"path/filepath"
	"strings"
)

// IsInsideDir reports whether a file is, or would be created, inside a directory after symbolic links are resolved.
func IsInsideDir(name, folder string) bool {
	at, err := filepath.EvalSymlinks(name)
	if err != nil { // the file does not exist yet
		at, err = filepath.EvalSymlinks(filepath.Dir(name))
	}
	folder, missing := filepath.EvalSymlinks(folder)
	inside, apart := filepath.Rel(folder, at)
	return errors.Join(err, missing, apart) == nil && inside != ".." && !strings.HasPrefix(inside, "../")
}
