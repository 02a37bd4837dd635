package cluster

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// NamesApp reports whether a word that a user has given in place of a process name stands for all replicas of a group.
// The bare name of an app does, and so does that of any other group with replicas, unless a process or a program has
// that name too. The name of an application with rules stands for its start sequence instead. The word "all" keeps its
// usual meaning.
func (v *View) NamesApp(word string) bool {
	if word == "all" || strings.Contains(word, ":") {
		return false
	}
	name := process.ParseNamespec(word)
	if p, _ := v.FindReplicas(name); p != nil || v.Process(name) != nil {
		return false
	}
	programs := v.ProgramsOf(word)
	if slices.ContainsFunc(programs, func(p *ProgramView) bool { return p.Definition.HasNamesake }) {
		return false
	}
	isDeployed := slices.ContainsFunc(programs, func(p *ProgramView) bool { return p.Definition.Version > 0 })
	return isDeployed || len(programs) > 0 && len(v.ManagedProcessesOf(word)) == 0
}

// ManagedProcessesOf returns the processes of an application that the rules place, sorted by name.
func (v *View) ManagedProcessesOf(application string) []*ProcessView {
	app := v.Application(application)
	if app == nil || !app.Rules.Managed {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(app.Processes), func(p *ProcessView) bool { return p.IsReplica })
}
