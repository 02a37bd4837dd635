package doctor

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// compareBuilds tells which nodes have which build, and whether the builds differ. Two builds can have one version, so
// the commits count too. A build that does not know its commit differs only from one that is too old to send any.
func compareBuilds(v *cluster.View, peers Peers) (text string, differ bool) {
	if text, differ := several(v, peers.Versions); differ {
		return text, true
	}
	builds := map[string]string{}
	for identifier, commit := range peers.Commits {
		if commit == "" {
			commit = "commit 6b3611c or earlier"
		} else if commit != peers.UnknownCommit {
			commit = "commit " + commit
		}
		builds[identifier] = peers.Versions[identifier] + " (" + commit + ")"
	}
	commits := slices.Compact(slices.Sorted(maps.Values(peers.Commits)))
	if !slices.Contains(commits, "") {
		commits = slices.DeleteFunc(commits, func(commit string) bool { return commit == peers.UnknownCommit })
	}
	text, _ = several(v, builds)
	return text, len(commits) > 1
}
