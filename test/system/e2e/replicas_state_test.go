package e2e

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// replicated returns the section of an idle program with replicas.
func replicated(name, count string) string {
	return "[program:" + name + "]\ncommand=@SELF@ play idle\nstartsecs=0\nreplicas=" + count + "\n"
}

// replicaHosts holds the daemons of a test of replicas. A single daemon is standalone.
type replicaHosts struct {
	*daemontest.Cluster
	control string
}

func newReplicaHosts(t *testing.T, n int) replicaHosts {
	return replicaHosts{Cluster: daemontest.NewCluster(t, n), control: buildControl(t)}
}

func (c replicaHosts) configure(i int, sections string) {
	if len(c.Nodes) > 1 {
		// The lease outlasts an upgrade in place on a busy machine.
		sections += "[rpcinterface:supvisors]\nsynchro_options=LIST\nownership_lease=20\nsupvisors_list=" + c.List() + "\n"
	}
	c.Nodes[i].Write("conf", basics+sections)
}

func (c replicaHosts) startAll(sections string) {
	for i := range c.Nodes {
		c.configure(i, sections)
		c.Start(i)
	}
}

// run runs supervisorctl on a node, checks its exit status and returns its output.
func (c replicaHosts) run(i, status int, args ...string) string {
	c.T.Helper()
	cmd := exec.CommandContext(c.T.Context(), c.control, append([]string{"-s", "unix://" + c.Nodes[i].Path("sock")}, args...)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		c.T.Fatalf("%s: %v, want status %d:\n%s", args, err, status, out)
	}
	return string(out)
}

// awaitRunning waits until exactly the given processes are RUNNING, and returns their pids. want is a sorted list of
// names with the numbers of their nodes, such as "web_0@1 web_1@2".
func (c replicaHosts) awaitRunning(want string) map[string]int {
	c.T.Helper()
	pids := map[string]int{}
	wait.UntilNoProblem(c.T, timeout, want+" run", func() string {
		clear(pids)
		for i, node := range c.Nodes {
			var infos []struct {
				Name  string `xmlrpc:"name"`
				State string `xmlrpc:"statename"`
				PID   int    `xmlrpc:"pid"`
			}
			_ = node.Call(&infos, "supervisor.getAllProcessInfo") // A daemon that is down runs nothing.
			for _, info := range infos {
				if info.State == "RUNNING" {
					pids[fmt.Sprint(info.Name, "@", i+1)] = info.PID
				}
			}
		}
		if got := strings.Join(slices.Sorted(maps.Keys(pids)), " "); got != want {
			return "running: " + got
		}
		return ""
	})
	return pids
}

func TestReplicasSurviveUpgradeInPlace(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 2} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			t.Parallel()
			c := newReplicaHosts(t, size)
			c.startAll(replicated("web", "1") + "exclusive=true\n")
			c.awaitRunning("web_0@1")
			c.run(0, 0, "scale", "web:web=3")
			c.run(0, 0, "stop", "web:web_2")
			running := fmt.Sprint("web_0@1 web_1@", size)
			before := c.awaitRunning(running)
			if size == 1 {
				c.run(0, 0, "upgrade")
			} else {
				c.run(0, 0, "upgrade", "--nodes", "all")
			}
			has(t, "start", c.run(size-1, 0, "start", "web:web_2"), "web_2: started")
			c.run(0, 0, "scale", "web:web=2")
			if after := c.awaitRunning(running); !maps.Equal(before, after) {
				t.Errorf("the pids have changed from %v to %v", before, after)
			}
			c.Stop()
		})
	}
}

func TestNodeThatRanAloneDropsItsSettings(t *testing.T) {
	t.Parallel()
	c := newReplicaHosts(t, 2)
	web := replicated("web", "1")
	c.startAll(web)
	c.awaitRunning("web_0@1")
	c.run(0, 0, "scale", "web:web=2")
	c.Stop()

	c.Nodes[0].Write("conf", basics+web)
	c.Start(0)
	c.awaitRunning("web_0@1 web_1@1")
	c.run(0, 0, "scale", "web:web=4")
	c.run(0, 0, "stop", "web:web_0")
	c.Nodes[0].Stop()

	c.startAll(web)
	c.Nodes[0].AwaitLog("this node sets aside 2 replica counts", 1)
	c.awaitRunning("web_0@1 web_1@2")
	c.Stop()
}

func TestSettingsFileOfStandaloneDaemon(t *testing.T) {
	t.Parallel()
	const folder, file = "pid.state", "pid.state/replicas.json"
	c := newReplicaHosts(t, 1)
	h := c.Nodes[0].Host
	c.startAll(idle)
	c.awaitRunning("idle@1")
	c.run(0, 0, "upgrade")
	if text := h.Read(file); text != "" {
		t.Errorf("a daemon without replicas has stored %s", text)
	}
	c.configure(0, replicated("web", "1"))
	c.run(0, 0, "update")
	c.run(0, 0, "scale", "web:web=2")
	if info, err := os.Stat(h.Path(file)); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the settings are not private: %v, %v", info, err)
	}
	c.run(0, 0, "backup", h.Path("saved"))

	chmod := func(mode os.FileMode) {
		if err := os.Chmod(h.Path(folder), mode); err != nil {
			t.Fatal(err)
		}
	}
	chmod(0o777) // The daemon writes nothing to a folder that others can write.
	has(t, "stop", c.run(0, 1, "stop", "web:web_0"), "may not survive a restart", "chmod 700")
	chmod(0o700)
	c.Until("the write is repeated", func() bool { return strings.Contains(h.Read(file), "stopped") })

	c.Nodes[0].Signal(syscall.SIGHUP)
	h.AwaitLog("spawned: 'web_1'", 2)
	c.awaitRunning("web_1@1")
	c.Stop()
	h.Write(file, "{")
	c.Start(0)
	c.awaitRunning("web_1@1")
	c.Stop()

	h.MustRun("restore", h.Path("saved"), "-c", h.Path("conf"))
	c.Start(0)
	c.awaitRunning("web_0@1 web_1@1")
	c.Stop()
	if log := h.Read("log"); strings.Contains(log, "Supvisors") || strings.Contains(log, "Master") {
		t.Errorf("the log speaks of a cluster:\n%s", log)
	}
}

func TestExclusiveReplicaAddedLater(t *testing.T) {
	t.Parallel()
	c := newReplicaHosts(t, 3)
	c.startAll("")
	c.AwaitAgreement(0, 1, 2)
	c.configure(2, replicated("db", "1")+"exclusive=true\n") // The other voters lack the program.
	c.run(2, 0, "update")
	c.awaitRunning("db_0@3")
	isOwned := func() bool {
		var owners []struct {
			Name string `xmlrpc:"name"`
		}
		c.Nodes[0].MustCall(&owners, "ops.owners")
		return len(owners) == 1 && owners[0].Name == "db:db_0"
	}
	c.Until("the replica has a lease", isOwned)
	c.run(0, 0, "scale", "db:db=0")
	c.Until("the lease has ended", func() bool { return !isOwned() })
	c.Stop()
}

func TestRebootIsNoStopOfReplicas(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	n := startEdge(t, h, replicated("worker", "1")+"[device]\nallow=reboot\ndry_run=true\nreboot_command=true\n")
	awaitRunning(h, "worker:worker_0")
	if got := n.ask("POST", "/v1/reboot", "", n.key); got.code != 202 {
		t.Fatalf("reboot: %+v", got)
	}
	h.AwaitLog("spawned: 'worker_0'", 2)
	if log := h.Read("log"); strings.LastIndex(log, "spawned: 'worker_0'") < strings.LastIndex(log, "dry run") {
		t.Errorf("the replica has started again before the reboot:\n%s", log)
	}
	if text := h.Read("state/replicas.json"); strings.Contains(text, "worker") {
		t.Errorf("the reboot has stored a request: %s", text)
	}
	n.d.Stop()
}
