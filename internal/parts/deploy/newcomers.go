package deploy

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/node/enroll"
	"github.com/supvisors/supvisors/internal/process"
)

// checkNewcomerApps returns an error if an app of a host would stop when the host joins this cluster.
func (p *Part) checkNewcomerApps(apps enroll.StoredApps) error {
	now := p.snapshot()
	if apps.Cluster == now.Identity.ID {
		return nil
	}
	for _, name := range apps.Names {
		if rollout.FateOfApp(name, now.Rollouts) == identity.SetAside || checkNameIsFree(p.deps.Scheduler.View(), name) != nil {
			return fmt.Errorf("the cluster cannot adopt the app %s, because it uses or has used that name: "+
				"deploy the app under another name if you need it, "+
				"run supervisorctl undeploy %[1]s on this host while it is not in a cluster, and join again", name)
		}
	}
	return checkPortsAreFree(p.deps.Scheduler.View(), apps.Ports)
}

// checkPortsAreFree returns an error if a newcomer's replicas would compete with the cluster's for a port.
func checkPortsAreFree(v *cluster.View, wanted []enroll.FixedPorts) error {
	for _, ports := range wanted {
		change := cluster.ReplicaChange{After: &process.ReplicaOptions{Port: ports.First, Count: ports.Count}}
		for _, p := range v.Programs {
			if change.ContendsForPorts(cluster.ReplicaChange{After: &p.Options}) {
				return fmt.Errorf("the ports of %s overlap those of %s in the cluster: "+
					"deploy one of the two with another port, and join again", ports.Program, p.Name)
			}
		}
	}
	return nil
}
