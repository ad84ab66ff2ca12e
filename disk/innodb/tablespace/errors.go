package tablespace

import "errors"

var (
	// ErrCorruptBlob means that the pages of an off-page column are damaged.
	ErrCorruptBlob = errors.New("a long value is broken")
	// ErrUnclean means that MySQL did not shut down cleanly.
	ErrUnclean = errors.New("the server did not stop cleanly")
	// ErrPrepared means that an XA transaction is still prepared, which a restart does not change.
	ErrPrepared = errors.New("an XA transaction is prepared; start the server that prepared it, find it with XA RECOVER, and end it with XA COMMIT or XA ROLLBACK")
	// ErrOldLog means that the redo log is an older copy.
	ErrOldLog = errors.New("the redo log is older than ibdata1")
	// ErrOldSystemSpace means that the system tablespace is an older copy.
	ErrOldSystemSpace = errors.New("ibdata1 is older than the redo log")
	// ErrDuplicateSpaceID means that two files have the same tablespace ID, so recovery cannot decide which file the redo
	// records apply to.
	ErrDuplicateSpaceID = errors.New("one is a copy of the other, so recovery cannot tell to which file the redo log applies; move the copy out of the data directory, and start again")
)

// TrxSystemPage is the number of the transaction system page in the system tablespace.
const TrxSystemPage = 5
