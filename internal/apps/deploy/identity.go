package deploy

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// foreignClusterHint explains to the operator how to make a node discard the roll-out state of another cluster.
const foreignClusterHint = "stop the daemons of the side that should follow, remove " + stateFile +
	" from their state folders, and start them again; " +
	"if both sides have an app of the same name, start one side standalone and undeploy the app there instead"

// errForeignCluster is the reason why a node with another cluster's roll-out state is excluded from a roll-out.
var errForeignCluster = errors.New("it has the sets or releases of another cluster: " + foreignClusterHint)

// identityProblems reports the nodes that have another cluster's roll-out state, and the versions that this
// node installed before it joined the cluster.
func (d *driver) identityProblems() []doctor.Problem {
	var found []doctor.Problem
	now := d.snapshot()
	for _, node := range now.foreignNodes {
		found = append(found, doctor.Problem{
			Severity: doctor.Error, Check: doctor.Behind, Name: node, Hint: foreignClusterHint,
			Problem: node +
				" and this node have the sets or releases of different clusters, " +
				"so neither accepts roll-outs from the other",
		})
	}
	for _, subject := range slices.Sorted(maps.Keys(now.Inventories)) {
		used := now.Inventories[subject].InUse()
		if used.Number == 0 || rolloutFor(now.Rollouts, subject).Phase != 0 {
			continue
		}
		hint := "deploy the release in the cluster, or remove its section on this node"
		if subject.Kind() == rollout.Set {
			hint = "run supervisorctl apply --set " + subject.Name() +
				"; an empty *.conf removes the programs of the set"
		}
		found = append(found, doctor.Problem{
			Severity: doctor.Warning, Check: doctor.Behind, Hint: hint,
			Problem: "this node uses " + subject.Title(used) + " from before it joined; the cluster has no such " +
				subject.Kind(),
			Instance: fmt.Sprint("foreign ", subject),
		})
	}
	return found
}
