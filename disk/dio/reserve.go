package dio

import (
	"errors"
	"sync"
	"time"
)

const (
	reserveName = "panda-reserve"
	// reserveRetry is how often a server that has used up its reserve file tries to recreate it.
	reserveRetry = time.Minute
)

// WithReserve runs the callback `start`, which needs to write a little data to the folder. On a full disk that write
// would fail, so the server could not start and its operator could not purge logs. WithReserve therefore keeps a
// reserve file of the given size in the folder, and deletes it when the space is needed. WithReserve recreates the file
// when space permits, unless the returned function `stop` has been called.
func WithReserve(folder FS, bytes int64, start func() error) (stop func(), err error) {
	if free, _, err := folder.Space(); err == nil && free < bytes {
		folder.Remove(reserveName) // it may have been used already
	}
	if err := start(); err != nil || renewReserve(folder, bytes) {
		return func() {}, err
	}
	stopped, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for renewed := false; !renewed; renewed = renewReserve(folder, bytes) {
			select {
			case <-stopped:
				return
			case <-time.After(reserveRetry):
			}
		}
	}()
	return sync.OnceFunc(func() { close(stopped); <-ended }), nil
}

// renewReserve creates the reserve file. It returns false if the disk has too little space.
func renewReserve(folder FS, bytes int64) bool {
	if free, _, err := folder.Space(); err == nil && free < 4*bytes {
		return false
	}
	if f, err := folder.Open(reserveName, Create); err == nil && errors.Join(f.Allocate(0, bytes), f.Close()) != nil {
		folder.Remove(reserveName) // the server works without it
	}
	return true
}
