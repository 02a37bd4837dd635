package config

import "github.com/supvisors/supvisors/internal/config/ini"

// Saved is a serializable snapshot of the parsed configuration files. An in-place upgrade passes it to the new
// binary, because the files on disk may have changed.
type Saved struct {
	Document *ini.Packed `json:"document"`
	// Partly is true if the load tolerated broken groups, as LoadPartly does.
	Partly bool `json:"partly,omitempty"`
	// ReadAt is when the files were read, in microseconds since the Unix epoch.
	ReadAt int64 `json:"read_at,omitempty"`
	// Apps holds the files of the apps, and NodeNames the names that their nodes options were matched against.
	Apps      []SavedApp `json:"apps,omitempty"`
	NodeNames []string   `json:"node_names,omitempty"`
}

// Save returns a snapshot of the files from which c was loaded.
func (c *Config) Save() Saved {
	l := &c.source.loader
	return Saved{Document: c.source.packed, Partly: l.isPartial, ReadAt: l.readAt, Apps: l.apps, NodeNames: l.localNames}
}

// Restore builds a Config from a snapshot, which the previous release may have saved. path and flags must
// be those of the original load.
func Restore(s Saved, path string, flags Flags) (*Config, error) {
	l, err := newLoader(path, flags)
	if err != nil {
		return nil, err
	}
	l.isPartial = s.Partly
	l.readAt = s.ReadAt
	l.apps = s.Apps
	l.localNames = s.NodeNames
	l.doc = s.Document.Unpack()
	return l.load()
}
