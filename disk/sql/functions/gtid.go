package functions

import (
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var gtidFunctions = []builtin{
	{"gtid_subset", 2, 2, returnsBoolean, gtidSubset, flagLater},
	{"gtid_subtract", 2, 2, prepareGTIDSubtract, gtidSubtract, flagLater},
	{"wait_for_executed_gtid_set", 1, 2, returnsNullableInt(21), waitForGTIDs, flagVolatile | flagLater},
}

// GTIDError translates an error of parsing a text. `malformed` is the code for a syntax error.
func GTIDError(err error, malformed errno.Code, text string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, gtid.ErrTagged):
		return errno.New(errno.NotSupportedYet, "tagged GTIDs")
	}
	return errno.New(malformed, text)
}

func (c *Call) evalGTIDs(ctx *eval.Context, arg int) (s gtid.Set, ok bool) {
	text, ok := c.evalString(ctx, arg)
	if !ok {
		return s, false
	}
	s, err := gtid.Parse(string(text))
	if err != nil {
		ctx.Fail(GTIDError(err, errno.MalformedGtidSet, string(text)))
	}
	return s, err == nil
}

func gtidSubset(c *Call, ctx *eval.Context) values.Value {
	if part, ok := c.evalGTIDs(ctx, 0); ok {
		if whole, ok := c.evalGTIDs(ctx, 1); ok {
			return values.OfBool(whole.Contains(part))
		}
	}
	return values.Value{}
}

// prepareGTIDSubtract allows for each subtracted number to split a range in two.
func prepareGTIDSubtract(c *Call, _ *eval.Session) error {
	derivation := systemDerivation()
	derivation.Coercibility = values.CoercibilityCoercible
	c.setStringType(2*int(c.argType(0).Length)+3*int(c.argType(1).Length), derivation)
	c.typ.Nullable = true
	return nil
}

func gtidSubtract(c *Call, ctx *eval.Context) values.Value {
	if whole, ok := c.evalGTIDs(ctx, 0); ok {
		if part, ok := c.evalGTIDs(ctx, 1); ok {
			return c.asciiResult(ctx, whole.Subtract(part).String())
		}
	}
	return values.Value{}
}

// waitForGTIDs implements WAIT_FOR_EXECUTED_GTID_SET. It yields 1 after a timeout.
func waitForGTIDs(c *Call, ctx *eval.Context) values.Value {
	text, ok := c.evalString(ctx, 0)
	wanted, seconds := string(text), 0.0
	if len(c.Args) > 1 {
		seconds, _ = ctx.EvalDouble(c.Args[1])
	}
	switch {
	case !ok:
		ctx.Fail(errno.New(errno.MalformedGtidSet, "NULL"))
	case seconds < 0:
		ctx.Fail(errno.New(errno.WrongArguments, "WAIT_FOR_EXECUTED_GTID_SET."))
	case ctx.Session.GTIDWait != nil:
		defer beginWait(ctx, "Waiting for GTID to be committed")()
		timedOut, err := ctx.Session.GTIDWait(wanted, time.Duration(min(seconds, 1e9)*float64(time.Second)))
		if err == nil {
			return values.OfBool(timedOut)
		}
		ctx.Fail(err)
	}
	return values.Value{}
}
