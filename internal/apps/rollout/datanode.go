package rollout

import "slices"

// withdrawWithoutData starts the rollback of a roll-out whose app has lost its data node. No other node can try the
// version, so their reports prove nothing.
func (c *Core) withdrawWithoutData(r *Rollout) {
	if r.DataNode != "" && r.Phase.allowsRollback() && !r.IsFinal && !c.isPresent(r, r.DataNode) {
		r.startRollback(r.DataNode, "the node that has the app's data "+c.describeAbsence(r.DataNode)+
			": repeat the command when it is back")
	}
}

// describeNewDataNode returns a line if the roll-out makes its app sticky.
func (r *Rollout) describeNewDataNode() []string {
	if r.DataGeneration == 0 {
		return nil
	}
	return []string{r.Subject.Name() + " is sticky: it runs only on " + r.DataNode + ", where its data is"}
}

// findForeignData returns the sorted names of the displaced apps whose data the node has yet to set aside. The result
// is the value of identity.AppSummary.ForeignData.
func (s Saved) findForeignData() (apps []string) {
	for subject, h := range s.Inventories {
		if h.HasForeignMark || h.IsDisplaced() && !h.Displacement.KeepsData {
			apps = append(apps, subject.Name())
		}
	}
	slices.Sort(apps)
	return apps
}
