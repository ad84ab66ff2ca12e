package functions

import (
	"time"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// lockFunctions lists GET_LOCK and the related functions.
var lockFunctions = []builtin{
	{"get_lock", 2, 2, returnsNullableInt(1), getLock, flagVolatile},
	{"release_lock", 1, 1, returnsNullableInt(1), releaseLock, flagVolatile},
	{"is_free_lock", 1, 1, returnsNullableInt(1), isFreeLock, flagVolatile},
	{"is_used_lock", 1, 1, returnsNullableInt(10), isUsedLock, flagVolatile},
}

var standaloneLocks eval.UserLocks // the locks of sessions that belong to no server

// evalLockName returns the session's locks and the first argument. ok is false if the result is NULL or an error.
func evalLockName(c *Call, ctx *eval.Context) (locks eval.NamedLocks, name []byte, ok bool) {
	if locks = ctx.Session.UserLocks; locks == nil {
		locks = &standaloneLocks
	}
	name, ok = c.evalString(ctx, 0)
	return locks, name, ok && len(name) > 0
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
	locks.Release(me)
	const longest = 365 * 24 * 3600
	if seconds < 0 {
		seconds = longest
	}
	var timer *time.Timer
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
			timer = time.NewTimer(time.Until(deadline))
			defer timer.Stop()
			defer beginWait(ctx, "User lock")()
		}
		select {
		case <-wait:
		case <-timer.C:
			return values.OfInt(0)
		case <-ctx.Session.Killed:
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
	if locks.Release(holder); !checkLocks(locks, ctx) {
		return values.Value{}
	}
	return values.OfInt(1)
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
