package ctl

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/build"
)

// checkReleases returns why no upgrade may begin: the daemon or a running member of its cluster has a release that is too
// old. Otherwise it returns "", after a note on the members whose release it cannot see, if namesAbsent is true. It ignores
// the errors of its calls, because the upgrade reports them.
func (c *control) checkReleases(ctx context.Context, namesAbsent bool) (refusal string) {
	daemon, err := fetch[ops.ImageInfo](ctx, c, "ops.info")
	if err != nil {
		return ""
	}
	if build.IsTooOld(daemon.Version) {
		return build.Refusal("the daemon", daemon.Version) + ": " + build.OlderRemedy
	}
	nodes, _ := fetch[[]ops.Node](ctx, c, "ops.nodes")
	var absent []string
	for _, n := range nodes {
		switch {
		case build.IsTooOld(n.Version):
			return build.Refusal(n.Name, n.Version) + ": " + build.OlderRemedy
		case n.Version == "":
			absent = append(absent, n.Name)
		}
	}
	if namesAbsent && len(absent) > 0 {
		c.notef("note: the release of %s is not known. A node older than %s cannot rejoin until it is upgraded.",
			strings.Join(absent, ", "), build.Previous)
	}
	return ""
}
