package appliance

import (
	"net"
	"path/filepath"
	"strconv"

	"github.com/pandabeardb/panda/wire/redis"
)

// parameterInForce implements conf.Set.InForce under panda serve, where the node's settings determine persistence,
// memory and addresses. Monitoring tools and backup scripts read these parameters.
func (p *redisPart) parameterInForce(name, value string) string {
	c := p.config
	logs := c.Persist.Mode == "log"
	switch name {
	case "appendonly":
		if logs {
			return "yes"
		}
		return "no"
	case "appendfsync":
		if logs {
			return c.Persist.Fsync
		}
	case "dir":
		if folder, err := filepath.Abs(p.dumpFolder()); err == nil {
			return folder
		}
	case "save":
		if p.dumpFolder() == "" {
			return ""
		}
	case "maxmemory":
		if bytes, _ := strconv.ParseInt(value, 10, 64); bytes == 0 || bytes >= redis.SmallestLimit {
			_, limit := p.node.store.MemoryBytes()
			return strconv.FormatInt(limit, 10)
		}
	case "port":
		for _, address := range p.plainAddrs {
			if _, port, err := net.SplitHostPort(address.String()); err == nil {
				return port
			}
		}
		return "0"
	}
	return value
}

// warnOfForeignDump reports a dump in the data directory that this node did not write. panda serve never loads a dump.
func (p *redisPart) warnOfForeignDump() {
	folder := p.dumpFolder()
	if folder == "" {
		return
	}
	if dump := filepath.Join(folder, p.config.Redis.Settings.Text("dbfilename")); isThere(dump) && !isKnownDump(folder, dump) {
		p.log.Warn("[redis] the dump in the data directory is not loaded, and the next save replaces it; move it away and load it with panda import", "dump", dump)
	}
}
