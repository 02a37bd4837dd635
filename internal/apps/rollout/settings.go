package rollout

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// KeepSettings returns the request that protects the settings of an app against an earlier undeploy on the other side
// of a partition. The Master makes it when a roll-out has ended. KeepSettings returns false if none is needed.
func (r *Rollout) KeepSettings(current settings.Set) (cluster.ChangeSettings, bool) {
	record, isNeeded := current.MarkDeployed(r.Subject.Name(), r.commandClock())
	request := cluster.ChangeSettings{Records: []settings.Record{record}, Clock: r.commandClock()}
	return request, isNeeded && IsOfApp(*r) && r.Complete().Number > 0
}

// witnessedCommands returns the fields Completed and Pending of an identity.AppSummary. They protect the settings until
// the record from KeepSettings does. A node that has missed a roll-out may have the settings of an earlier app of that
// name, so it protects nothing.
func (s Saved) witnessedCommands() (completed, pending map[string]int64) {
	completed, pending = map[string]int64{}, map[string]int64{}
	for _, r := range s.Rollouts {
		if !IsOfApp(r) || s.Inventories[r.Subject].Report.Rollout != r.ID {
			continue
		}
		if r.Complete().Number > 0 {
			completed[r.Subject.Name()] = r.commandClock()
		}
		if r.Phase <= RollingBack && !r.IsRemoval() {
			pending[r.Subject.Name()] = r.Clock
		}
	}
	return completed, pending
}
