package config

import "fmt"

// AppVersion returns the version of the app that the group belongs to, or 0 outside an app.
func (g Group) AppVersion() (version int) {
	for _, t := range g.Replicated {
		version = max(version, t.Version)
	}
	if g.Kind == EventListener && len(g.Specs) > 0 {
		return g.Specs[0].App.Version
	}
	return version
}

// ReduceToVersion prepares a group for a hash that identifies its release. Of an app's group it keeps only the name and
// the version, because paths, user IDs and assigned replicas differ between nodes. It returns other groups unchanged.
func ReduceToVersion(g Group) Group {
	if g.App == "" {
		return g
	}
	return Group{Name: fmt.Sprintf("%s:%d", g.Name, g.AppVersion())} // No real group has a colon in its name.
}
