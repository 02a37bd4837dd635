package appdir

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestFailedDeployReturnsScripts(t *testing.T) {
	const script = "<?php require __DIR__ . '/../lib.php';"
	for item, advice := range map[string]string{
		"conf/a.php": "replace __DIR__ by 'PATH/releases/'.getenv('SUPERVISOR_RELEASE').'/conf' in",
		"conf/":      "that lead to the app's folder by 'PATH/releases/'.getenv('SUPERVISOR_RELEASE') in",
	} {
		for _, hasFailed := range []bool{true, false} {
			dir := newTestData(t, fileTree{"releases/1/conf/a.php": script, "releases/1/db": "rows"}).dir
			deploy := Activation{Switch: Switch{Dir: dir, From: Usage{Folder: FolderOf(1)}, To: 2}, WhileStopped: runDirectly}
			deploy.Dir.Shared = []string{item, "db"}
			forecast, planErr := deploy.Plan(t.Context())
			deployErr := deploy.Run(t.Context())
			rollback := Activation{
				Switch:        Switch{Dir: dir, From: Usage{Folder: FolderOf(2), Shared: deploy.Dir.Shared}, To: 1},
				UndoesFailure: hasFailed, WhileStopped: runDirectly, Additions: deploy.Additions,
			}
			if err := errors.Join(planErr, deployErr, rollback.Run(t.Context())); err != nil {
				t.Fatal(err)
			}
			cure := strings.Replace(advice, "PATH", dir.Path, 1)
			if !strings.Contains(forecast.Warnings[0], cure) {
				t.Errorf("%s: got the warnings %q, want %q", item, forecast.Warnings, cure)
			}
			if dir.hasOwn("releases/1/conf/a.php") != hasFailed || dir.Exists("shared/conf/a.php") == hasFailed {
				t.Errorf("%s, failure %t: the script is in the wrong place", item, hasFailed)
			}
			if !dir.linksTo("releases/1/db", "shared/db") {
				t.Errorf("%s, failure %t: the database is no longer shared", item, hasFailed)
			}
		}
	}
}

// The next deploy fails before its activation, so the rollback still gets the additions of the successful deploy.
func TestLaterFailureLeavesScriptsShared(t *testing.T) {
	dir := newTestData(t, fileTree{"releases/1/conf/a.php": "<?php"}).dir
	dir.Shared = []string{"conf/"}
	deploy := Activation{Switch: Switch{Dir: dir, From: Usage{Folder: FolderOf(1)}, To: 2}, WhileStopped: runDirectly}
	deployErr := deploy.Run(t.Context())
	rollback := Activation{
		Switch:        Switch{Dir: dir, From: Usage{Folder: FolderOf(2), Shared: dir.Shared}, To: 2},
		UndoesFailure: true, WhileStopped: runDirectly, Additions: deploy.Additions,
	}
	if err := errors.Join(deployErr, rollback.Run(t.Context())); err != nil {
		t.Fatal(err)
	}
	if !dir.hasOwn("shared/conf/a.php") {
		t.Error("the script has left the shared folder")
	}
}

func TestVersionThatSettingsNameIsNeeded(t *testing.T) {
	for _, tt := range []struct {
		file, stored string
		want         []string
	}{
		{"config.php", "releases/1/data/db", []string{"releases/1"}},
		{"data/conf/a.json", `releases\/1\/data`, []string{"releases/1"}},
		{"config.php", "current/data/db", nil},
		{"data/compiled.php", "releases/1/page.tpl", nil},
		{"data/cache/a.php", "releases/1/data/db", nil},
	} {
		l := newLab(t)
		l.dir.Shared = []string{"config.php", "data/"}
		l.check(errors.Join(l.build(Switch{Dir: l.dir, To: 1}), l.build(Switch{Dir: l.dir, To: 2}), l.dir.SetLink(FolderOf(2))))
		l.check(l.write("shared/"+tt.file, `"`+l.dir.Path+"/"+tt.stored+`"`))
		got, warnings := l.dir.FindNeededVersions(t.Context()), l.dir.warnOfNamedVersions(t.Context())
		if !slices.Equal(got, tt.want) || len(warnings) != len(tt.want) {
			t.Errorf("%s in %s: got %q and the warnings %q, want %q", tt.stored, tt.file, got, warnings, tt.want)
		}
	}
}
