package deploy

import (
	"reflect"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// shareAffectedProcesses sends the cluster core the managed processes and nodes that the running roll-outs affect; see
// [cluster.LocalRollouts]. It returns when the driver stops.
func (d *driver) shareAffectedProcesses() {
	shared := rollout.Affected(nil)
	_, _ = d.await(d.ctx, func(now *snapshot) bool { // The only error is the end of the driver.
		if affected := rollout.Affected(now.Rollouts); !reflect.DeepEqual(affected, shared) {
			shared = affected
			d.setAffected(affected)
		}
		return false
	})
}
