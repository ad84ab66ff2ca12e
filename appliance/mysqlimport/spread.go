package mysqlimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// A slave of a panda cluster gets the binary log of the home shard, which lacks the changes of spread databases.

// firstSpread returns the first spread database that `includes` accepts, or "". Another connection must hold the named
// lock. Each shard has its own named locks, so that lock is not visible from such a database.
func (s *server) firstSpread(c *conn, lock string, includes func(database string) bool) (string, error) {
	names, err := c.column("SHOW DATABASES")
	if err != nil {
		return "", err
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return s.isSystemDatabase(name) || !includes(name) }) {
		if err := c.exec("USE " + quoteName(name)); hasCode(err, codeUnknownDatabase) {
			continue
		} else if err != nil {
			return "", err
		}
		if free, err := c.value("IS_FREE_LOCK(" + lock + ")"); err != nil || free == "1" {
			return name, err
		}
	}
	return "", nil
}

// checkOneLog fails if a database of the target is spread.
func (im *importer) checkOneLog() error {
	name, err := im.target.firstSpread(im.target.conn, lockName, func(string) bool { return true })
	if name == "" {
		return err
	}
	return cmp.Or(err, fmt.Errorf("%s is a spread database, and a slave gets the changes of one shard only", name))
}

// checkSourceLog fails if the target is to follow a spread database of the source. It opens its own connections, because
// the control connection must stay in the home shard.
func (im *importer) checkSourceLog(ctx context.Context) (err error) {
	if !im.source.isPanda || im.config.Once {
		return nil
	}
	conns := make([]*conn, 2)
	defer closeAll(conns)
	for i := range conns {
		if conns[i], err = dial(ctx, "source", &im.config.Source); err != nil {
			return err
		}
	}
	lock := quoteString("panda import " + im.run)
	if err := conns[0].exec("DO GET_LOCK(" + lock + ", 0)"); err != nil {
		return err
	}
	name, err := im.source.firstSpread(conns[1], lock, im.selected.includes)
	if name == "" {
		return err
	}
	return cmp.Or(err, fmt.Errorf("%s is a spread database on the source, so the target cannot follow its changes; leave it out with --skip, or stop its writers and use --once", name))
}
