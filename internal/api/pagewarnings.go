package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// pageWarner finds the bad pages after the commands that end without a site check: a drain, a rebalance and a forced
// restart. It asks only one replica of a program on each node, since a page may hang.
type pageWarner struct {
	view     *cluster.View
	rollouts Rollouts
	isAsked  map[programOnNode]bool
}

type programOnNode struct {
	program process.Namespec
	nick    string
}

func (o *operations) newPageWarner(v *cluster.View) pageWarner {
	return pageWarner{view: v, rollouts: o.rollouts, isAsked: map[programOnNode]bool{}}
}

// check returns a warning if the named process is a replica whose page is bad on the given node, or else "".
func (w pageWarner) check(ctx context.Context, name process.Namespec, nick string) string {
	p, replicas := w.view.FindReplicas(name)
	if p == nil || !p.Options.HasDomain {
		return ""
	}
	key := programOnNode{program: p.Name, nick: nick}
	for _, r := range replicas {
		if r.Nick == nick && r.Progress == cluster.ReplicaReady && !w.isAsked[key] {
			w.isAsked[key] = true
			return w.rollouts.WarnAboutPage(ctx, r)
		}
	}
	return ""
}

// warnAboutMovedPages implements drain.Deps.WarnAboutPages.
func (o *operations) warnAboutMovedPages(ctx context.Context, moved []ops.ProcessChange) (warnings []string) {
	pages := o.newPageWarner(o.nodes.View())
	for _, r := range moved {
		if warning := pages.check(ctx, process.ParseNamespec(r.Name), r.Node); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}
