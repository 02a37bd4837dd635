package child

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestEnvFilesOverrideEnvironment(t *testing.T) {
	spec := &process.Spec{}
	spec.EnvFilesOverride = true
	for _, name := range []string{"PORT", "MODE"} {
		spec.Environment = append(spec.Environment, process.EnvVar{Name: name, Value: "own"})
	}
	got := buildEnvironment([]string{"MODE=daemon"}, spec, []string{"PORT=file", "KEY=file"}, []string{"KEY=secret"})
	for _, want := range []string{"PORT=file", "MODE=own", "KEY=secret"} {
		if !slices.Contains(got, want) {
			t.Errorf("got %q, want %s in it", got, want)
		}
	}
}

func TestVersionDoesNotInheritWithheldVariables(t *testing.T) {
	app := process.App{Name: "shop", Withheld: []string{"PASSWORD"}}
	if got := new(System).inheritedBy(app, []string{"PASSWORD=tiger", "LANG=C"}); !slices.Equal(got, []string{"LANG=C"}) {
		t.Errorf("the version inherits %q, want only LANG", got)
	}
}

func TestAppsDoNotInheritFoldersOfUnit(t *testing.T) {
	environ := []string{"STATE_DIRECTORY=/var/lib/supvisors", "LANG=C", "LOGS_DIRECTORY=/var/log/supervisor"}
	var s System
	if got := s.inheritedBy(process.App{Name: "shop"}, environ); !slices.Equal(got, []string{"LANG=C"}) {
		t.Errorf("an app inherits %q, want only LANG", got)
	}
	if got := s.inheritedBy(process.App{}, environ); len(got) != 3 {
		t.Errorf("a plain program inherits %q, want all variables", got)
	}
}
