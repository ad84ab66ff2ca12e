package personality

import "fmt"

// A Personality is the MySQL release that a server behaves like.
type Personality uint8

// The personalities. Tables of data may be indexed by them.
const (
	MySQL55 Personality = iota
	MySQL84
	Count = iota
)

var releases = [Count]struct {
	name, version string
	id            int
}{
	MySQL55: {"5.5", "5.5.9", 50509},
	MySQL84: {"8.4", "8.4.2", 80402},
}

// Parse is the reverse of String.
func Parse(name string) (Personality, error) {
	for p, release := range releases {
		if release.name == name {
			return Personality(p), nil
		}
	}
	return 0, fmt.Errorf("the MySQL version must be %s or %s, not %q", MySQL55, MySQL84, name)
}

// String returns the name that options use, such as 8.4.
func (p Personality) String() string { return releases[p].name }

// Version returns the full version number, such as 8.4.2.
func (p Personality) Version() string { return releases[p].version }

// VersionID returns the number that versioned comments are compared with, such as 80402.
func (p Personality) VersionID() int { return releases[p].id }
