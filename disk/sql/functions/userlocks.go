package functions

import (
	"bytes"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// lockFunctions lists GET_LOCK and the related functions.
var lockFunctions = []builtin{
	{"get_lock", 2, 2, returnsNullableInt(1), cachedIfOnce(getLock), flagVolatile},
	{"release_lock", 1, 1, returnsNullableInt(1), cachedIfOnce(releaseLock), flagVolatile},
	{"release_all_locks", 0, 0, returnsNullableInt(21), releaseAllLocks, flagVolatile | flagLater},
	{"is_free_lock", 1, 1, returnsNullableInt(1), isFreeLock, flagVolatile},
	{"is_used_lock", 1, 1, returnsNullableInt(10), isUsedLock, flagVolatile},
}

// RunLockOnce makes a GET_LOCK or RELEASE_LOCK run once per statement, if its arguments are the same for all rows.
func (c *Call) RunLockOnce() {
	if c.name == "get_lock" || c.name == "release_lock" {
		c.runsOnce = !slices.ContainsFunc(c.Args, func(arg eval.Expression) bool { return !eval.IsInvariant(arg) })
	}
}

func cachedIfOnce(run func(*Call, *eval.Context) values.Value) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		if !c.runsOnce {
			return run(c, ctx)
		}
		v, ok := ctx.State(c).(values.Value)
		if !ok {
			v = run(c, ctx)
			ctx.SetState(c, v)
		}
		return v
	}
}

var standaloneLocks eval.UserLocks // the locks of sessions that belong to no server

func sessionLocks(ctx *eval.Context) eval.NamedLocks {
	if ctx.Session.UserLocks == nil {
		return &standaloneLocks
	}
	return ctx.Session.UserLocks
}

// evalLockName returns the session's locks and the first argument. ok is false if the result is NULL or an error.
func evalLockName(c *Call, ctx *eval.Context) (locks eval.NamedLocks, name []byte, ok bool) {
	const nameMax = 64
	locks = sessionLocks(ctx)
	if name, ok = c.evalString(ctx, 0); !ctx.Session.Personality.CountsNamedLocks() {
		return locks, name, ok && len(name) > 0
	}
	if from := c.Args[0].Type().Collation; ok && from != collation.Binary && from != 0 {
		name, _ = values.ConvertCharset(nil, name, from, collation.DefaultOf("utf8mb4"))
	}
	switch {
	case !ok:
		ctx.Fail(errno.New(errno.UserLockWrongName, "NULL"))
	case len(name) == 0 || !utf8.Valid(name):
		ctx.Fail(errno.New(errno.UserLockWrongName, bytes.ToValidUTF8(name, []byte("?"))))
	case utf8.RuneCount(name) > nameMax:
		ctx.Fail(errno.New(errno.UserLockOverlongName, name, nameMax))
	}
	return locks, name, ctx.Err == nil
}

// checkLocks fails the statement if the locks could not be reached.
func checkLocks(locks eval.NamedLocks, ctx *eval.Context) (ok bool) {
	err := locks.Failure()
	if err != nil {
		ctx.Fail(err)
	}
	return err == nil
}

func getLock(c *Call, ctx *eval.Context) values.Value {
	locks, name, ok := evalLockName(c, ctx)
	seconds, _ := ctx.EvalInt(c.Args[1])
	if !ok {
		return values.Value{}
	}
	me := ctx.Session.ConnectionID
	if !ctx.Session.Personality.CountsNamedLocks() {
		locks.Release(me)
	} else if !ctx.Reserve(len(name), "a named lock") {
		return values.Value{}
	}
	const longest = 365 * 24 * 3600
	if seconds < 0 {
		seconds = longest
	}
	var timer *time.Timer
	var check <-chan time.Time
	for deadline := time.Now().Add(time.Duration(min(seconds, longest)) * time.Second); ; {
		taken, wait := locks.TryAcquire(string(name), me, deadline)
		if !checkLocks(locks, ctx) {
			return values.Value{}
		}
		if taken {
			return values.OfInt(1)
		}
		if seconds == 0 {
			return values.OfInt(0)
		}
		if timer == nil {
			if locks.Await(string(name), me) {
				ctx.Fail(errno.New(errno.UserLockDeadlock))
				return values.Value{}
			}
			defer locks.Await("", me)
			timer = time.NewTimer(time.Until(deadline))
			defer timer.Stop()
			check = time.Tick(clientCheckInterval)
			defer beginWait(ctx, "User lock")()
		}
		select {
		case <-wait:
		case <-timer.C:
			return values.OfInt(0)
		case <-check:
			if clientHasLeft(ctx) { // an error, so that the following statements do not run without the lock
				ctx.Fail(errno.New(errno.QueryInterrupted))
				return values.Value{}
			}
		case <-ctx.Session.Killed:
			failKilledRow(ctx)
			return values.Value{}
		}
	}
}

func releaseLock(c *Call, ctx *eval.Context) values.Value {
	locks, name, ok := evalLockName(c, ctx)
	if !ok {
		return values.Value{}
	}
	holder, held := locks.Holder(string(name))
	if !checkLocks(locks, ctx) || !held {
		return values.Value{}
	}
	if holder != ctx.Session.ConnectionID {
		return values.OfInt(0)
	}
	if locks.ReleaseOnce(string(name), holder); !checkLocks(locks, ctx) {
		return values.Value{}
	}
	return values.OfInt(1)
}

func releaseAllLocks(_ *Call, ctx *eval.Context) values.Value {
	locks := sessionLocks(ctx)
	count := locks.Release(ctx.Session.ConnectionID)
	if !checkLocks(locks, ctx) {
		return values.Value{}
	}
	return values.OfInt(int64(count))
}

func isFreeLock(c *Call, ctx *eval.Context) values.Value {
	locks, name, ok := evalLockName(c, ctx)
	if !ok {
		return values.Value{}
	}
	_, held := locks.Holder(string(name))
	if !checkLocks(locks, ctx) {
		return values.Value{}
	}
	return values.OfBool(!held)
}

func isUsedLock(c *Call, ctx *eval.Context) values.Value {
	locks, name, ok := evalLockName(c, ctx)
	if !ok {
		return values.Value{}
	}
	holder, held := locks.Holder(string(name))
	if !checkLocks(locks, ctx) || !held {
		return values.Value{}
	}
	return values.OfInt(int64(holder))
}
