package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/service"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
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

// started waits until a versioned program has started in these versions, and in no others.
func (p *place) started(name, versions string) {
	p.t.Helper()
	starts := func() string { return strings.Join(strings.Fields(p.read(name+".starts")), " ") }
	p.until(name+" has started as "+versions, func() bool { return len(starts()) >= len(versions) })
	if got := starts(); got != versions {
		p.t.Fatalf("%s has started as %s, want %s", name, got, versions)
	}
}

func (p *place) remove(name string) {
	p.t.Helper()
	if err := os.Remove(p.path(name)); err != nil {
		p.t.Fatal(err)
	}
}

// begin begins the roll-out of a set with one file. Without an option soak, there is none.
func (p *place) begin(conf string, options ...rpc.Member) (r service.Rollout) {
	p.t.Helper()
	if !slices.ContainsFunc(options, func(m rpc.Member) bool { return m.Name == "soak" }) {
		options = append(options, rpc.Member{Name: "soak", Value: 0})
	}
	p.mustCall(&r, "ops.apply", rpc.Map(options), map[string]any{"a.conf": p.fill(conf)})
	return r
}

// ends waits until a roll-out has ended in a state, and returns its lines.
func (p *place) ends(r service.Rollout, state string) string {
	p.t.Helper()
	options := map[string]any{"set": r.Name, "serial": r.Serial}
	if r.Set == 0 {
		options["release"] = r.Name
	}
	p.until("the roll-out has ended", func() bool { return p.call(&r, "ops.rollout", options) == nil && r.State != "running" })
	lines := strings.Join(r.Lines, "\n")
	if r.State != state {
		p.t.Fatalf("the roll-out is %s, want %s:\n%s", r.State, state, lines)
	}
	return lines
}

func (p *place) apply(conf string, options ...rpc.Member) {
	p.t.Helper()
	p.ends(p.begin(conf, options...), "done")
}

// uses waits until the rows of fleet have these numbers, and none differs.
func (p *place) uses(numbers ...int) {
	p.t.Helper()
	p.until(fmt.Sprint("the nodes use the sets ", numbers), func() bool {
		var f service.FleetStatus
		return p.call(&f, "ops.fleet") == nil && slices.EqualFunc(f.Nodes, numbers, func(n service.NodeSet, want int) bool { return n.Set == want && n.Differs == "" })
	})
}

// newFleet starts a cluster whose nodes take sets and have no programs.
func newFleet(t *testing.T, n int, more string) (c *clusterPlace, master int) {
	c = newCluster(t, n)
	var all []int
	for i, node := range c.nodes {
		conf, _, _ := strings.Cut(node.read("conf"), "[group:app]")
		node.write("conf", strings.Replace(conf, "[supervisord]\n", fleetOptions, 1)+"cluster_secret=s\n"+more)
		c.start(i)
		all = append(all, i)
	}
	identifier := c.agreed(all...)
	return c, slices.IndexFunc(c.nodes, func(n *running) bool { return identifier == "127.0.0.1:"+n.port })
}

func (c *clusterPlace) stop() {
	for _, node := range c.nodes {
		node.stop()
	}
}

func TestNamedSets(t *testing.T) {
	t.Parallel()
	p, shop := newPlace(t), rpc.Member{Name: "set", Value: "shop"}
	p.write("conf", takesSets)
	defer p.start().stop()
	p.apply(versioned("web", 1))
	p.apply(versioned("cart", 1), shop)
	p.apply(versioned("cart", 2), shop)
	p.uses(1, 2)
	err := p.call(nil, "ops.apply", rpc.Map{shop}, map[string]any{"b.conf": p.fill("\n" + versioned("web", 2))})
	has(t, "a section of another set", fmt.Sprint(err), "b.conf:2", "sets/main/1/a.conf:1 has this section too")

	var back service.Rollout
	p.mustCall(&back, "ops.apply", map[string]any{"set": "shop", "back": 0, "soak": 0})
	has(t, "back", p.ends(back, "done"), "set 3 of shop is in use")
	p.started("cart", "1 2 1")
	p.apply("", shop)
	p.started("web", "1")
	if p.state("cart", "RUNNING") != 0 || p.state("web", "RUNNING") == 0 {
		t.Error("an empty set must remove its own programs, and no others")
	}
}

func TestPlanIsOvertaken(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", takesSets)
	defer p.start().stop()
	var plan service.SetPlan
	files := map[string]any{"a.conf": p.fill(versioned("web", 1))}
	p.mustCall(&plan, "ops.plan_set", map[string]any{}, files)
	p.apply(versioned("web", 2))
	has(t, "apply", fmt.Sprint(p.call(nil, "ops.apply", map[string]any{"plan": plan.ID}, files)), "another roll-out came after the plan")
	p.uses(1)
	p.started("web", "2")
}

// TestSetLeavesOwnChanges: a change of the node's own files waits for an update.
func TestSetLeavesOwnChanges(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", takesSets+versioned("own", 1))
	defer p.start().stop()
	pid := p.runs("own")
	p.write("conf", takesSets+versioned("own", 2))
	p.apply(versioned("web", 1))
	if p.runs("own") != pid {
		t.Error("the set has restarted a program of the node")
	}
}

// TestSetIsInterrupted: a complete set outlasts the daemon. A set in its soak is withdrawn, and its program does not start a second time.
func TestSetIsInterrupted(t *testing.T) {
	t.Parallel()
	for method, starts := range map[string]string{"kill": "1 1", "kill and keep": "1", "supervisor.restart": "1 1", "ops.upgrade": "1"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			if p.write("conf", takesSets); method == "kill and keep" {
				p.write("conf", strings.Replace(takesSets, "fleet=true", "fleet=true\nleftovers=keep", 1))
			}
			d := p.start()
			interrupt := func(n int) {
				switch method {
				case "kill", "kill and keep":
					d.kill()
					d = p.start()
				case "ops.upgrade":
					p.mustCall(nil, method)
					p.logged("supervisord upgraded from", n)
				default:
					p.mustCall(nil, method)
					p.logged("supervisord started with pid", n+1)
				}
			}
			p.apply(versioned("web", 1))
			interrupt(1)
			p.started("web", starts)
			p.runs("web")
			p.uses(1)

			r := p.begin(versioned("web", 2), rpc.Member{Name: "soak", Value: 3600})
			p.started("web", starts+" 2")
			p.runs("web")
			interrupt(2)
			has(t, "the roll-out", p.ends(r, "back"), "in the middle of it", "set 2 is withdrawn; set 1 is in use")
			p.started("web", starts+" 2 1")
			p.runs("web")
			p.uses(1)
			p.apply(versioned("web", 3))
			p.uses(3)
			d.stop()
		})
	}
}

func TestMasterIsLostInRollout(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 3, "")
	others := slices.Delete(slices.Clone(c.nodes), master, master+1)
	others[0].write("hold.1", "")
	r := others[1].begin(versioned("web", 1), rpc.Member{Name: "first", Value: fmt.Sprint("node", master+1)})
	others[0].started("web", "1")
	c.nodes[master].kill()
	others[0].remove("hold.1")
	others[1].ends(r, "done")
	others[1].started("web", "1")

	c.start(master)
	c.nodes[master].started("web", "1 1")
	c.agreed(0, 1, 2)
	others[0].uses(1, 1, 1)
	c.stop()
}

func TestNodeIsLostWhileItChanges(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, "")
	lost, stays := 1-master, c.nodes[master]
	stays.apply(versioned("web", 1))
	c.nodes[lost].write("hold.2", "")
	r := stays.begin(versioned("web", 2), rpc.Member{Name: "first", Value: fmt.Sprint("node", master+1)})
	c.nodes[lost].started("web", "1 2")
	c.nodes[lost].kill()
	has(t, "the roll-out", stays.ends(r, "back"), fmt.Sprintf("node%d: the node was lost", lost+1))
	stays.started("web", "1 2 1")

	c.start(lost)
	c.nodes[lost].started("web", "1 2 1")
	c.agreed(0, 1)
	stays.uses(1, 1)
	c.stop()
}

func TestNewNodeGetsSets(t *testing.T) {
	t.Parallel()
	first, late := fleetNode(t, "first"), fleetNode(t, "late")
	for _, n := range []*running{first, late} {
		n.write("conf", strings.Replace(n.read("conf"), "[supervisord]\n", "[supervisord]\nfleet=true\n", 1))
	}
	first.must("cluster", "init", "-c", first.path("conf"), "--yes")
	defer first.start().stop()
	first.until("the first node is the Master", func() bool {
		var master struct {
			Nick string `xmlrpc:"nick_identifier"`
		}
		return first.call(&master, "supvisors.get_master_identifier") == nil && master.Nick == "first"
	})
	first.apply(versioned("web", 1))
	first.apply(versioned("web", 2))
	first.apply(versioned("cart", 1)+"nodes=la*\n", rpc.Member{Name: "set", Value: "shop"})
	late.must("join", first.joinToken(1), "-c", late.path("conf"), "--yes")
	defer late.start().stop()
	late.started("web", "2")
	late.started("cart", "1")
	first.uses(2, 2, 1, 1)
}

// TestManagedApplicationGoesBack: the rules of the nodes manage app, and have the cluster restart its program when it fails.
func TestManagedApplicationGoesBack(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	const group, options = "[group:app]\nprograms=only\n", "autostart=false\nautorestart=false\nstartretries=0\n"
	runsOnce := func() {
		t.Helper()
		c.agreed(0, 1)
		c.until("app runs on one node", func() bool {
			return (c.nodes[0].state("app:only", "RUNNING") == 0) != (c.nodes[1].state("app:only", "RUNNING") == 0)
		})
	}
	c.nodes[0].apply(group + versioned("only", 1) + options)
	runsOnce()
	r := c.nodes[0].begin(group + "[program:only]\ncommand=/bin/sh -c \"echo no database && exit 1\"\nstartsecs=60\n" + options)
	has(t, "the roll-out", c.nodes[0].ends(r, "back"), "app:only", "no database")
	runsOnce()
	c.nodes[1].uses(1, 1)
	c.stop()
}

func TestRolloutWaitsForLock(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 1, "[rest:device]\napis=device\nport=127.0.0.1:"+porttest.Free(t, 1)[0]+"\n[device]\nlock_dir=@DIR@/locks\n")
	n := c.nodes[0]
	n.apply(versioned("web", 1))
	if err := os.MkdirAll(n.path("locks/web"), 0o700); err != nil {
		t.Fatal(err)
	}
	n.write("locks/web/updates.lock", "")
	n.until("the node has noticed the lock", func() bool { return len(n.page().snapshot().Nodes[0].Locks) > 0 })
	r := n.begin(versioned("web", 2))
	n.logged("the roll-out waits for the update lock of web", 1)
	n.started("web", "1")
	n.remove("locks/web/updates.lock")
	n.ends(r, "done")
	n.started("web", "1 2")
	c.stop()
}

func TestTemplatesAndRecipientsOfSet(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", takesSets+"[program:fails]\ncommand=/bin/false\nautostart=false\nstartretries=0\nstartsecs=60\n")
	defer p.start().stop()
	for _, name := range []string{"first", "second"} {
		var r service.Rollout
		p.mustCall(&r, "ops.apply", map[string]any{}, map[string]any{"peers.tmpl": name, "a.conf": "[template:peers]\nsource=peers.tmpl\ntarget=%(here)s/peers\n" +
			"[notify:ops]\nwhen=fatal\ngather=0\ncommand=/bin/sh -c \"cat >> %(here)s/" + name + "\"\n"})
		p.ends(r, "done")
		p.holds("peers", name)
		p.mustCall(nil, "supervisor.startProcess", "fails", false)
		p.until("the "+name+" recipient has a message", func() bool { return strings.Contains(p.read(name), "fails") })
	}
}

// shell is supervisorctl for a place.
type shell struct {
	*place
	control string
}

// command returns supervisorctl, which writes its output to the file "shell".
func (s shell) command(args ...string) *exec.Cmd {
	out, err := os.Create(s.path("shell"))
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { out.Close() })
	cmd := exec.CommandContext(s.t.Context(), s.control, append([]string{"-s", "unix://" + s.path("sock")}, args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.dir, out, out
	return cmd
}

// says runs supervisorctl, and checks its exit status and its output.
func (s shell) says(args string, code int, wanted ...string) {
	s.t.Helper()
	cmd := s.command(strings.Fields(args)...)
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		s.t.Fatalf("%s: %v, want status %d:\n%s", args, err, code, s.read("shell"))
	}
	has(s.t, args, s.read("shell"), wanted...)
}

func TestSetsInShell(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	open := func(t *testing.T) (shell, *running) {
		t.Parallel()
		s := shell{newPlace(t), control}
		s.write("conf", takesSets)
		if err := os.Mkdir(s.path("deploy"), 0o700); err != nil {
			t.Fatal(err)
		}
		return s, s.start()
	}
	t.Run("wait", func(t *testing.T) {
		s, d := open(t)
		defer d.stop()
		s.write("hold.1", "")
		s.begin(versioned("web", 1))
		s.write("deploy/a.conf", versioned("cart", 2))
		const apply = "apply deploy --set shop --yes --soak 0 --wait "
		s.says(apply+"1s", 1, "error: set 1 is being rolled out")
		waiting := s.command(strings.Fields(apply + "10m")...)
		if err := waiting.Start(); err != nil {
			t.Fatal(err)
		}
		s.until("the second one waits", func() bool { return strings.Contains(s.read("shell"), "waiting: set 1 is being rolled out") })
		s.remove("hold.1")
		if err := waiting.Wait(); err != nil {
			t.Fatal(err, s.read("shell"))
		}
		s.started("cart", "2")
		s.says("fleet", 0, "set=shop")
	})
	t.Run("passwords", func(t *testing.T) {
		s, d := open(t)
		defer d.stop()
		s.write("deploy/a.conf", versioned("web", 1)+"environment=DB_PASSWORD=hunter2,DB=\"pg://ann:hunter2@db/shop\",PASSES=3\n")
		warnings := []string{"a.conf:4", "DB_PASSWORD looks like a password", "DB looks like a password", "secret_env"}
		s.says("apply --plan deploy", 3, warnings...)
		plan := s.read("shell")
		s.says("apply deploy --yes --soak 0", 0)
		checked := s.run("check", "-c", s.path("conf")).stdout
		if has(t, "check", checked, warnings...); strings.Contains(plan+checked, "hunter2") || strings.Contains(plan+checked, "PASSES") {
			t.Errorf("a value is quoted, or a harmless variable is named:\n%s%s", plan, checked)
		}
	})
	t.Run("backup", func(t *testing.T) {
		s, d := open(t)
		copies := rpc.Member{Name: "set", Value: "copies"} // the backup leaves out another folder of that name
		s.apply(versioned("web", 1), copies)
		s.apply(versioned("web", 2), copies)
		s.says("backup saved", 0)
		d.stop()
		other := shell{newPlace(t), control}
		other.write("conf", takesSets)
		other.must("restore", "-c", other.path("conf"), s.path("saved"))
		defer other.start().stop()
		other.runs("web")
		other.says("apply --back --set copies --yes --soak 0", 0, "set 3 of copies is in use")
		other.started("web", "2 1")
	})
	t.Run("options that wait", func(t *testing.T) {
		s, d := open(t)
		defer d.stop()
		s.write("conf", strings.Replace(takesSets, "fleet=true", "fleet=false", 1)+"[notify:ops]\ncommand=/bin/true\n")
		s.says("plan", 0, "after a reload [supervisord]: fleet")
		plan := s.read("shell")
		if s.says("update", 0, "[supervisord] fleet is not applied yet"); strings.Contains(plan+s.read("shell"), "notify") {
			t.Errorf("a recipient needs no reload:\n%s%s", plan, s.read("shell"))
		}
	})
}

// TestSetsOfOthers: the daemon takes no programs from a state folder that other users can write, and starts without a set that is lost.
func TestSetsOfOthers(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(*place) error{
		"open": func(p *place) error { return os.Chmod(p.path("state"), 0o777) },
		"lost": func(p *place) error { return os.RemoveAll(p.path("state/sets/main/1")) },
	} {
		p := newPlace(t)
		p.write("conf", takesSets+versioned("own", 1))
		d := p.start()
		p.apply(versioned("web", 1))
		d.stop()
		if err := damage(p); err != nil {
			t.Fatal(err)
		}
		d = p.start()
		if p.runs("own"); p.call(nil, "supervisor.getProcessInfo", "web") == nil {
			t.Errorf("%s: the daemon has the program of the set", name)
		}
		d.stop()
	}
}
