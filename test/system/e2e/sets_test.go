package e2e

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/ptytest"
	"github.com/supvisors/supvisors/rpc"
)

const fleetOptions = "[supervisord]\nfleet=true\nstate_dir=@DIR@/state\n"

// takesSets is the configuration of a daemon without programs of its own.
var takesSets = strings.Replace(basics, "[supervisord]\n", fleetOptions, 1)

// versioned returns a program that appends its version to the file NAME.starts. It stays STARTING while the node has a file hold.VERSION.
func versioned(name string, n int) string {
	return fmt.Sprintf(`[program:%[1]s]
command=/bin/sh -c "echo %[2]d >> %%(here)s/%[1]s.starts && exec @SELF@ play idle"
ready_check=/bin/sh -c "tail -1 %%(here)s/%[1]s.starts | grep -qx %[2]d && test ! -e %%(here)s/hold.%[2]d"
`, name, n)
}

// awaitVersions waits until a versioned program has started in these versions, and in no others.
func awaitVersions(h *daemontest.Host, name, versions string) {
	h.T.Helper()
	starts := func() string { return strings.Join(strings.Fields(h.Read(name+".starts")), " ") }
	h.Until(name+" has started as "+versions, func() bool { return len(starts()) >= len(versions) })
	if got := starts(); got != versions {
		h.T.Fatalf("%s has started as %s, want %s", name, got, versions)
	}
}

func removeFile(h *daemontest.Host, name string) {
	h.T.Helper()
	if err := os.Remove(h.Path(name)); err != nil {
		h.T.Fatal(err)
	}
}

// beginRollout begins the roll-out of a set with one file. Without an option soak, there is none.
func beginRollout(h *daemontest.Host, conf string, options ...rpc.Member) (r ops.Rollout) {
	h.T.Helper()
	if !slices.ContainsFunc(options, func(m rpc.Member) bool { return m.Name == "soak" }) {
		options = append(options, rpc.Member{Name: "soak", Value: 0})
	}
	h.MustCall(&r, "ops.apply", rpc.Map(options), map[string]any{"a.conf": h.Expand(conf)})
	return r
}

// awaitRollout waits until a roll-out has ended in a state, and returns its lines.
func awaitRollout(h *daemontest.Host, r ops.Rollout, state string) string {
	h.T.Helper()
	options := map[string]any{"set": r.Name, "serial": r.Serial}
	if r.Set == 0 {
		options["release"] = r.Name
	}
	h.Until("the roll-out has ended", func() bool { return h.Call(&r, "ops.rollout", options) == nil && r.State != "running" })
	lines := strings.Join(r.Lines, "\n")
	if r.State != state {
		h.T.Fatalf("the roll-out is %s, want %s:\n%s", r.State, state, lines)
	}
	return lines
}

func applySet(h *daemontest.Host, conf string, options ...rpc.Member) {
	h.T.Helper()
	awaitRollout(h, beginRollout(h, conf, options...), "done")
}

// awaitSetNumbers waits until the rows of fleet have these numbers, and none differs.
func awaitSetNumbers(h *daemontest.Host, numbers ...int) {
	h.T.Helper()
	h.Until(fmt.Sprint("the nodes use the sets ", numbers), func() bool {
		var f ops.FleetStatus
		return h.Call(&f, "ops.fleet") == nil && slices.EqualFunc(f.Nodes, numbers, func(n ops.NodeSet, want int) bool { return n.Set == want && n.Differs == "" })
	})
}

// newFleet starts a cluster whose nodes take sets and have no programs.
func newFleet(t *testing.T, n int, more string) (c *daemontest.Cluster, master int) {
	c = newCluster(t, n)
	var all []int
	for i, node := range c.Nodes {
		conf, _, _ := strings.Cut(node.Read("conf"), "[group:app]")
		node.Write("conf", strings.Replace(conf, "[supervisord]\n", fleetOptions, 1)+"cluster_secret=s\n"+more)
		c.Start(i)
		all = append(all, i)
	}
	identifier := c.AwaitAgreement(all...)
	return c, slices.IndexFunc(c.Nodes, func(n *daemontest.Daemon) bool { return identifier == "127.0.0.1:"+n.Port })
}

func TestNamedSets(t *testing.T) {
	t.Parallel()
	h, shop := daemontest.NewHost(t), rpc.Member{Name: "set", Value: "shop"}
	h.Write("conf", takesSets)
	defer h.Start().Stop()
	applySet(h, versioned("web", 1))
	applySet(h, versioned("cart", 1), shop)
	applySet(h, versioned("cart", 2), shop)
	awaitSetNumbers(h, 1, 2)
	err := h.Call(nil, "ops.apply", rpc.Map{shop}, map[string]any{"b.conf": h.Expand("\n" + versioned("web", 2))})
	has(t, "a section of another set", fmt.Sprint(err), "b.conf:2", "sets/main/1/a.conf:1 has this section too")

	var back ops.Rollout
	h.MustCall(&back, "ops.apply", map[string]any{"set": "shop", "back": 0, "soak": 0})
	has(t, "back", awaitRollout(h, back, "done"), "set 3 of shop is in use")
	awaitVersions(h, "cart", "1 2 1")
	applySet(h, "", shop)
	awaitVersions(h, "web", "1")
	if pidInState(h, "cart", "RUNNING") != 0 || pidInState(h, "web", "RUNNING") == 0 {
		t.Error("an empty set must remove its own programs, and no others")
	}
}

func TestPlanIsOvertaken(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	defer h.Start().Stop()
	var plan ops.SetPlan
	files := map[string]any{"a.conf": h.Expand(versioned("web", 1))}
	h.MustCall(&plan, "ops.plan_set", map[string]any{}, files)
	applySet(h, versioned("web", 2))
	has(t, "apply", fmt.Sprint(h.Call(nil, "ops.apply", map[string]any{"plan": plan.ID}, files)), "another roll-out has run since the plan was made")
	awaitSetNumbers(h, 1)
	awaitVersions(h, "web", "2")
}

// TestSetLeavesOwnChanges: a change of the node's own files waits for an update.
func TestSetLeavesOwnChanges(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets+versioned("own", 1))
	defer h.Start().Stop()
	pid := awaitRunning(h, "own")
	h.Write("conf", takesSets+versioned("own", 2))
	applySet(h, versioned("web", 1))
	if awaitRunning(h, "own") != pid {
		t.Error("the set has restarted a program of the node")
	}
}

// TestSetIsInterrupted: a complete set outlasts the daemon. A set in its soak is withdrawn, and its program does not start a second time.
// After an upgrade in place, the soak continues until a user ends it.
func TestSetIsInterrupted(t *testing.T) {
	t.Parallel()
	for method, starts := range map[string]string{"kill": "1 1", "kill and keep": "1", "supervisor.restart": "1 1", "ops.upgrade": "1"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			if h.Write("conf", takesSets); method == "kill and keep" {
				h.Write("conf", strings.Replace(takesSets, "fleet=true", "fleet=true\nleftovers=keep", 1))
			}
			d := h.Start()
			interrupt := func(n int) {
				switch method {
				case "kill", "kill and keep":
					d.Kill()
					d = h.Start()
				case "ops.upgrade":
					h.MustCall(nil, method)
					h.AwaitLog("supervisord upgraded from", n)
				default:
					h.MustCall(nil, method)
					h.AwaitLog("supervisord started with pid", n+1)
				}
			}
			applySet(h, versioned("web", 1))
			interrupt(1)
			awaitVersions(h, "web", starts)
			awaitRunning(h, "web")
			awaitSetNumbers(h, 1)

			r := beginRollout(h, versioned("web", 2), rpc.Member{Name: "soak", Value: 3600})
			awaitVersions(h, "web", starts+" 2")
			awaitRunning(h, "web")
			interrupt(2)
			cause := "in the middle of it"
			if method == "ops.upgrade" {
				h.AwaitLog("continues after the upgrade", 1)
				h.MustCall(nil, "ops.apply", map[string]any{"back": 0})
				cause = "a rollback was requested with --back"
			}
			has(t, "the roll-out", awaitRollout(h, r, "back"), cause, "set 2 is withdrawn; set 1 is in use")
			awaitVersions(h, "web", starts+" 2 1")
			awaitRunning(h, "web")
			awaitSetNumbers(h, 1)
			applySet(h, versioned("web", 3))
			awaitSetNumbers(h, 3)
			d.Stop()
		})
	}
}

func TestMasterIsLostInRollout(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 3, "")
	others := slices.Delete(slices.Clone(c.Nodes), master, master+1)
	others[0].Write("hold.1", "")
	r := beginRollout(others[1].Host, versioned("web", 1), rpc.Member{Name: "first", Value: fmt.Sprint("node", master+1)})
	awaitVersions(others[0].Host, "web", "1")
	c.Nodes[master].Kill()
	removeFile(others[0].Host, "hold.1")
	awaitRollout(others[1].Host, r, "done")
	awaitVersions(others[1].Host, "web", "1")

	c.Start(master)
	awaitVersions(c.Nodes[master].Host, "web", "1 1")
	c.AwaitAgreement(0, 1, 2)
	awaitSetNumbers(others[0].Host, 1, 1, 1)
	c.Stop()
}

func TestNodeIsLostWhileItChanges(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, "")
	lost, stays := 1-master, c.Nodes[master]
	applySet(stays.Host, versioned("web", 1))
	c.Nodes[lost].Write("hold.2", "")
	r := beginRollout(stays.Host, versioned("web", 2), rpc.Member{Name: "first", Value: fmt.Sprint("node", master+1)})
	awaitVersions(c.Nodes[lost].Host, "web", "1 2")
	c.Nodes[lost].Kill()
	has(t, "the roll-out", awaitRollout(stays.Host, r, "back"), fmt.Sprintf("node%d: the node was lost", lost+1))
	awaitVersions(stays.Host, "web", "1 2 1")

	c.Start(lost)
	awaitVersions(c.Nodes[lost].Host, "web", "1 2 1")
	c.AwaitAgreement(0, 1)
	awaitSetNumbers(stays.Host, 1, 1)
	c.Stop()
}

func TestNewNodeGetsSets(t *testing.T) {
	t.Parallel()
	first, late := fleetNode(t, "first"), fleetNode(t, "late")
	for _, n := range []*daemontest.Daemon{first, late} {
		n.Write("conf", strings.Replace(n.Read("conf"), "[supervisord]\n", "[supervisord]\nfleet=true\n", 1))
	}
	first.MustRun("cluster", "init", "-c", first.Path("conf"), "--yes")
	defer first.Start().Stop()
	first.Until("the first node is the Master", func() bool {
		var master struct {
			Nick string `xmlrpc:"nick_identifier"`
		}
		return first.Call(&master, "supvisors.get_master_identifier") == nil && master.Nick == "first"
	})
	applySet(first.Host, versioned("web", 1))
	applySet(first.Host, versioned("web", 2))
	applySet(first.Host, versioned("cart", 1)+"nodes=la*\n", rpc.Member{Name: "set", Value: "shop"})
	late.MustRun("join", newJoinToken(first.Host, 1), "-c", late.Path("conf"), "--yes")
	defer late.Start().Stop()
	awaitVersions(late.Host, "web", "2")
	awaitVersions(late.Host, "cart", "1")
	awaitSetNumbers(first.Host, 2, 2, 1, 1)
}

// TestManagedApplicationRollsBack: the rules of the nodes manage app, and have the cluster restart its program when it
// fails.
func TestManagedApplicationRollsBack(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	const group, options = "[group:app]\nprograms=only\n", "autostart=false\nautorestart=false\nstartretries=0\n"
	runsOnce := func() {
		t.Helper()
		c.AwaitAgreement(0, 1)
		c.Until("app runs on one node", func() bool {
			return (pidInState(c.Nodes[0].Host, "app:only", "RUNNING") == 0) != (pidInState(c.Nodes[1].Host, "app:only", "RUNNING") == 0)
		})
	}
	applySet(c.Nodes[0].Host, group+versioned("only", 1)+options)
	runsOnce()
	r := beginRollout(c.Nodes[0].Host, group+"[program:only]\ncommand=/bin/sh -c \"echo no database && exit 1\"\nstartsecs=60\n"+options)
	has(t, "the roll-out", awaitRollout(c.Nodes[0].Host, r, "back"), "app:only", "no database")
	runsOnce()
	awaitSetNumbers(c.Nodes[1].Host, 1, 1)
	c.Stop()
}

func TestRolloutWaitsForLock(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 1, "[rest:device]\napis=device\nport=127.0.0.1:"+porttest.Free(t, 1)[0]+"\n[device]\nlock_dir=@DIR@/locks\n")
	n := c.Nodes[0]
	applySet(n.Host, versioned("web", 1))
	if err := os.MkdirAll(n.Path("locks/web"), 0o700); err != nil {
		t.Fatal(err)
	}
	n.Write("locks/web/updates.lock", "")
	n.Until("the node has noticed the lock", func() bool { return len(newPage(n).snapshot().Nodes[0].Locks) > 0 })
	r := beginRollout(n.Host, versioned("web", 2))
	n.AwaitLog("the roll-out waits for the update lock of web", 1)
	awaitVersions(n.Host, "web", "1")
	removeFile(n.Host, "locks/web/updates.lock")
	awaitRollout(n.Host, r, "done")
	awaitVersions(n.Host, "web", "1 2")
	c.Stop()
}

func TestTemplatesAndRecipientsOfSet(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets+"[program:fails]\ncommand=/bin/false\nautostart=false\nstartretries=0\nstartsecs=60\n")
	defer h.Start().Stop()
	for _, name := range []string{"first", "second"} {
		var r ops.Rollout
		h.MustCall(&r, "ops.apply", map[string]any{}, map[string]any{"peers.tmpl": name, "a.conf": "[template:peers]\nsource=peers.tmpl\ntarget=%(here)s/peers\n" +
			"[notify:ops]\nwhen=fatal\ngather=0\ncommand=/bin/sh -c \"cat >> %(here)s/" + name + "\"\n"})
		awaitRollout(h, r, "done")
		awaitFile(h, "peers", name)
		h.MustCall(nil, "supervisor.startProcess", "fails", false)
		h.Until("the "+name+" recipient has a message", func() bool { return strings.Contains(h.Read(name), "fails") })
	}
}

// shell is supervisorctl for a host.
type shell struct {
	*daemontest.Host
	control string
}

// command returns supervisorctl, which writes its output to the file "shell".
func (s shell) command(args ...string) *exec.Cmd {
	out, err := os.Create(s.Path("shell"))
	if err != nil {
		s.T.Fatal(err)
	}
	s.T.Cleanup(func() { out.Close() })
	cmd := exec.CommandContext(s.T.Context(), s.control, append([]string{"-s", "unix://" + s.Path("sock")}, args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.Dir, out, out
	return cmd
}

// says runs supervisorctl, and checks its exit status and its output.
func (s shell) says(args string, code int, wanted ...string) {
	s.T.Helper()
	cmd := s.command(strings.Fields(args)...)
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		s.T.Fatalf("%s: %v, want status %d:\n%s", args, err, code, s.Read("shell"))
	}
	has(s.T, args, s.Read("shell"), wanted...)
}

// advises runs supervisorctl with a terminal as its standard error. It checks the exit status, and checks and returns
// the text on that terminal.
func (s shell) advises(args string, code int, wanted ...string) string {
	s.T.Helper()
	master, slave := ptytest.Open(s.T)
	cmd := s.command(strings.Fields(args)...)
	cmd.Stderr = slave
	err := cmd.Run()
	slave.Close()
	advice, _ := io.ReadAll(master) // A closed terminal ends with EIO.
	if cmd.ProcessState.ExitCode() != code {
		s.T.Fatalf("%s: %v, want status %d:\n%s%s", args, err, code, s.Read("shell"), advice)
	}
	has(s.T, args, string(advice), wanted...)
	return string(advice)
}

func TestSetsInShell(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	open := func(t *testing.T) (shell, *daemontest.Daemon) {
		t.Parallel()
		s := shell{daemontest.NewHost(t), control}
		s.Write("conf", takesSets)
		if err := os.Mkdir(s.Path("deploy"), 0o700); err != nil {
			t.Fatal(err)
		}
		return s, s.Start()
	}
	t.Run("wait", func(t *testing.T) {
		s, d := open(t)
		defer d.Stop()
		s.Write("hold.1", "")
		beginRollout(s.Host, versioned("web", 1))
		s.Write("deploy/a.conf", versioned("cart", 2))
		const apply = "apply deploy --set shop --yes --soak 0 --wait "
		s.says(apply+"1s", 1, "error: set 1 is being rolled out")
		waiting := s.command(strings.Fields(apply + "10m")...)
		if err := waiting.Start(); err != nil {
			t.Fatal(err)
		}
		s.Until("the second one waits", func() bool { return strings.Contains(s.Read("shell"), "waiting: set 1 is being rolled out") })
		removeFile(s.Host, "hold.1")
		if err := waiting.Wait(); err != nil {
			t.Fatal(err, s.Read("shell"))
		}
		awaitVersions(s.Host, "cart", "2")
		s.says("fleet", 0, "set=shop")
	})
	t.Run("passwords", func(t *testing.T) {
		s, d := open(t)
		defer d.Stop()
		s.Write("deploy/a.conf", versioned("web", 1)+"environment=DB_PASSWORD=hunter2,DB=\"pg://ann:hunter2@db/shop\",PASSES=3\n")
		warnings := []string{"a.conf:4", "DB_PASSWORD looks like a password", "DB looks like a password", "secret_env"}
		s.says("apply --plan deploy", 3, warnings...)
		plan := s.Read("shell")
		s.says("apply deploy --yes --soak 0", 0)
		checked := s.Run("check", "-c", s.Path("conf")).Stdout
		if has(t, "check", checked, warnings...); strings.Contains(plan+checked, "hunter2") || strings.Contains(plan+checked, "PASSES") {
			t.Errorf("a value is quoted, or a harmless variable is named:\n%s%s", plan, checked)
		}
	})
	t.Run("backup", func(t *testing.T) {
		s, d := open(t)
		copies := rpc.Member{Name: "set", Value: "copies"} // the backup leaves out another folder of that name
		applySet(s.Host, versioned("web", 1), copies)
		applySet(s.Host, versioned("web", 2), copies)
		s.says("backup saved", 0)
		d.Stop()
		other := shell{daemontest.NewHost(t), control}
		other.Write("conf", takesSets)
		other.MustRun("restore", "-c", other.Path("conf"), s.Path("saved"))
		defer other.Start().Stop()
		awaitRunning(other.Host, "web")
		other.says("apply --back --set copies --yes --soak 0", 0, "set 3 of copies is in use")
		awaitVersions(other.Host, "web", "2 1")
	})
	t.Run("options that wait", func(t *testing.T) {
		s, d := open(t)
		defer d.Stop()
		s.Write("conf", strings.Replace(takesSets, "fleet=true", "fleet=false", 1)+"[notify:ops]\ncommand=/bin/true\n")
		s.says("plan", 0, "after a reload [supervisord]: fleet")
		plan := s.Read("shell")
		advice := s.advises("update", 0, "[supervisord] fleet is not applied yet")
		if strings.Contains(plan+advice+s.Read("shell"), "notify") {
			t.Errorf("a recipient needs no reload:\n%s%s%s", plan, advice, s.Read("shell"))
		}
	})
}

// TestSetsOfOthers: the daemon takes no programs from a state folder that other users can write, and starts without a set that is lost.
func TestSetsOfOthers(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(*daemontest.Host) error{
		"open": func(h *daemontest.Host) error { return os.Chmod(h.Path("state"), 0o777) },
		"lost": func(h *daemontest.Host) error { return os.RemoveAll(h.Path("state/sets/main/1")) },
	} {
		h := daemontest.NewHost(t)
		h.Write("conf", takesSets+versioned("own", 1))
		d := h.Start()
		applySet(h, versioned("web", 1))
		d.Stop()
		if err := damage(h); err != nil {
			t.Fatal(err)
		}
		d = h.Start()
		if awaitRunning(h, "own"); h.Call(nil, "supervisor.getProcessInfo", "web") == nil {
			t.Errorf("%s: the daemon has the program of the set", name)
		}
		d.Stop()
	}
}
