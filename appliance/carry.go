package appliance

import (
	"encoding/json"
	"errors"
	"os"

	"github.com/pandabeardb/panda/appliance/config"
)

var errChangedMeanwhile = errors.New("a client changed a role, a user or a setting during the upgrade; try again")

// describeRuntimeChanges returns the value of config.CarriedVariable for the next process.
func (n *Node) describeRuntimeChanges() string {
	c := config.Carried{From: os.Getpid(), MySQL: n.mysql.RuntimeChanges()}
	if n.redis.server != nil {
		c.Redis, c.RedisUsers = n.config.Redis.Settings.RuntimeChanges(), n.redis.server.ChangedUsers(n.redis.configuredUsers)
	}
	text, _ := json.Marshal(c) // cannot fail
	return string(text)
}
