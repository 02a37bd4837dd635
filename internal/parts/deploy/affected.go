package deploy

import "slices"

// shareAffectedProcesses passes the managed processes that running roll-outs affect to the cluster core, so
// that the doctor command does not report them as missing while they restart. It returns when the driver stops.
func (d *driver) shareAffectedProcesses() {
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
			d.setAffected(scope)
		}
		return false
	})
}
