package rules

import (
	"slices"
	"strings"
	"testing"
)

func TestStepScope(t *testing.T) {
	const (
		sequence = "<start_sequence>1</start_sequence>"
		waitExit = "<wait_exit>true</wait_exit>"
		step     = sequence + waitExit
		host     = "<step_scope>HOST</step_scope>"
		cluster  = "<step_scope>CLUSTER</step_scope>"
		ignored  = "step_scope is ignored"
	)
	for _, tt := range []struct {
		name, model, program string
		want                 StepScope
		problem              string
		isRejected           bool
	}{
		{name: "absent", program: step, want: AutoScope},
		{name: "cluster", program: step + cluster, want: ClusterScope},
		{name: "from a model", model: host, program: step, want: HostScope},
		{name: "overrides a model", model: step + host, program: cluster, want: ClusterScope},
		{name: "without wait_exit", program: sequence + host, problem: ignored},
		{name: "without a start_sequence", program: waitExit + cluster, problem: ignored},
		{name: "unknown", program: step + "<step_scope>AUTO</step_scope>", problem: "CLUSTER, HOST", isRejected: true},
		{name: "empty", program: step + "<step_scope/>", problem: "CLUSTER, HOST", isRejected: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			set, problems := Parse("r.xml", lines(`<root><model name="m">`+tt.model+"</model>",
				`<application name="a"><programs><program name="p"><reference>m</reference>`+tt.program,
				"</program></programs></application></root>"))
			said := strings.Join(texts(problems), "\n")
			if (set == nil) != tt.isRejected || (said == "") != (tt.problem == "") || !strings.Contains(said, tt.problem) {
				t.Fatalf("rejected: %t, problems: %q", set == nil, said)
			}
			if tt.isRejected {
				return
			}
			if got := set.Program("a", "p").Scope; got != tt.want {
				t.Errorf("the scope is %q, want %q", got, tt.want)
			}
			decisions := set.Explain("a", "p", Config).ProgramRules
			isListed := slices.ContainsFunc(decisions, func(d Decision) bool { return d.Rule == "step_scope" })
			isWritten := strings.Contains(tt.model+tt.program, "step_scope")
			if isListed != isWritten || decisionOf(decisions, "step_scope").Value != tt.want.String() {
				t.Errorf("explained as %+v", decisions)
			}
		})
	}
}
