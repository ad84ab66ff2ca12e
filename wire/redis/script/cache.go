package script

// Cache is one event loop's view of Scripts, so that running a script takes no shared lock.
type Cache struct {
	byText, bySHA map[string]*Script
	flushes       int64
}

// FindText returns the script with this text, or nil if it has not been compiled.
func (c *Cache) FindText(x *Scripts, text []byte) *Script {
	c.Tidy(x)
	if s := c.byText[string(text)]; s != nil && !s.evicted.Load() {
		s.noteUse()
		return s
	}
	return c.add(x.findText(text))
}

// Find is Scripts.Find.
func (c *Cache) Find(x *Scripts, sha []byte) *Script {
	c.Tidy(x)
	if s := c.bySHA[string(sha)]; s != nil && !s.evicted.Load() {
		s.noteUse()
		return s
	}
	return c.add(x.Find(sha))
}

// Tidy empties the cache if SCRIPT FLUSH has run.
func (c *Cache) Tidy(x *Scripts) {
	if n := x.flushes.Load(); n != c.flushes {
		*c = Cache{flushes: n}
	}
}

func (c *Cache) add(s *Script) *Script {
	if s == nil {
		return nil
	}
	if c.bySHA == nil || len(c.bySHA) >= maxLoadedScripts {
		c.byText, c.bySHA = map[string]*Script{}, map[string]*Script{}
	}
	s.noteUse()
	c.byText[s.Text], c.bySHA[s.SHA] = s, s
	return s
}
