package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

const poolConfig = `[group:pool]
programs=member
[program:member]
command=/bin/sh @DIR@/program %%(process_num)d
process_name=member_%%(process_num)d
numprocs=%d
autostart=false
startsecs=0
`

const poolRules = `<root><application name="pool"><start_sequence>1</start_sequence>
<programs><program pattern="member_"><start_sequence>1</start_sequence></program></programs></application></root>`

// TestMixedClusterTellsTheTruth adds managed processes while only some nodes are upgraded. The Master is node1.
func TestMixedClusterTellsTheTruth(t *testing.T) {
	released, current := buildRelease(t, releaseWithSets), t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	ctl, daemon := filepath.Join(current, "supervisorctl"), filepath.Join(current, "supvisors")
	c := startCluster(t, filepath.Join(released, "supvisors"))
	defer c.Stop()
	if err := os.Mkdir(c.Shared.Path("set"), 0o755); err != nil {
		t.Fatal(err)
	}
	c.Shared.Write("set/rules.xml", poolRules)
	apply := func(index, numprocs, wantStatus int, want ...string) {
		t.Helper()
		c.Shared.Write("set/pool.conf", fmt.Sprintf(poolConfig, numprocs))
		c.expect(ctl, index, []string{"apply", c.Shared.Path("set"), "--yes", "--soak", "0"}, wantStatus, want...)
	}
	apply(0, 1, 0)

	c.ctl(ctl, 1, "upgrade", daemon)
	c.expect(ctl, 1, []string{"doctor"}, 1, "0.1.0 on node1, node3")
	apply(1, 2, 1, "upgrade the Master", "pool:member_1 does not run")

	c.ctl(ctl, 0, "upgrade", daemon)
	c.AwaitAgreement(0, 1, 2)
	apply(2, 3, 0)
	if starts := c.countStarts(); starts["0"] != 1 || starts["1"] != 1 || starts["2"] != 1 {
		t.Errorf("starts after apply on the node that is not upgraded: got %v, want one of each member", starts)
	}
	c.expect(ctl, 0, []string{"apply", "--follow"}, 0, "node3: warning: the node runs an earlier version")

	c.ctl(ctl, 2, "upgrade", daemon)
	for i := range c.Nodes {
		c.Until("doctor sees one build", func() bool {
			return !strings.Contains(c.run(ctl, i, "doctor").Stdout, "different versions")
		})
	}
}

// run runs a supervisorctl against the node with an index.
func (c cluster) run(binary string, index int, args ...string) daemontest.Result {
	c.T.Helper()
	client := *c.Nodes[index].Host
	client.Binary = binary
	return client.Run(append([]string{"-c", client.Path("conf")}, args...)...)
}

// expect calls run, and checks its exit status and parts of its output.
func (c cluster) expect(binary string, index int, args []string, wantStatus int, want ...string) {
	c.T.Helper()
	result := c.run(binary, index, args...)
	output := result.Stdout + result.Stderr
	if result.Code != wantStatus {
		c.T.Errorf("status of %q: got %d, want %d\n%s", args, result.Code, wantStatus, output)
	}
	for _, text := range want {
		if !strings.Contains(output, text) {
			c.T.Errorf("output of %q: got\n%s\nwant it to contain %q", args, output, text)
		}
	}
}
