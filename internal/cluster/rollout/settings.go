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
