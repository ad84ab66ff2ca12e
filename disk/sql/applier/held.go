package applier

import (
	"bufio"
	"bytes"
	"io"
	"os"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// heldBytesMax is the size beyond which held events move to a file.
const heldBytesMax = 1 << 20

// heldEvents are the events of a group that can be applied only when its end is known: an XA transaction, or the rows of
// CREATE TABLE … START TRANSACTION.
type heldEvents struct {
	xid    string
	create *Statement

	file *os.File // has no name, so that a crash leaves nothing behind
	size int64    // of the file
	tail []byte
}

func (h *heldEvents) isActive() bool { return h.xid != "" || h.create != nil }

func (h *heldEvents) add(events []byte, dir string) (err error) {
	if h.tail = append(h.tail, events...); len(h.tail) < heldBytesMax {
		return nil
	}
	if h.file == nil {
		if h.file, err = os.CreateTemp(dir, "SQL_LOAD-"); err != nil {
			return errno.WriteFailed(dir, err)
		}
		os.Remove(h.file.Name())
	}
	if _, err := h.file.Write(h.tail); err != nil {
		return errno.WriteFailed(dir, err)
	}
	h.size, h.tail = h.size+int64(len(h.tail)), h.tail[:0]
	return nil
}

func (h *heldEvents) reader() io.Reader {
	return io.MultiReader(bufio.NewReader(io.NewSectionReader(h.file, 0, h.size)), bytes.NewReader(h.tail))
}

func (h *heldEvents) close() {
	if h.file != nil {
		h.file.Close()
	}
	*h = heldEvents{}
}

// hold keeps an event, or applies the held ones if it ends their group.
func (a *Applier) hold(h binlog.Header, event []byte) error {
	switch {
	case h.Type == binlog.XAPrepareEvent && a.held.xid != "":
		return a.prepareXA(h, event)
	case a.held.xid != "" || h.Type == binlog.TableMapEvent || h.Type.IsRows():
		return a.held.add(event, a.options.LoadDir)
	case h.Type == binlog.XIDEvent || h.Type == binlog.QueryEvent && a.query.Parse(event) == nil && a.query.IsCommit():
		return a.createWithRows()
	}
	return errno.New(errno.NotSupportedYet, h.Type.String()+" events after CREATE TABLE ... START TRANSACTION")
}

// applyHeld applies the held events within the current group.
func (a *Applier) applyHeld() error {
	held := a.held
	defer held.close()
	a.held, a.inTransaction = heldEvents{}, true
	err := binlog.ReadEvents(held.reader(), func(event []byte) error {
		h, _ := binlog.ParseHeader(event) // ReadEvents has checked it
		return a.applyChange(h, event, false)
	})
	a.inTransaction, a.inStatement = false, false
	return err
}

// createWithRows runs CREATE TABLE … START TRANSACTION and its rows as one statement, so that they stay one group in our
// own log. The rows are committed with the position, so a table that a crash has left behind is empty.
func (a *Applier) createWithRows() error {
	a.query, a.inTransaction, a.inStatement = *a.held.create, false, false
	a.query.LoadFile = a.held.reader()
	if err := a.runQuery(false); err != nil || a.outcome.code != errno.TableExistsError {
		return err
	}
	a.query.clearContext()
	return a.applyHeld()
}
