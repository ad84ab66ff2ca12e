package dump

import "github.com/pandabeardb/panda/wire/redis/command"

// Specs lists the commands that write or read dumps.
var Specs = []command.Spec{
	{Name: "dump", Run: dump},
	{Name: "restore", Run: restore},
	{Name: "restore-asking", Run: restore},
	{Name: "save", Run: save},
	{Name: "bgsave", Run: saveInBackground},
	{Name: "lastsave", Run: lastSave},
	{Name: "replconf", Run: replConf},
	{Name: "sync", Run: sendDump},
	{Name: "psync", Run: sendDump},
}
