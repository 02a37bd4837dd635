package deploy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
)

// checkCutLinks returns a fault if the roll-out of an app would leave out a node that the app depends on, and that only
// a cut link hides from this node. That node would later run the version untested, or lose its replicas for no reason.
// missing has the nodes that did not respond.
func (t *draftOrder) checkCutLinks(v *cluster.View, missing map[string]error) error {
	if t.Subject.Kind() != rollout.App || t.IsRemoval() {
		return nil
	}
	for _, n := range v.Instances {
		if missing[n.Nick] != nil && v.IsBehindCut(n) && t.dependsOn(v, n.Nick) {
			return failedFault("%s needs %s, which is up, but its link to this node is cut: "+
				"repair the link, or send the command to a node that reaches both ends", t.Subject.Name(), n.Nick)
		}
	}
	return nil
}

// dependsOn reports whether a node has the data of a sticky app, or all replicas of one of its services. For a rollback,
// which may be needed to end an outage, only the data counts.
func (t *draftOrder) dependsOn(v *cluster.View, node string) bool {
	if p := v.DataPlacement(t.Subject.Name()); p.IsSticky() {
		return p.Node == node
	}
	return !t.ReusesVersion && slices.ContainsFunc(v.ProgramsOf(t.Subject.Name()), func(p *cluster.ProgramView) bool {
		return slices.Equal(findServiceNodes([]*cluster.ProgramView{p}), []string{node})
	})
}
