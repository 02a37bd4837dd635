package build

import (
	"fmt"
	"slices"
	"strings"
)

// Previous is the release before this one. It is the oldest release that this one works with: in a cluster, in an upgrade
// in place, and back. The stored data of every release still opens.
const Previous = "0.7"

// OlderRemedy names the two ways from a release before Previous to this one.
const OlderRemedy = "upgrade all nodes to " + Previous + " first, or stop them all before you install this release"

// Release returns the release of a version: "0.6" for "0.6.0".
func Release(version string) string {
	parts := strings.SplitN(version, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

// IsTooOld reports whether a version belongs to a release before Previous. It reports false for text that is no version.
func IsTooOld(version string) bool {
	given, previous := parseRelease(version), parseRelease(Previous)
	return given != nil && slices.Compare(given, previous) < 0
}

// parseRelease returns the major and the minor number of a version, or nil if it has none.
func parseRelease(version string) []int {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil {
		return nil
	}
	return []int{major, minor}
}

// Refusal says why this release does not work with a node or a daemon whose version is too old. The caller adds the remedy.
func Refusal(who, version string) string {
	return fmt.Sprintf("%s runs %s, and this release works only with %s", who, Release(version), Previous)
}
