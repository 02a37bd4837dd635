package upgrade

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// crewConfig has two replicas and a managed program. Each process has its name in its arguments.
const crewConfig = `[program:worker]
command=/bin/sh -c "sleep 100000; :" crew-%(process_num)d
replicas=2
startsecs=0
stopasgroup=true
[group:site]
programs=web
[program:web]
command=/bin/sh -c "sleep 100000; :" crew-web
autostart=false
startsecs=0
stopasgroup=true
`

const crewRules = `<root><application name="site">
  <start_sequence>1</start_sequence>
  <running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
  <programs><program name="web"><start_sequence>1</start_sequence></program></programs>
</application></root>`

var crew = []string{"crew-0", "crew-1", "crew-web"}

// electionDelay is longer than a starting node without the gate waits for its peers before it elects itself.
const electionDelay = 20 * time.Second

// A mixedCluster is formed by a release that is too old, and runs the crew.
type mixedCluster struct {
	cluster
	// older, previous and current are the folders with the binaries of each release.
	older, previous, current string
	// refusal is the message about a node of the older release, without the node's name.
	refusal string
}

// withEachOlderRelease runs a parallel subtest for each release of olderReleases. The tests mostly wait.
func withEachOlderRelease(t *testing.T, test func(t *testing.T, c mixedCluster)) {
	for release, commit := range olderReleases {
		t.Run(release, func(t *testing.T) {
			c := mixedCluster{
				older:    buildRelease(t, commit),
				previous: buildRelease(t, previousRelease),
				current:  t.TempDir(),
				refusal:  " runs " + release + ", and this release works only with 0.7",
			}
			t.Parallel()
			buildtest.Programs(t, c.current, "supvisors", "supervisorctl")
			c.cluster = formCluster(t, c.older)
			if err := os.Mkdir(c.Shared.Path("set"), 0o755); err != nil {
				t.Fatal(err)
			}
			c.Shared.Write("set/crew.conf", crewConfig)
			c.Shared.Write("set/rules.xml", crewRules)
			c.remote(ctlIn(c.older), "apply", c.Shared.Path("set"), "--yes", "--soak", "0")
			c.awaitCrew()
			test(t, c)
		})
	}
}

// TestStartingNodeWaitsForOlderNodes installs the present code on one node of a cluster that is too old.
func TestStartingNodeWaitsForOlderNodes(t *testing.T) {
	withEachOlderRelease(t, func(t *testing.T, c mixedCluster) {
		t.Log("neither client can upgrade an older daemon in place")
		pids := c.pids()
		upgrade := []string{"upgrade", daemonIn(c.current)}
		c.expect(ctlIn(c.current), 0, upgrade, 75, "the daemon"+c.refusal)
		c.expect(ctlIn(c.older), 0, upgrade, 1, "the daemon"+c.refusal)
		c.checkBinary(c.Nodes[0], daemonIn(c.older))
		c.Nodes[0].AwaitLog("returning to the previous binary: the daemon"+c.refusal, 1)
		c.AwaitAgreement(0, 1, 2)
		if got := c.pids(); !maps.Equal(got, pids) {
			t.Fatalf("pids: got %v, want %v", got, pids)
		}

		t.Log("a node restarts with the present code, and runs only its own program")
		c.Nodes[0].Stop()
		c.AwaitAgreement(1, 2)
		c.boot(0, c.current)
		message := "node2" + c.refusal
		c.Nodes[0].AwaitLog(message+": install 0.7 here, or stop all older nodes", 1)
		c.watchCrew(electionDelay)
		c.expect(ctlIn(c.current), 0, []string{"sstate"}, 0, "SYNCHRONIZATION", message)
		c.expect(ctlIn(c.current), 0, []string{"doctor"}, 2, message)
		c.expect(ctlIn(c.current), 0, []string{"status", "local"}, 0, "RUNNING")
		c.AwaitAgreement(1, 2)

		t.Log("with the previous release, the node joins, but cannot upgrade beside the older nodes")
		c.ctl(ctlIn(c.current), 0, "upgrade", daemonIn(c.previous))
		c.AwaitAgreement(0, 1, 2)
		c.expect(ctlIn(c.current), 0, upgrade, 75, message)
		c.expect(ctlIn(c.previous), 0, upgrade, 1, "runs a release before 0.7")
		c.checkBinary(c.Nodes[0], daemonIn(c.previous))
		c.AwaitAgreement(0, 1, 2)
		c.awaitCrew()

		t.Log("the waiting node takes over only when the last older node is gone")
		c.Nodes[0].Stop()
		master := c.indexOf(c.AwaitAgreement(1, 2))
		c.boot(0, c.current)
		c.Nodes[0].AwaitLog(message, 2)
		c.Nodes[master].KillAll()
		c.watchCrew(electionDelay)
		c.expect(ctlIn(c.current), 0, []string{"sstate"}, 0, "SYNCHRONIZATION")
		c.Nodes[3-master].Stop()
		c.AwaitAgreement(0)
		c.awaitCrew()
		c.Nodes[0].Stop()
	})
}

// TestOperatingClusterRefusesOlderNodes boots hosts that have missed the upgrade of their cluster.
func TestOperatingClusterRefusesOlderNodes(t *testing.T) {
	withEachOlderRelease(t, func(t *testing.T, c mixedCluster) {
		c.Stop()
		c.boot(0, c.current)
		c.boot(1, c.current)
		c.AwaitAgreement(0, 1)
		c.awaitCrew()

		t.Log("an older node boots, and a restarted node rejoins beside it")
		c.boot(2, c.older)
		c.Nodes[0].AwaitLog("node3"+c.refusal, 1)
		c.expect(ctlIn(c.current), 0, []string{"doctor"}, 2, "node3"+c.refusal)
		c.Nodes[1].Stop()
		c.boot(1, c.current)
		master := c.indexOf(c.AwaitAgreement(0, 1))
		survivor := 1 - master

		t.Log("the Master dies and returns with the older release, which then has the majority")
		c.Nodes[master].KillAll()
		c.AwaitAgreement(survivor)
		c.awaitCrew()
		c.boot(master, c.older)
		c.watchCrew(2 * electionDelay)
		if got := c.crewOn(survivor); !slices.Equal(got, crew) {
			t.Fatalf("processes of the new node: got %q, want %q", got, crew)
		}

		t.Log("the older nodes join with the present code")
		for _, i := range []int{master, 2} {
			c.Nodes[i].Stop()
			c.boot(i, c.current)
		}
		c.AwaitAgreement(0, 1, 2)
		c.awaitCrew()
		c.Stop()
	})
}

func ctlIn(folder string) string    { return filepath.Join(folder, "supervisorctl") }
func daemonIn(folder string) string { return filepath.Join(folder, "supvisors") }

// boot starts the node with an index, with the daemon in a folder.
func (c mixedCluster) boot(index int, binaries string) {
	c.Nodes[index].Binary = daemonIn(binaries)
	c.Start(index)
}

// indexOf returns the index of the node with an identifier.
func (c mixedCluster) indexOf(identifier string) int {
	c.T.Helper()
	for i, node := range c.Nodes {
		if strings.HasSuffix(identifier, ":"+node.Port) {
			return i
		}
	}
	c.T.Fatalf("no node has the identifier %q", identifier)
	return 0
}

// crewOn returns the sorted names of the crew's processes on the nodes with some indexes, as the kernel lists them.
func (c mixedCluster) crewOn(indexes ...int) (names []string) {
	for _, i := range indexes {
		for _, pid := range c.Nodes[i].Processes() {
			command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // A process that has ended reads as empty.
			args := strings.Split(string(command), "\x00")
			// Between its fork and its exec, a child of the shell has the shell's arguments, but no group of its own.
			if group, _ := syscall.Getpgid(pid); group == pid && len(args) > 3 && slices.Contains(crew, args[3]) {
				names = append(names, args[3])
			}
		}
	}
	slices.Sort(names)
	return names
}

// awaitCrew waits until each process of the crew runs exactly once.
func (c mixedCluster) awaitCrew() {
	c.T.Helper()
	wait.UntilNoProblem(c.T, c.Shared.Timeout, "each process runs once", func() string {
		if got := c.crewOn(0, 1, 2); !slices.Equal(got, crew) {
			return fmt.Sprintf("got %q", got)
		}
		return ""
	})
}

// watchCrew ends the test if a process runs twice within a period.
func (c mixedCluster) watchCrew(period time.Duration) {
	c.T.Helper()
	var names []string
	runsTwice := func() bool {
		names = c.crewOn(0, 1, 2)
		return len(slices.Compact(slices.Clone(names))) < len(names)
	}
	if wait.Poll(period, runsTwice) {
		c.T.Fatalf("a process runs twice: %q", names)
	}
}
