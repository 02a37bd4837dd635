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
