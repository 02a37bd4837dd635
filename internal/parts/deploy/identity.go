package deploy

import (
	"errors"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
)

// strangerRemedy says how a node gives up the roll-outs of another cluster.
const strangerRemedy = "stop the daemons of the side that should follow, remove " + stateFile +
	" from their state folders, and start them again"

// errStranger is the reason why a node of another cluster takes no part in a roll-out.
var errStranger = errors.New("it has the sets or releases of another cluster: " + strangerRemedy)

// identityProblems lists the nodes of other clusters, and the versions that this node has brought from elsewhere.
func (d *driver) identityProblems() []doctor.Problem {
	var found []doctor.Problem
	now := d.snapshot()
	for _, node := range now.strangers {
		found = append(found, doctor.Problem{
			Severity: doctor.Error, Check: doctor.Behind, Name: node, Cure: strangerRemedy,
			Problem: node +
				" and this node have the sets or releases of different clusters, so neither takes the other's",
		})
	}
	for _, subject := range slices.Sorted(maps.Keys(now.Holdings)) {
		used := now.Holdings[subject].InUse()
		if used.Number == 0 || latest(now.Rollouts, subject).Phase != 0 {
			continue
		}
		cure := "deploy the release in the cluster, or remove its section on this node"
		if subject.Kind() == rollout.Set {
			cure = "run supervisorctl apply --set " + subject.Name() +
				"; an empty *.conf removes the programs of the set"
		}
		found = append(found, doctor.Problem{
			Severity: doctor.Warning, Check: doctor.Behind, Cure: cure,
			Problem: "this node uses " + subject.Title(used) + " from before it joined; the cluster has no such " +
				subject.Kind(),
		})
	}
	return found
}
