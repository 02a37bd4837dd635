package upgrade

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// plantRules puts the migration and the console on node1, which is the first Master. The success of the migration is
// valid for the whole cluster, whereas that of the mount is tied to node2.
const plantRules = `<root>
  <application name="plant">
    <start_sequence>1</start_sequence>
    <programs>
      <program name="mount">
        <identifiers>node2</identifiers><start_sequence>1</start_sequence>
        <wait_exit>true</wait_exit><required>true</required>
      </program>
      <program name="db"><identifiers>node2</identifiers><start_sequence>2</start_sequence></program>
      <program name="migrate">
        <identifiers>node1,node2,node3</identifiers><start_sequence>3</start_sequence>
        <wait_exit>true</wait_exit><required>true</required>
      </program>
      <program name="console"><identifiers>node1</identifiers><start_sequence>4</start_sequence></program>
    </programs>
  </application>
  <application name="radar">
    <start_sequence>2</start_sequence>
    <partition_policy>QUORUM</partition_policy>
    <programs>
      <program name="antenna"><identifiers>node3,node2,node1</identifiers><start_sequence>1</start_sequence></program>
    </programs>
  </application>
</root>`

const plantConfig = `[group:plant]
programs=mount,db,migrate,console
[program:mount]
command=/bin/sh -c "echo mount >>@DIR@/starts"
autostart=false
autorestart=false
startsecs=0
[program:db]
command=/bin/sh @DIR@/program db
autostart=false
startsecs=0
[program:migrate]
command=/bin/sh -c "echo migrate >>@DIR@/starts"
autostart=false
autorestart=false
startsecs=0
[program:console]
command=/bin/sh @DIR@/program console
autostart=false
startsecs=0
[group:radar]
programs=antenna
[program:antenna]
command=/bin/sh @DIR@/program antenna
stopwaitsecs=0
autostart=false
startsecs=0
`

// ledgerConfig is completed with a user. Each deploy overwrites the app's data with its version.
const ledgerConfig = `[app:ledger]
path=%%(ENV_NODE_DIR)s/ledger
user=%d
nodes=node2
shared=data/
sticky=true
prepare_once=cp version data/rows
[program:writer]
command=/bin/sh @DIR@/program writer
exclusive=true
stopwaitsecs=0
startsecs=0
`

const ledgerRows = "ledger/current/data/rows"

// TestUpgradeWithRulesAndSnapshot upgrades a cluster with a rules application, its finished steps, two exclusive
// programs and a snapshot, and takes nodes back. No program may restart, and no step may run again.
//
// A node cannot renew its leases while it changes its binary, which takes seconds on a busy machine. The exclusive
// programs have stopwaitsecs=0, so that the node need not reserve a part of the lease for stopping them.
func TestUpgradeWithRulesAndSnapshot(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")
	daemon := filepath.Join(current, "supvisors")

	c := formCluster(t, released)
	c.Shared.Write("program", program)
	c.remote(oldCtl, "deploy", c.writeLedger("v1"), "--soak", "0")
	var snapshots []string
	update := c.writeLedger("v2")
	c.Until("a deploy has taken a snapshot, which it skips if the machine is too busy", func() bool {
		c.Nodes[1].Write(ledgerRows, "v1")
		c.remote(oldCtl, "deploy", update, "--soak", "0")
		snapshots = c.listSnapshots(oldCtl, 1)
		return len(snapshots) > 0
	})
	c.remote(oldCtl, "apply", c.writePlant(), "--yes", "--soak", "0")
	c.Until("the last program of the rules runs", func() bool { return c.countStarts()["antenna"] > 0 })
	master := c.AwaitAgreement(0, 1, 2)
	want := activity{pids: c.pids(), starts: c.countStarts(), tokens: c.fencingTokens()}
	if want.starts["mount"] != 1 || want.starts["migrate"] != 1 {
		t.Fatalf("starts before the upgrade: got %v, want one of each step", want.starts)
	}
	if len(want.tokens) != 2 {
		t.Fatalf("leases before the upgrade: got %v, want two", want.tokens)
	}

	install := func(i int, binary string) {
		t.Logf("node%d changes to %s", i+1, binary)
		c.ctl(oldCtl, i, "upgrade", binary)
		c.checkBinary(c.Nodes[i], binary)
		if got := c.AwaitAgreement(0, 1, 2); got != master {
			t.Fatalf("Master: got %s, want %s", got, master)
		}
		c.checkActivity(want)
		if got := c.listSnapshots(newCtl, i); !slices.Equal(got, snapshots) {
			t.Fatalf("snapshots: got %v, want %v", got, snapshots)
		}
	}
	for i := range c.Nodes {
		install(i, daemon)
	}
	for i := range 2 { // These are the Master, and the node with the app's data.
		install(i, filepath.Join(released, "supvisors"))
		install(i, daemon)
	}

	t.Log("the Master, which has run the migration, stops")
	c.Nodes[0].Stop()
	if got := c.AwaitAgreement(1, 2); got == master {
		t.Fatalf("the Master is still %s", got)
	}

	t.Log("the node returns, and the new Master starts the console without the steps before it")
	c.Nodes[0].Binary = daemon
	c.Start(0)
	c.Until("the console runs again", func() bool { return c.countStarts()["console"] > 1 })
	c.AwaitAgreement(0, 1, 2)
	want.starts["console"]++
	for _, name := range []string{"node1 local", "node1 console"} {
		want.pids[name] = c.pids()[name]
	}
	c.checkActivity(want)

	t.Log("the snapshot of the old release brings back the data from before the last deploy")
	c.checkLedger("v2")
	c.remote(newCtl, "data", "restore", "ledger", "--from", snapshots[0], "--yes")
	c.checkLedger("v1")
	c.expect(newCtl, 1, []string{"status", "ledger:writer"}, 0, "RUNNING")
	c.Stop()
}

// An activity describes what runs and has run in a cluster. A program that stops changes the pids, and a second copy
// changes the starts, however briefly it runs.
type activity struct {
	pids   map[string]int
	starts map[string]int
	tokens map[string]int64
}

// checkActivity ends the test unless the cluster has exactly the given activity.
func (c cluster) checkActivity(want activity) {
	c.T.Helper()
	c.checkStarts(want.starts)
	if got := c.pids(); !maps.Equal(got, want.pids) {
		c.T.Fatalf("pids: got %v, want %v", got, want.pids)
	}
	// A new daemon lists the leases only after the voters have sent it their table.
	var got map[string]int64
	c.Until("all leases are listed", func() bool {
		got = c.fencingTokens()
		return len(got) >= len(want.tokens)
	})
	if !maps.Equal(got, want.tokens) {
		c.T.Fatalf("fencing tokens: got %v, want %v", got, want.tokens)
	}
}

// writePlant writes a set with the rules applications, and returns its folder.
func (c cluster) writePlant() string {
	c.T.Helper()
	if err := os.Mkdir(c.Shared.Path("set"), 0o755); err != nil {
		c.T.Fatal(err)
	}
	c.Shared.Write("set/plant.conf", plantConfig)
	c.Shared.Write("set/rules.xml", plantRules)
	return c.Shared.Path("set")
}

// writeLedger writes a version of the app ledger, and returns its folder.
func (c cluster) writeLedger(version string) string {
	c.T.Helper()
	folder := c.writeApp(version)
	c.Shared.Write(version+"/supvisors.conf", fmt.Sprintf(ledgerConfig, os.Getuid()))
	return folder
}

// checkLedger checks the data of the app ledger.
func (c cluster) checkLedger(want string) {
	c.T.Helper()
	if got := c.Nodes[1].Read(ledgerRows); got != want {
		c.T.Errorf("data of the ledger: got %q, want %q", got, want)
	}
}

var snapshotName = regexp.MustCompile(`snapshot-\d+-node\d`)

// listSnapshots returns the names of the ledger's snapshots that a node lists, newest first.
func (c cluster) listSnapshots(ctl string, index int) []string {
	c.T.Helper()
	return snapshotName.FindAllString(c.ctl(ctl, index, "data", "ledger"), -1)
}
