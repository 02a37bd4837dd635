package cluster

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// NamesApp reports whether a word that a user has given in place of a process name stands for a whole app. The bare
// name of an app does, unless a process or a program has that name too. The word "all" keeps its usual meaning.
func (v *View) NamesApp(word string) bool {
	if word == "all" || strings.Contains(word, ":") {
		return false
	}
	name := process.ParseNamespec(word)
	if p, _ := v.FindReplicas(name); p != nil || v.Process(name) != nil {
		return false
	}
	return slices.ContainsFunc(v.ProgramsOf(word), func(p *ProgramView) bool { return p.Definition.Version > 0 })
}

// ManagedProcessesOf returns the processes of an application that the rules place, sorted by name.
func (v *View) ManagedProcessesOf(application string) []*ProcessView {
	app := v.Application(application)
	if app == nil || !app.Rules.Managed {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(app.Processes), func(p *ProcessView) bool { return p.IsReplica })
}
