package eval

import "github.com/pandabeardb/panda/disk/sql/errno"

// Reserve counts memory that the statement is about to keep. If the server has no room for it, the
// statement fails and Reserve returns false.
func (ctx *Context) Reserve(bytes int, forWhat string) bool {
	if ctx.Err == nil && !ctx.Session.Memory.Add(bytes) {
		ctx.Fail(errno.NoMemory(forWhat))
	}
	return ctx.Err == nil
}
