package geo

import (
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func open(c *command.Call, key []byte) (z *object.SortedSet, ok bool) {
	z, err := c.Space.ReadSortedSet(key)
	if err != nil {
		c.Fail(err)
	}
	return z, err == nil
}

// pointArg parses a longitude and a latitude. It returns false after writing an error.
func pointArg(c *command.Call, arg int) (p point, ok bool) {
	if p.lon, ok = c.FloatArg(arg); !ok {
		return p, false
	}
	if p.lat, ok = c.FloatArg(arg + 1); !ok {
		return p, false
	}
	if !p.valid() {
		c.Error("ERR invalid longitude,latitude pair " + sixDigits(p.lon) + "," + sixDigits(p.lat))
		return p, false
	}
	return p, true
}

// sixDigits formats a number as C's %f does.
func sixDigits(v float64) string {
	return strings.TrimPrefix(strings.ToLower(strconv.FormatFloat(v, 'f', 6, 64)), "+")
}

func add(c *command.Call) {
	onlyNew, onlyOld, changed, at := false, false, false, 2
words:
	for ; at < len(c.Args); at++ {
		switch {
		case c.Is(at, "nx"):
			onlyNew = true
		case c.Is(at, "xx"):
			onlyOld = true
		case c.Is(at, "ch"):
			changed = true
		default:
			break words
		}
	}
	if n := len(c.Args) - at; n == 0 || n%3 != 0 || onlyNew && onlyOld {
		c.Syntax()
		return
	}
	for i := at; i < len(c.Args); i += 3 { // validate all points before changing anything
		if _, ok := pointArg(c, i); !ok {
			return
		}
	}
	z, err := c.Space.EditSortedSet(c.Args[1])
	if err != nil {
		c.Fail(err)
		return
	}
	added, moved := int64(0), int64(0)
	for i := at; i < len(c.Args); i += 3 {
		p, _ := pointArg(c, i)
		member, score := c.Args[i+2], float64(cellOf(p, steps, maxLat).bits)
		old, there := z.Score(member)
		if there && (onlyNew || old == score) || !there && onlyOld {
			continue
		}
		if _, err := z.Put(member, score); err != nil {
			c.Fail(err)
			return
		}
		if there {
			moved++
		} else {
			added++
		}
	}
	if added+moved > 0 {
		c.Notify(command.ClassSortedSet, "zadd", c.Args[1])
	}
	if changed {
		added += moved
	}
	c.Int(added)
}

// writeDegrees writes a coordinate with all its digits.
func writeDegrees(c *command.Call, v float64) {
	b := strconv.AppendFloat(nil, v, 'f', 17, 64)
	for b[len(b)-1] == '0' {
		b = b[:len(b)-1]
	}
	if b[len(b)-1] == '.' {
		b = b[:len(b)-1]
	}
	if c.RESP3 {
		c.Buf = append(append(append(c.Buf, ','), b...), '\r', '\n')
		return
	}
	c.Bulk(b)
}

func writePoint(c *command.Call, p point) {
	c.Array(2)
	writeDegrees(c, p.lon)
	writeDegrees(c, p.lat)
}

func positions(c *command.Call) {
	z, ok := open(c, c.Args[1])
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if score, ok := scoreOf(z, member); ok {
			writePoint(c, pointOf(score))
		} else {
			c.NullArray()
		}
	}
}

func scoreOf(z *object.SortedSet, member []byte) (score float64, ok bool) {
	if z == nil {
		return 0, false
	}
	return z.Score(member)
}

// The function `names` implements GEOHASH. It replies with the standard geohash strings that geohash.org uses.
func names(c *command.Call) {
	z, ok := open(c, c.Args[1])
	if !ok {
		return
	}
	const (
		letters = "0123456789bcdefghjkmnpqrstuvwxyz"
		size    = 11
		wholeN  = 90 // degrees; the standard map includes the poles
	)
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		score, ok := scoreOf(z, member)
		if !ok {
			c.Null()
			continue
		}
		bits := cellOf(pointOf(score), steps, wholeN).bits
		var b [size]byte
		for i := range b {
			b[i] = letters[0]
			if i < size-1 { // 52 bits fill only 10 letters
				b[i] = letters[bits>>(2*steps-5*(i+1))&31]
			}
		}
		c.Bulk(b[:])
	}
}

func distance(c *command.Call) {
	unit := 1.0
	switch len(c.Args) {
	case 4:
	case 5:
		ok := false
		if unit, ok = unitArg(c, 4); !ok {
			return
		}
	default:
		c.Syntax()
		return
	}
	z, ok := open(c, c.Args[1])
	if !ok {
		return
	}
	from, ok := scoreOf(z, c.Args[2])
	to, ok2 := scoreOf(z, c.Args[3])
	if !ok || !ok2 {
		c.Null()
		return
	}
	writeDistance(c, metersBetween(pointOf(from), pointOf(to))/unit)
}

func writeDistance(c *command.Call, v float64) {
	c.Bulk(strconv.AppendFloat(nil, v, 'f', 4, 64))
}

// unitArg parses a unit and returns its length in meters. It returns false after writing an error.
func unitArg(c *command.Call, arg int) (meters float64, ok bool) {
	for _, u := range []struct {
		name   string
		meters float64
	}{{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}} {
		if c.Is(arg, u.name) {
			return u.meters, true
		}
	}
	c.Error("ERR unsupported unit provided. please use M, KM, FT, MI")
	return 0, false
}
