package e2e

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

// TestRulesAreReread: the rules files belong to the configuration that clients have read again. Wrong ones change nothing, and nothing else is said.
func TestRulesAreReread(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(clustered, "rules.xml", "*.xml", 1)+idle)
	rules := func(file, text string) {
		t.Helper()
		h.Write(file, text)
		if err := h.Call(nil, "supervisor.reloadConfig"); err != nil {
			t.Fatal(err)
		}
	}
	wantManaged := func(want bool) {
		t.Helper()
		h.Until("the rules are applied", func() bool {
			var answer struct {
				Managed bool `xmlrpc:"managed"`
			}
			return h.Call(&answer, "supvisors.get_application_rules", "idle") == nil && answer.Managed == want
		})
	}
	h.Write("rules.xml", "<root/>")
	d := h.Start()
	wantManaged(false)
	rules("rules.xml", "<root><application name=\"idle\"/></root>")
	wantManaged(true)
	rules("rules.xml", "<root>\n<application")
	var problems []string
	if err := h.Call(&problems, "supvisors.get_rules_problems"); err != nil || len(problems) != 1 || !strings.Contains(problems[0], "rules.xml:2") {
		t.Errorf("problems %q, %v", problems, err)
	}
	wantManaged(true)
	rules("rules.xml", "<root/>")
	wantManaged(false)
	rules("later.xml", "<root><application name=\"idle\"/></root>") // the pattern did not find it at the start
	wantManaged(true)
	d.Stop()
	if log := h.Read("log"); strings.Contains(log, configfiles.NoneManaged) || !strings.Contains(log, "the previous rules stay in effect") {
		t.Error("the log does not say which rules are in force")
	}
}

// TestWhyNotStarted: who asks for a start is told what the cluster knows when no node can take it.
func TestWhyNotStarted(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+strings.Replace(idle, ":idle", ":lost", 1)+"autostart=false\n")
	h.Write("rules.xml", `<root><application name="lost"><programs><program name="lost"><identifiers>nowhere</identifiers></program></programs></application></root>`)
	d := h.Start()
	h.Until("the start is refused for its own sake", func() bool {
		var fault *rpc.Fault
		return errors.As(h.Call(nil, "supvisors.start_process", "CONFIG", "lost"), &fault) && fault.Code == rpc.AbnormalTermination
	})
	var reasons []supvisors.ProcessReason
	want := []supvisors.ProcessReason{
		{Application: "lost", Name: "lost", Reason: "No resource available; no instance is allowed by the rules"},
	}
	if err := h.Call(&reasons, "supvisors.get_process_reasons"); err != nil || !slices.Equal(reasons, want) {
		t.Errorf("reasons %q, %v", reasons, err)
	}
	d.Stop()
}
