package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/rules"
)

func TestRuleWithoutDefaultIsListedAsChange(t *testing.T) {
	scoped := []rules.Decision{{Rule: "step_scope", Value: "HOST", Source: rules.Source{File: "rules.xml"}}}
	for _, tt := range []struct {
		before, after []rules.Decision
		want          string
	}{
		{after: scoped, want: "step_scope of mount: - -> HOST"},
		{before: scoped, want: "step_scope of mount: HOST -> -"},
	} {
		if got := changedDecisions("base", " of mount", tt.before, tt.after); len(got) != 1 || got[0].Text != tt.want {
			t.Errorf("got %+v, want %q", got, tt.want)
		}
	}
}
