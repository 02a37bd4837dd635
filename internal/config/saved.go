package config

import "github.com/supvisors/supvisors/internal/config/ini"

// Saved is a configuration as it was read, for another image of the daemon: the files may have changed since.
type Saved struct {
	Document *ini.Packed `json:"document"`
	Partly   bool        `json:"partly,omitempty"` // as by LoadPartly
}

// Save writes a configuration down that was read.
func (c *Config) Save() Saved {
	return Saved{Document: c.source.packed, Partly: c.source.loader.partly}
}

// Restore reads a saved configuration by the rules of this release. path and flags are those by which it was read.
func Restore(s Saved, path string, flags Flags) (*Config, error) {
	l, err := newLoader(path, flags)
	if err != nil {
		return nil, err
	}
	l.partly, l.doc = s.Partly, s.Document.Unpack()
	return l.load()
}
