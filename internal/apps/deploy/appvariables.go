package deploy

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/process"
)

// This file stores which variables of the daemon a version inherits, and decides who may ask for the others.

func (a *apps) inheritancePath(name string, number int) string {
	return a.path(name, strconv.Itoa(number)+configfiles.InheritanceSuffix)
}

// storeInheritance writes the config.Inheritance of a version that the node is about to install beside cfg.
func (a *apps) storeInheritance(cfg *config.Config, name string, number int, manifest files) error {
	path := a.inheritancePath(name, number)
	if !config.AppManifest(manifest).NeedsInheritance() {
		return disk.Remove(path) // Another version may have had the number.
	}
	data, err := json.Marshal(cfg.PlanInheritance(name))
	if err != nil {
		return err
	}
	return disk.Replace(path, data, 0o600)
}

// findInheritance returns the config.AppSource.InheritanceFile of a version.
func (a *apps) findInheritance(name string, v rollout.Version) string {
	if !a.isInstalled(name, v) {
		return ""
	}
	return a.inheritancePath(name, v.Number)
}

// listAskable returns the variables that a client may ask for in a manifest, even if the node withholds them. readLimits
// returns the last manifest of an admin.
func (a *apps) listAskable(client caller.Caller, manifest files, readLimits func() (files, error)) config.Variables {
	if a.local.isAdminHere(client) {
		return config.AppManifest(manifest).Variables()
	}
	limits, _ := readLimits() // Without it, an operator may ask for nothing.
	return config.OperatorVariables(config.AppManifest(limits), config.AppManifest(manifest))
}

// listAskableInTask is like listAskable for the version of a task, whose preflight check the node may have missed.
// The file that the node already uses keeps what it has.
func (a *apps) listAskableInTask(t rollout.Task, manifest files) config.Variables {
	if t.Version.App.ManifestSum == t.Inventory.Committed.App.ManifestSum {
		return config.AppManifest(manifest).Variables()
	}
	return a.listAskable(t.Rollout.AuthorOf(t.Version), manifest, func() (files, error) {
		return a.readManifest(t.Rollout.Subject.Name(), limitingSum(t))
	})
}

// describeWithheld returns a line that names the variables which an app lacks in cfg, unless its file sets them or asks
// for them. It returns nil if there are none.
func describeWithheld(cfg *config.Config, name string) []string {
	app, _ := cfg.App(name)
	lacking := slices.DeleteFunc(app.Withheld.Without(app.Granted), func(variable string) bool {
		return slices.ContainsFunc(app.Environment, func(own process.EnvVar) bool { return own.Name == variable })
	})
	if len(lacking) == 0 {
		return nil
	}
	return []string{name + " does not inherit the variables that other sections of the node use: " +
		strings.Join(lacking, ", ") + `; if it needs one, an admin can add NAME="%(ENV_NAME)s" to its environment`}
}

// exposedCredentials reports each withheld variable that an installed app gets although no admin has asked for it.
// That happens if a variable in an operator's version has become a credential of the node.
func (a *apps) exposedCredentials() (problems []doctor.Problem) {
	withGrants := slices.DeleteFunc(slices.Clone(a.local.Supervisor.Loaded().Apps), func(app config.App) bool {
		return app.Granted == nil
	})
	for _, app := range withGrants {
		inventory := a.rollouts.snapshot().Inventories[a.subject(app.Name)]
		limits, err := a.readManifest(app.Name, inventory.InUse().App.AdminSum)
		if err != nil {
			continue // The node is behind, which doctor reports.
		}
		for _, name := range app.Granted.Without(config.AppManifest(limits).Variables()) {
			problems = append(problems, doctor.Problem{
				Severity: doctor.Warning,
				Check:    doctor.Access,
				Problem:  "the app " + app.Name + " still gets " + name + ", which is a credential of the node",
				Impact:   "its operators may read the value, and they cannot deploy the same file again",
				Hint: "remove %(ENV_" + name + ")s from its " + config.AppFile + ", give the app its own value with " +
					"supervisorctl secret set, and deploy it; then replace the node's credential",
				Instance: "credential " + name + " of " + app.Name,
			})
		}
	}
	return problems
}
