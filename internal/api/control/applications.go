package control

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// The bare name of an application with rules stands for the whole application. An operation expands it to "name:*", but
// lets the rules choose the nodes, and starts no process that the rules keep for users.

// expandApplications replaces the bare names of applications among words, and sets o.namedApplications.
func (o *operation) expandApplications(verb ops.Verb, words []string) []string {
	if o.request.IsLocal {
		return words
	}
	words = slices.Clone(words)
	for i, word := range words {
		name, isExclusion := strings.CutPrefix(word, "!")
		if !o.locations.IsApplication(name) || o.replicas.Has(name) || !o.knowsMembers(verb, name) {
			continue
		}
		words[i] += ":*"
		if !isExclusion {
			o.namedApplications = append(o.namedApplications, name)
		}
	}
	return words
}

// knowsMembers reports whether the locations say which processes of an application a verb concerns. Those of an older
// server do not say which processes start with the application.
func (o *operation) knowsMembers(verb ops.Verb, application string) bool {
	isMember := func(l Location) bool { return l.Group == application && l.StartsWithApplication }
	return verb != ops.Start && verb != ops.Restart || len(o.locations.Names(isMember)) > 0
}

// isInNamedApplication reports whether a process or "group:*" belongs to an application that the user has given by its
// bare name.
func (s selection) isInNamedApplication(word string) bool {
	return word != "all" && slices.Contains(s.namedApplications, process.ParseNamespec(word).Group)
}

// isKeptForUsers reports whether a start or a restart leaves a process alone, because the user has selected it only with
// the name of its application. A restart includes what was running, apart from manual tasks.
func (o *operation) isKeptForUsers(name string, isRestart bool) bool {
	l, isManaged := o.locations.Find(name)
	if !isManaged || l.StartsWithApplication || !o.isInNamedApplication(name) || o.isSelectedByName(name) {
		return false
	}
	return !isRestart || len(l.Running) == 0 || l.IsManualTask
}
