package config

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// readOptOuts returns the defaults that the section of a process turns off.
func (s *section) readOptOuts(spec *process.Spec) process.OptOuts {
	isWritten := func(option string) bool {
		v, _ := s.lookup(option)
		return v.Text != "" // An empty value only clears an inherited one.
	}
	return process.OptOuts{
		KeepsTree:  isWritten("kill_tree") && !spec.KillTree,
		StaysFatal: isWritten("retry_fatal") && spec.RetryFatal == 0,
	}
}

// UpdatedOptOuts returns the OptOuts of a process of the active group g after the files have been read again. configured
// is the group as the files have it now, and current are the OptOuts in force. If the section has changed otherwise, the
// process still runs by its earlier section, so it loses none of them.
func (g *Group) UpdatedOptOuts(spec *process.Spec, current process.OptOuts, configured Group) process.OptOuts {
	next := configured.comparableSpec(spec)
	if next == nil || next.OptOuts == current {
		return current
	}
	if active := g.comparableSpec(spec); active != nil && sameSpec(active, next) {
		return next.OptOuts
	}
	return process.OptOuts{
		KeepsTree:  current.KeepsTree || next.OptOuts.KeepsTree,
		StaysFatal: current.StaysFatal || next.OptOuts.StaysFatal,
	}
}

// comparableSpec returns the spec that stands for the section of a process in the group, or nil. For a replica, that is
// the first replica of its program.
func (g *Group) comparableSpec(spec *process.Spec) *process.Spec {
	if spec.Replica != nil {
		if t := g.Template(spec.Program); t != nil {
			return t.First
		}
		return nil
	}
	if i := slices.IndexFunc(g.Specs, func(other *process.Spec) bool { return other.Name == spec.Name }); i >= 0 {
		return g.Specs[i]
	}
	return nil
}
