package cluster

import (
	"cmp"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// DataPlacement returns where an app may run.
func (v *View) DataPlacement(app string) sticky.Placement { return v.data[app].placement }

// DataMarks returns the marks of the reachable nodes for an app, by nick. The caller must not modify the map.
func (v *View) DataMarks(app string) map[string]sticky.Mark { return v.data[app].marks }

// DataCause returns the written files that make an app sticky. If the app is sticky for another reason, the result's
// IsKnown method returns false.
func (v *View) DataCause(app string) sticky.Cause {
	return sticky.FindCause(v.DataPlacement(app).Claim, v.DataMarks(app))
}

// FindOlderData returns the node whose data is older than the copy on copyNode, so that the app waits. Both are
// "" if the app does not wait for that reason.
func (v *View) FindOlderData(app string) (node, copyNode string) {
	if p := v.DataPlacement(app); p.State == sticky.Lost {
		return sticky.FindOlderData(p.Claim, v.DataMarks(app))
	}
	return "", ""
}

// IsDataWaived reports whether a roll-out lets an app run anywhere, although the marks still name its data node.
func (v *View) IsDataWaived(app string) bool { return v.data[app].isWaived }

// HasDataMarks reports whether any node has a mark for any app.
func (v *View) HasDataMarks() bool { return len(v.data) > 0 }

// AppsWithDataMarks returns the sorted names of the apps for which any node has a mark.
func (v *View) AppsWithDataMarks() []string { return sortedKeys(v.data) }

// CheckDataNode returns an error if the placement of an app does not admit the local node.
func (v *View) CheckDataNode(app string) error {
	if reason := rejectByData(v.DataPlacement(app), v.Self.Nick); reason != "" {
		return errors.New(reason)
	}
	return nil
}

// HasCurrentVersion reports whether a node has the current version of all programs of an app.
func (v *View) HasCurrentVersion(app, nick string) bool {
	isCurrent := func(o Offer) bool {
		n := v.Instance(o.Identifier)
		return n != nil && n.Nick == nick && !o.IsOutdated
	}
	lacksCurrentOffer := func(p *ProgramView) bool { return !slices.ContainsFunc(p.Offers, isCurrent) }
	return !slices.ContainsFunc(v.ProgramsOf(app), lacksCurrentOffer)
}

// ChooseDataNode returns the nick of the data node of an app. If the app has none, it chooses among the eligible
// nicks: a node that is not drained, then the one with the fewest processes. It returns "" if it knows none of them.
func (v *View) ChooseDataNode(app string, eligible []string) string {
	nodes := matching(v.Instances, func(n *InstanceView) bool {
		return n.NickOwner == "" && slices.Contains(eligible, n.Nick)
	})
	if p := v.DataPlacement(app); p.IsSticky() || len(nodes) == 0 {
		return p.Node
	}
	processes := v.countProcesses()
	return slices.MinFunc(nodes, func(a, b *InstanceView) int {
		return cmp.Or(trueFirst(a.HasReported, b.HasReported), cmp.Compare(a.Availability, b.Availability),
			processes[a.Identifier]-processes[b.Identifier], cmp.Compare(a.Nick, b.Nick))
	}).Nick
}

// AvailabilityFor returns the availability of the node for an app. A user's drain does not apply to a sticky app.
func (n *InstanceView) AvailabilityFor(p sticky.Placement) Availability {
	if p.IsSticky() && n.Availability == Draining && n.KeepUnmovable && n.Shutdown == nil {
		return Serving
	}
	return n.Availability
}
