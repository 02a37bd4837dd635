package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
)

// warnAboutPendingSecrets names the secrets of an app that were set or removed after a running replica had started.
// A rollback applies those changes, although its user expects an earlier state.
func warnAboutPendingSecrets(v *cluster.View, app string) (warnings []string) {
	for _, program := range v.ProgramsOf(app) {
		var names []string
		for _, r := range v.Settings.SecretChanges(app) {
			lacksChange := func(replica cluster.ReplicaView) bool {
				return replica.Info != nil && replica.Info.PID != 0 && int64(replica.Info.Start*1e6) < r.Clock
			}
			if slices.ContainsFunc(program.Replicas, lacksChange) {
				names = append(names, r.Name)
			}
		}
		if names != nil && !program.Options.IsJob {
			warnings = append(warnings, fmt.Sprintf("a rollback does not restore secrets, and applies changes that "+
				"running replicas of %s do not have yet: %s", program.Name, strings.Join(names, ", ")))
		}
	}
	return limitLines(warnings)
}
