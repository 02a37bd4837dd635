package config

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestFingerprint checks that fingerprints differ exactly when Diff reports a change.
func TestFingerprint(t *testing.T) {
	one := process.Spec{
		Program:     "p",
		Name:        "p",
		Command:     "x",
		Environment: []process.EnvVar{{Name: "A", Value: "1"}, {Name: "B"}},
		ExitCodes:   []int{0, 2},
	}
	one.Stdout.MaxBytes = 5
	number := func(n int) *int { return &n }
	one.Nice = number(5)
	cases := []struct {
		name   string
		change func(*process.Spec)
		same   bool
	}{
		{"nothing", func(*process.Spec) {}, true},
		{"the section", func(s *process.Spec) { s.Program = "q" }, true},
		{"the order of the environment", func(s *process.Spec) { slices.Reverse(s.Environment) }, true},
		{"the place of a number in memory", func(s *process.Spec) { s.Nice = number(5) }, true},
		{"a number", func(s *process.Spec) { s.Nice = number(6) }, false},
		{"the command", func(s *process.Spec) { s.Command = "y" }, false},
		{"a variable", func(s *process.Spec) { s.Environment[1].Value = "2" }, false},
		{"an exit code", func(s *process.Spec) { s.ExitCodes = []int{0} }, false},
		{"a log", func(s *process.Spec) { s.Stdout, s.Stderr = s.Stderr, s.Stdout }, false},
		{"a hook", func(s *process.Spec) { s.Hooks[process.PreStop] = "x" }, false},
		{"the place of a hook", func(s *process.Spec) { s.Hooks[process.PostStop] = "x" }, false},
	}
	seen := map[string]string{}
	for _, c := range cases {
		other := one
		other.Environment = slices.Clone(one.Environment)
		c.change(&other)
		sum := Fingerprint(&other)
		if same := sum == Fingerprint(&one); same != c.same || same != sameSpec(&one, &other) {
			t.Errorf("%s: same is %v", c.name, same)
		}
		if before := seen[sum]; before != "" && !c.same {
			t.Errorf("%s is the same as %s", c.name, before)
		}
		seen[sum] = c.name
	}
}
