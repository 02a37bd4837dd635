package control

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// The bare name of an application with rules stands for the whole application. An operation expands the name to
// "name:*", but lets the rules choose the nodes. A process outside the start sequence is "kept for users": it starts
// only if the user names it (see cluster.ApplicationView.KeepsForUsers).

// expandApplications replaces the bare names of applications among words, and sets o.namedApplications.
func (o *operation) expandApplications(verb ops.Verb, words []string) []string {
	if o.request.IsLocal {
		return words
	}
	if o.runner.NamesApplications {
		o.namedApplications = slices.Clone(words)
		for i := range words {
			words[i] += ":*"
		}
		return words
	}
	isExpandable := func(name string) bool { return !o.replicas.Has(name) && o.knowsMembers(verb, name) }
	words, o.namedApplications = o.locations.expandApplicationsIf(words, isExpandable)
	return words
}

// knowsMembers reports whether o.locations says which processes of an application the verb applies to. The result is
// false for a start or a restart if no process has StartsWithApplication, as on the original Supvisors.
func (o *operation) knowsMembers(verb ops.Verb, application string) bool {
	isMember := func(l Location) bool { return l.Group == application && l.StartsWithApplication }
	return verb != ops.Start && verb != ops.Restart || len(o.locations.Names(isMember)) > 0
}

// isInNamedApplication reports whether a process or "group:*" belongs to an application that the user has given by its
// bare name.
func (s selection) isInNamedApplication(word string) bool {
	return word != "all" && slices.Contains(s.namedApplications, process.ParseNamespec(word).Group)
}

// isKeptForUsers reports whether a start or a restart skips a process that does not start with its application, because
// the user has named only the application. A restart does not skip a running process, unless that process is a manual
// task. It skips every idle job, whose schedule thus stays paused or active.
func (o *operation) isKeptForUsers(name string, isRestart bool) bool {
	l, isManaged := o.locations.Find(name)
	if isRestart && l.IsJob && len(l.Running) == 0 && o.isRestartedWithApplication(name) {
		return true
	}
	if !isManaged || l.StartsWithApplication || !o.isInNamedApplication(name) || o.isSelectedByName(name) {
		return false
	}
	return !isRestart || len(l.Running) == 0 || l.IsManualTask
}

// isRestartedWithApplication reports whether a restart selects a process only by the bare name of its application.
func (o *operation) isRestartedWithApplication(name string) bool {
	return o.verb == ops.Restart && o.isInNamedApplication(name) && !o.isSelectedByName(name)
}

// isLeftByRestart reports whether the restart of a whole application leaves a replica alone. As the restart of an app
// does, it skips jobs and stopped replicas.
func (o *operation) isLeftByRestart(r Replica) bool {
	return (r.Program.IsJob || r.isStopped()) && o.isRestartedWithApplication(r.Namespec())
}
