package boot

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/pandabeardb/panda/firmware/tune"
)

const (
	itemsFolder = dataFolder + "/items"
	mysqlFolder = dataFolder + "/mysql"

	clusterFolder = dataFolder + "/cluster" // the node's cluster state

	// Files of the boot partition.
	machineFile = "machine.conf"
	serveFile   = "panda.toml"
	redisFile   = "redis.conf"
	mysqlFile   = "my.cnf"
	sqlFile     = "init.sql" // my.cnf may refer to it
)

// arguments returns the arguments of `panda serve`. The values chosen here are only defaults, which the configuration
// files and the kernel's command line override.
func (s *system) arguments() (list []string) {
	file := filepath.Join(bootFolder, serveFile)
	if _, err := os.Stat(file); err != nil {
		file = "/run/" + serveFile
		s.journal.must(file, os.WriteFile(file, []byte(s.settings.Config), 0o644))
	}
	list = []string{"serve", "--config", file, "--log-format", "text"}
	byDefault := func(name, value string) { list = append(list, "--default", name+"="+value) }
	byDefault("memcache.listen", "*")
	byDefault("redis.listen", "*")
	byDefault("memcache.backlog", "65535") // matches the kernel tuning, so that a burst of reconnecting clients is not refused
	byDefault("memory.limit", strconv.Itoa(tune.Read("/").StoreMB())+"MB")
	for _, d := range s.dataDefaults() {
		byDefault(d[0], d[1])
	}
	for name, file := range map[string]string{"redis.config": redisFile, "mysql.config": mysqlFile} {
		if file = filepath.Join(bootFolder, file); readFile(file) != "" {
			byDefault(name, file)
		}
	}
	for _, set := range s.settings.Set {
		list = append(list, "--set", set)
	}
	return list
}

// dataDefaults returns the data settings as name-value pairs. If the data partition should exist but is missing, the
// folders are unreachable and the node does not start. That is intended: a node that started empty would lose the
// clients' writes, and would mark a new version as good.
func (s *system) dataDefaults() [][2]string {
	if errors.Is(s.data, errInMemory) {
		return nil
	}
	return [][2]string{{"persist.mode", "log"}, {"persist.folder", itemsFolder}, {"mysql.datadir", mysqlFolder}, {"mysql.listen", "*"}, {"cluster.dir", clusterFolder}}
}
