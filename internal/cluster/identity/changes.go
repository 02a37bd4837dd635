package identity

import (
	"maps"
	"reflect"
	"slices"
)

// InstalledSince returns the entries of Installed that differ from an earlier summary. isComplete is false if the
// peers would see any other difference, or if one of the summaries is nil.
func (s *AppSummary) InstalledSince(old *AppSummary) (changed map[string]Installed, isComplete bool) {
	if s == nil || old == nil || s.Cluster != old.Cluster ||
		!slices.Equal(s.Apps, old.Apps) || !slices.Equal(s.ForeignData, old.ForeignData) ||
		!reflect.DeepEqual(s.Move, old.Move) {
		return nil, false
	}
	for name := range old.Installed {
		if _, isInstalled := s.Installed[name]; !isInstalled {
			return nil, false
		}
	}
	changed = map[string]Installed{}
	for name, installed := range s.Installed {
		if before, isKnown := old.Installed[name]; !isKnown || before != installed {
			changed[name] = installed
		}
	}
	return changed, true
}

// WithInstalled returns a copy of the summary with the changes that InstalledSince has found.
func (s AppSummary) WithInstalled(changed map[string]Installed) *AppSummary {
	installed := make(map[string]Installed, len(s.Installed))
	maps.Copy(installed, s.Installed)
	maps.Copy(installed, changed)
	s.Installed = installed
	return &s
}
