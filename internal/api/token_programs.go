package api

import (
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
)

// knownProcesses maps the names of the cluster's processes to whether they are replicas.
type knownProcesses map[process.Namespec]bool

func (o *operations) knownProcesses() knownProcesses {
	known := knownProcesses{}
	if o.sup == nil {
		return known
	}
	for _, p := range o.sup.Processes() {
		known[p.Info.Namespec()] = false
	}
	for _, application := range o.nodes.View().Applications {
		for _, p := range application.Processes {
			known[p.Namespec] = p.IsReplica
		}
	}
	for _, p := range o.scheduler.View().Programs {
		// A program that is scaled to zero still counts.
		known[process.Namespec{Group: p.Name.Group, Process: p.Options.ReplicaName(p.Name.Process, 0)}] = true
		for _, r := range p.Replicas {
			known[r.Name] = true
		}
	}
	return known
}

// expand adds patterns for the replicas of the apps and programs that a list names, also for those that are deployed
// later. A token stores the result, so its rights never change.
func (known knownProcesses) expand(patterns []string) (expanded []string) {
	for _, p := range patterns {
		expanded = append(expanded, p)
		name := strings.TrimPrefix(p, "!")
		isReplica, exists := known[process.ParseNamespec(name)]
		switch {
		case pattern.Is(name), exists && !isReplica:
		case !strings.Contains(name, ":"):
			expanded = append(expanded, p+":*")
		case !exists:
			// The pattern web_* would also cover the program web_admin.
			for digits := 1; digits <= len(strconv.Itoa(process.MaxReplicas-1)); digits++ {
				expanded = append(expanded, p+"_"+strings.Repeat("[0-9]", digits))
			}
		}
	}
	return expanded
}

// unmatched returns the requested patterns that match no process. A name also matches through the patterns that expand
// has added for it, if those are among the stored ones.
func (known knownProcesses) unmatched(requested, stored []string) []string {
	return slices.DeleteFunc(slices.Clone(requested), func(p string) bool {
		return slices.ContainsFunc(known.expand([]string{p}), func(form string) bool {
			return slices.Contains(stored, form) && known.hasMatch(strings.TrimPrefix(form, "!"))
		})
	})
}

func (known knownProcesses) hasMatch(text string) bool {
	client := caller.Caller{Programs: text}
	for name := range known {
		if client.MayAccess(name.String()) {
			return true
		}
	}
	return false
}
