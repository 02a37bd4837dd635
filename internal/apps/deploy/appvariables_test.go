package deploy

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// shopManifest returns a manifest of the app shop, as a release without marks has stored it.
func shopManifest(command string) files {
	return files{config.AppFile: []byte("[app:shop]\n[program:web]\ncommand=" + command + "\n")}
}

func TestInheritanceLivesAsLongAsItsVersion(t *testing.T) {
	a, unmarked := newAppsOfShop(t), shopManifest("web")
	manifest := files{config.AppFile: config.MarkAppFile(unmarked[config.AppFile])}
	v := rollout.Version{Number: 3, App: rollout.AppVersion{ManifestSum: manifest.sum()}}
	expect := func(step string, err error, wantFile bool) {
		t.Helper()
		if _, statErr := os.Stat(a.inheritancePath("shop", 3)); err != nil || (statErr == nil) != wantFile {
			t.Errorf("%s: got the error %v, and %v for the file; want a file: %t", step, err, statErr, wantFile)
		}
	}
	store := func(manifest files) error { return a.storeInheritance(new(config.Config), "shop", 3, manifest) }

	expect("a new version", store(manifest), true)
	if got := a.findInheritance("shop", v); got != "" {
		t.Errorf("a version that is not installed has the file %s", got)
	}
	err := manifest.write(a.path("shop", "3"))
	if got := a.findInheritance("shop", v); got != a.inheritancePath("shop", 3) {
		t.Errorf("the installed version has the file %q", got)
	}
	expect("a kept version", errors.Join(err, a.pruneManifests("shop", []rollout.Version{v}, nil)), true)
	expect("a removed version", a.pruneManifests("shop", nil, nil), false)
	expect("an earlier release's version with the same number", errors.Join(store(manifest), store(unmarked)), false)
}

func TestWhoMayAskForWithheldVariables(t *testing.T) {
	a := newAppsOfShop(t)
	limits, proposed := shopManifest("web %(ENV_A)s"), shopManifest("web %(ENV_A)s %(ENV_B)s")
	data, err := json.Marshal(limits)
	if err := errors.Join(err, os.WriteFile(a.manifestPath("shop", limits.sum()), data, 0o600)); err != nil {
		t.Fatal(err)
	}
	admin, operator := caller.Caller{Role: "admin"}, caller.Caller{Role: "operate"}
	for _, test := range []struct {
		name    string
		author  caller.Caller
		isInUse bool
		want    config.Variables
	}{
		{name: "an admin", author: admin, want: config.Variables{"A", "B"}},
		{name: "an operator", author: operator, want: config.Variables{"A"}},
		{name: "the file in use", author: operator, isInUse: true, want: config.Variables{"A", "B"}},
	} {
		var task rollout.Task
		task.Rollout.Subject = a.subject("shop")
		task.Version.Author = test.author
		task.Version.App = rollout.AppVersion{ManifestSum: proposed.sum(), AdminSum: limits.sum()}
		if test.isInUse {
			task.Inventory.Committed = task.Version
		}
		if got := a.listAskableInTask(task, proposed); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestVersionOfAdminDoesNotLimitItself(t *testing.T) {
	for role, want := range map[string]string{"admin": "in use", "operate": "own"} {
		var task rollout.Task
		task.Version.Author = caller.Caller{Role: role}
		task.Version.App.AdminSum = "own"
		task.Inventory.Committed.App.AdminSum = "in use"
		if got := limitingSum(task); got != want {
			t.Errorf("an author with the role %s: got the limits %q, want %q", role, got, want)
		}
	}
}

func TestDeployNamesOnlyTheVariablesThatAppLacks(t *testing.T) {
	app := config.App{
		Release:     config.Release{Name: "shop"},
		Withheld:    config.Variables{"ASKED", "LACKING", "OWN"},
		Granted:     config.Variables{"ASKED"},
		Environment: []process.EnvVar{{Name: "OWN"}},
	}
	got := describeWithheld(&config.Config{Apps: []config.App{app}}, "shop")
	if len(got) != 1 || !strings.Contains(got[0], ": LACKING;") {
		t.Errorf("got %q, want a line that names only LACKING", got)
	}
	app.Withheld = app.Granted
	if got := describeWithheld(&config.Config{Apps: []config.App{app}}, "shop"); got != nil {
		t.Errorf("got %q for an app that lacks nothing", got)
	}
}
