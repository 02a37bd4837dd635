package rules

import (
	"fmt"
	"strings"
	"testing"
)

func TestPartitionPolicy(t *testing.T) {
	element := func(policy string) string {
		if policy == "" {
			return ""
		}
		return "<partition_policy>" + policy + "</partition_policy>"
	}
	for _, tt := range []struct {
		application, model, program string
		want                        PartitionPolicy
		by                          string // by is the origin of the policy, or the position of the error.
		quorum                      bool
	}{
		{"", "", "", Keep, "default", false},
		{"FREEZE", "", "", Freeze, `application "a"`, false},
		{"QUORUM", "", "", Quorum, `application "a"`, true},
		{"QUORUM", "", "KEEP", Keep, `program "p"`, true},
		{"FREEZE", "QUORUM", "", Quorum, `model "m"`, true},
		{"KEEP", "FREEZE", "QUORUM", Quorum, `program "p"`, true},
		{application: "SOMETIMES", by: "r.xml:2:"},
		{program: "quorum", by: "r.xml:3:"},
		{model: " ", by: "r.xml:4:"},
	} {
		set, problems := Parse("r.xml", lines("<root>",
			`<application name="a">`+element(tt.application),
			`<programs><program name="p"><reference>m</reference>`+element(tt.program)+
				"</program></programs></application>",
			`<model name="m">`+element(tt.model)+"</model></root>"))
		if set.HasQuorum() != tt.quorum {
			t.Errorf("%+v: HasQuorum is %v", tt, !tt.quorum)
		}
		if set == nil {
			if got := fmt.Sprint(problems[0]); !strings.HasPrefix(got, tt.by) ||
				!strings.Contains(got, "KEEP, QUORUM, FREEZE") {
				t.Errorf("%+v: %s", tt, got)
			}
			continue
		}
		d := decisionOf(set.Explain("a", "p", Config).ProgramRules, "partition_policy")
		if got := set.Program("a", "p").Partition; got != tt.want || d.Value != got.String() || d.By != tt.by {
			t.Errorf("%+v: %s, explained as %+v", tt, got, d)
		}
	}
}
