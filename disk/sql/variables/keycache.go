package variables

import (
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// keyCachesMax limits the number of named key caches. Real servers have two or three.
const keyCachesMax = 1024

// keyCaches holds the variables of the named key caches, such as hot.key_buffer_size. Like those of the default key
// cache, they have no effect.
type keyCaches struct {
	mu     sync.Mutex
	byName map[string]map[index]setting
}

// resolveKeyCache checks the cache name in cache.variable. It returns "" for the default key cache.
func (r *sysVar) resolveKeyCache(name string) (string, error) {
	switch {
	case name != "" && r.name != "key_buffer_size" && !strings.HasPrefix(r.name, "key_cache_"):
		return "", errno.New(errno.VariableIsNotStruct, r.name)
	case name == "default":
		return "", nil
	}
	return name, nil
}

func (c *Change) dropsKeyCache() bool { return c.value.number == 0 && c.Name() == "key_buffer_size" }

// checkRoom refuses a change that would create one key cache too many.
func (k *keyCaches) checkRoom(c *Change) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.byName) >= keyCachesMax && k.byName[c.keyCache] == nil && !c.dropsKeyCache() {
		return errno.New(errno.OutOfResources)
	}
	return nil
}

func (k *keyCaches) set(c *Change) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if c.dropsKeyCache() {
		delete(k.byName, c.keyCache)
		return
	}
	if k.byName[c.keyCache] == nil {
		k.byName[c.keyCache] = map[index]setting{indexes["key_buffer_size"]: {}}
	}
	k.byName[c.keyCache][c.index] = c.value
}

// get returns a variable of a key cache, or 0 if there is no such cache.
func (k *keyCaches) get(name string, i index) setting {
	k.mu.Lock()
	defer k.mu.Unlock()
	cache, exists := k.byName[name]
	if value, isSet := cache[i]; isSet || !exists {
		return value
	}
	return defaultSettings[i]
}

// GetOfKeyCache returns @@keyCache.name. With an empty keyCache it is Get.
func (s *Session) GetOfKeyCache(keyCache, name string, scope ast.Scope) (values.Value, error) {
	v, err := s.Get(name, scope)
	if err != nil || keyCache == "" {
		return v, err
	}
	i, _ := lookupIndex(name)
	if keyCache, err = sysVars[i].resolveKeyCache(keyCache); err != nil || keyCache == "" {
		return v, err
	}
	return sysVars[i].kind.value(s.global.keyCaches.get(keyCache, i)), nil
}
