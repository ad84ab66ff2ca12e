package geo

import "github.com/pandabeardb/panda/wire/redis/command"

// Specs lists the geospatial commands.
var Specs = []command.Spec{
	{Name: "geoadd", Run: add},
	{Name: "geopos", Run: positions},
	{Name: "geodist", Run: distance},
	{Name: "geohash", Run: names},
	{Name: "geosearch", Run: func(c *command.Call) { searchShape(c, 2) }},
	{Name: "geosearchstore", Run: func(c *command.Call) { searchShape(c, 3) }},
	{Name: "georadius", Run: func(c *command.Call) { searchAround(c, true) }},
	{Name: "georadius_ro", Run: func(c *command.Call) { searchAround(c, false) }},
	{Name: "georadiusbymember", Run: func(c *command.Call) { searchMember(c, true) }},
	{Name: "georadiusbymember_ro", Run: func(c *command.Call) { searchMember(c, false) }},
}
