package deploy

import "slices"

// shareAffectedProcesses tells the cluster core which managed processes the roll-outs in progress affect, so that
// doctor does not report them between their stop and their start. It returns when the driver ends.
func (d *driver) shareAffectedProcesses() {
	if d.base.Cluster == nil {
		return
	}
	var shared []string
	_, _ = d.await(d.ctx, func(now *snapshot) bool { // The only error is the end of the driver.
		var scope []string
		for _, r := range now.Rollouts {
			if !r.Phase.Ended() {
				scope = append(scope, r.Scope...)
			}
		}
		if !slices.Equal(scope, shared) {
			shared = scope
			d.base.Cluster.SetRollouts(scope)
		}
		return false
	})
}
