package dio

import (
	"errors"
	"time"
)

const (
	reserveName = "panda-reserve"
	// reserveRetry is how often a server that has used its reserve looks for room to renew it.
	reserveRetry = time.Minute
)

// WithReserve runs start, which must write a little to a folder. On a full disk a server could then not start, and its
// operator could not purge its logs. A file in the folder therefore holds that many bytes, and gives them up when needed.
func WithReserve(folder FS, bytes int64, start func() error) error {
	if free, _, err := folder.Space(); err == nil && free < bytes {
		folder.Remove(reserveName) // it may have been used already
	}
	err := start()
	if err == nil {
		renewReserve(folder, bytes)
	}
	return err
}

func renewReserve(folder FS, bytes int64) {
	if free, _, err := folder.Space(); err == nil && free < 4*bytes {
		time.AfterFunc(reserveRetry, func() { renewReserve(folder, bytes) })
	} else if f, err := folder.Open(reserveName, Create); err == nil && errors.Join(f.Allocate(0, bytes), f.Close()) != nil {
		folder.Remove(reserveName) // the server works without it
	}
}
