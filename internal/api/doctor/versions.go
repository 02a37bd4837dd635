package doctor

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// compareBuilds returns a text that lists which nodes run which build, and reports whether the builds differ.
// Two builds can have the same version, so the commits are compared too. A build with an unknown commit
// differs from no other.
func compareBuilds(v *cluster.View, peers Peers) (text string, differ bool) {
	if text, differ := compareValues(v, peers.Versions); differ {
		return text, true
	}
	builds := map[string]string{}
	for identifier, commit := range peers.Commits {
		if commit != peers.UnknownCommit {
			commit = "commit " + commit
		}
		builds[identifier] = peers.Versions[identifier] + " (" + commit + ")"
	}
	commits := slices.Compact(slices.Sorted(maps.Values(peers.Commits)))
	commits = slices.DeleteFunc(commits, func(commit string) bool { return commit == peers.UnknownCommit })
	text, _ = compareValues(v, builds)
	return text, len(commits) > 1
}
