package deploy

import (
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// mayUseCredentials reports whether the version of a task may have placeholders for this node's credentials. The
// preflight check refuses them in a new version, but the node may have missed that check. So the file must be the one
// that the node already uses, or one that an admin has chosen.
func (a *apps) mayUseCredentials(t rollout.Task) bool {
	sum, author := t.Version.App.ManifestSum, t.Rollout.AuthorOf(t.Version)
	switch {
	case sum == t.Inventory.Committed.App.ManifestSum:
		return true
	case isAdmin(author):
		return a.local.isAdminHere(author)
	}
	return sum == t.Version.App.AdminSum
}

// exposedCredentials reports each credential of the node that an installed app still gets through a placeholder.
func (a *apps) exposedCredentials() (problems []doctor.Problem) {
	for _, app := range a.local.Supervisor.Loaded().Apps {
		for _, name := range app.Credentials {
			problems = append(problems, doctor.Problem{
				Severity: doctor.Warning,
				Check:    doctor.Access,
				Problem:  "the app " + app.Name + " still gets " + name + ", which is a credential of the node",
				Impact:   "its operators may read the value, and a new deploy of the same file is refused",
				Hint: "remove %(ENV_" + name + ")s from its " + config.AppFile + ", give the app its own value with " +
					"supervisorctl secret set, and deploy it; then replace the node's credential",
				Instance: "credential " + name + " of " + app.Name,
			})
		}
	}
	return problems
}
