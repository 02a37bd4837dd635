package upgrade

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// setWithDefaults has a section for each default that the previous release lacks, and one that turns them off.
const setWithDefaults = `
[program:worker]
command=sleep 100000
replicas=2
startsecs=0
[program:launcher]
command=sleep 100000
replicas=1
startsecs=0
kill_tree=false
retry_fatal=0
[program:agent]
command=sleep 100000
shell=true
memory_restart=1GB
startsecs=0
[program:db]
command=sleep 100000
nodes=node1
startsecs=0
[eventlistener:ears]
command=/bin/sh -c "echo READY; exec sleep 100000"
events=PROCESS_STATE_FATAL
startsecs=0
`

const rulesOfDB = `<root><application name="db"><start_sequence>1</start_sequence>
<programs><program name="db"><start_sequence>1</start_sequence></program></programs></application></root>`

// TestNewDefaultsRestartNothing upgrades the nodes one by one. No section may count as changed after any of them.
func TestNewDefaultsRestartNothing(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	ctl := filepath.Join(released, "supervisorctl")

	c := formCluster(t, released)
	if err := os.Mkdir(c.Shared.Path("set"), 0o755); err != nil {
		t.Fatal(err)
	}
	c.Shared.Write("set/programs.conf", setWithDefaults)
	c.Shared.Write("set/rules.xml", rulesOfDB)
	apply := []string{"apply", c.Shared.Path("set"), "--yes", "--soak", "0"}
	c.ctl(ctl, 0, apply...)
	var before []service
	c.Until("all processes run", func() bool {
		before = c.services()
		isStarting := func(s service) bool { return s.State != "RUNNING" }
		return len(before) == 4+3*len(c.Nodes) && !slices.ContainsFunc(before, isStarting)
	})

	for i := range c.Nodes {
		for _, command := range [][]string{{"upgrade", filepath.Join(current, "supvisors")}, {"reread"}, {"update"}, apply} {
			output := c.ctl(ctl, i, command...)
			if command[0] == "reread" && !strings.Contains(output, "No config updates") {
				t.Errorf("reread on node%d: got %q, want no changes", i+1, output)
			}
			c.AwaitAgreement(0, 1, 2)
			if got := c.services(); !slices.Equal(got, before) {
				t.Fatalf("processes after %s on node%d: got %v, want %v", command[0], i+1, got, before)
			}
		}
	}
	c.Stop()
}
