package supervisor

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// IsInSet reports whether a set defines a group of this node. The loaded configuration decides. If it lacks the group,
// the active group does, because a roll-out removes old programs last.
func (s *Supervisor) IsInSet(group string) bool {
	if configured, isConfigured := s.loaded.Load().Group(group); isConfigured {
		return s.IsDefinedBySet(configured)
	}
	active := s.current.Load().named(group)
	return active != nil && s.IsDefinedBySet(active.config)
}

// IsDefinedBySet reports whether the section of a group stands in a file of a set. The group need not be loaded.
func (s *Supervisor) IsDefinedBySet(g config.Group) bool {
	return s.deps.SetsFolder != "" && strings.HasPrefix(g.Pos.File, s.deps.SetsFolder+"/")
}
