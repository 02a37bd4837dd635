package upgrade

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// sequenceRules has two applications. The migration of store runs on node2 until the test lets it end.
const sequenceRules = `<root>
  <application name="store">
    <programs>
      <program name="db"><identifiers>node3</identifiers><start_sequence>1</start_sequence></program>
      <program name="migrate">
        <identifiers>node2</identifiers><start_sequence>2</start_sequence>
        <wait_exit>true</wait_exit><required>true</required>
      </program>
      <program name="api"><identifiers>node1</identifiers><start_sequence>3</start_sequence></program>
    </programs>
  </application>
  <application name="batch">
    <start_sequence>1</start_sequence>
    <programs><program name="cruncher"><start_sequence>1</start_sequence></program></programs>
  </application>
</root>`

const sequenceConfig = `[program-default]
autostart=false
startsecs=0
[group:store]
programs=db,migrate,api
[program:db]
command=/bin/sh @DIR@/program db
[program:migrate]
command=/bin/sh -c "echo migrate >>@DIR@/starts; until [ -e @DIR@/migrated ]; do sleep 0.1; done"
autorestart=false
[program:api]
command=/bin/sh @DIR@/program api
[group:batch]
programs=cruncher
[program:cruncher]
command=/bin/sh @DIR@/program cruncher
`

// TestUpgradeDuringStartSequence upgrades all nodes while a start sequence waits for its migration, and while a user
// has stopped another application. The sequence must continue without repeating anything, and the stop must last.
func TestUpgradeDuringStartSequence(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")
	daemon := filepath.Join(current, "supvisors")

	c := formCluster(t, released)
	c.Shared.Write("program", program)
	if err := os.Mkdir(c.Shared.Path("set"), 0o755); err != nil {
		t.Fatal(err)
	}
	c.Shared.Write("set/programs.conf", sequenceConfig)
	c.Shared.Write("set/rules.xml", sequenceRules)
	c.remote(oldCtl, "apply", c.Shared.Path("set"), "--yes", "--soak", "0")
	c.Until("batch runs", func() bool { return c.countStarts()["cruncher"] > 0 })
	c.ctl(oldCtl, 2, "stop_application", "batch")
	c.Nodes[0].MustCall(nil, "supvisors.start_application", "CONFIG", "store", false)
	c.Until("the migration runs", func() bool { return c.countStarts()["migrate"] > 0 })

	pids, starts := c.pids(), c.countStarts()
	for i, node := range c.Nodes {
		t.Logf("upgrading node%d", i+1)
		c.ctl(oldCtl, i, "upgrade", daemon)
		c.checkBinary(node, daemon)
		if got := c.pids(); !maps.Equal(got, pids) {
			t.Fatalf("pids: got %v, want %v", got, pids)
		}
		c.checkStarts(starts)
	}

	t.Log("the migration ends, and the sequence continues")
	c.Shared.Write("migrated", "")
	c.Until("the last program runs", func() bool { return c.countStarts()["api"] > 0 })
	c.AwaitAgreement(0, 1, 2)
	starts["api"] = 1
	c.checkStarts(starts)

	t.Log("the return of a node does not start the stopped application")
	c.Nodes[1].Stop()
	c.AwaitAgreement(0, 2)
	c.Nodes[1].Binary = daemon
	c.Start(1)
	c.AwaitAgreement(0, 1, 2)
	c.expect(newCtl, 1, []string{"why", "batch:cruncher"}, 0, "stopped by")
	c.checkStarts(starts)

	c.ctl(newCtl, 1, "start_application", "CONFIG", "batch")
	c.Until("batch runs again", func() bool { return c.countStarts()["cruncher"] > starts["cruncher"] })
	c.Stop()
}

// checkStarts ends the test unless each program was started exactly as often as want says.
func (c cluster) checkStarts(want map[string]int) {
	c.T.Helper()
	if got := c.countStarts(); !maps.Equal(got, want) {
		c.T.Fatalf("starts: got %v, want %v", got, want)
	}
}
