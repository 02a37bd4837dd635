package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/operate/dashboard"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

const replicatedPrograms = `[program:web]
command=@SELF@ play idle
startsecs=0
replicas=2
max_per_node=3
port=8000
service=web
[program:agent]
command=@SELF@ play idle
startsecs=0
replicas=all
[program:report]
command=true
schedule=0 3 29 2 *
replicas=1
[template:peers]
source=peers.tmpl
target=peers
`

// forEachReplicaSetup runs a test with replicatedPrograms in the group app: on a standalone daemon, and on three
// nodes with and without rules for another program of that group.
func forEachReplicaSetup(t *testing.T, test func(t *testing.T, nodes []*daemontest.Daemon)) {
	const template = `{{range service "web"}}{{.Port}} {{end}}`
	t.Run("standalone", func(t *testing.T) {
		t.Parallel()
		h := daemontest.NewHost(t)
		h.Write("conf", basics+"username=u\npassword=p\n[group:app]\nprograms=web,agent,report\n"+replicatedPrograms)
		h.Write("peers.tmpl", template)
		d := h.Start()
		defer d.Stop()
		awaitRunningCount(d, 3)
		test(t, []*daemontest.Daemon{d})
	})
	for name, isManaged := range map[string]bool{"managed": true, "unmanaged": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, 3)
			for i, node := range c.Nodes {
				conf := strings.Replace(node.Read("conf"), "programs=only", "programs=only,web,agent,report", 1)
				node.Write("conf", conf+replicatedPrograms)
				node.Write("peers.tmpl", template)
				if !isManaged {
					node.Write("rules.xml", "<root></root>")
				}
				c.Start(i)
				t.Cleanup(node.KillAll)
			}
			c.AwaitAgreement(0, 1, 2)
			awaitRunningCount(c.Nodes[0], 5)
			test(t, c.Nodes)
		})
	}
}

// awaitRunningCount waits until the given number of replicas is both desired and RUNNING.
func awaitRunningCount(d *daemontest.Daemon, want int) {
	d.T.Helper()
	d.Until(fmt.Sprint(want, " replicas run"), func() bool {
		var apps []ops.App
		d.MustCall(&apps, "ops.apps")
		desired, running := 0, 0
		for _, app := range apps {
			for _, program := range app.Programs {
				desired += program.Desired
				running += program.Running
			}
		}
		return desired == want && running == want
	})
}

func setWebCount(d *daemontest.Daemon, count int) error {
	return d.Call(nil, "ops.scale", rpc.Map{{Name: "counts", Value: []string{fmt.Sprint("app:web=", count)}}})
}

// pressButton does what a button of the dashboard does: it asks for the forecast, and runs the job to its end.
func pressButton(d *daemontest.Daemon, action, target, node string) {
	d.T.Helper()
	p := newPage(d)
	request := fmt.Sprintf(`{"action":%q,"target":%q,"node":%q}`, action, target, node)
	if got := p.do("POST", "ui/api/forecast", "["+request+"]"); got.code != http.StatusOK {
		d.T.Errorf("forecast of %s: %d %s", request, got.code, got.text)
	}
	if got := p.do("POST", "ui/api/jobs", request); got.code != http.StatusAccepted {
		d.T.Fatalf("%s: %d %s", request, got.code, got.text)
	}
	var job dashboard.Job
	d.Until(request+" has ended", func() bool {
		jobs := p.snapshot().Jobs
		job = jobs[len(jobs)-1]
		return job.Ended != 0
	})
	if job.State != "done" {
		d.T.Errorf("%s has %s: %s", request, job.State, job.Text)
	}
}

func TestButtonsOfReplicas(t *testing.T) {
	t.Parallel()
	forEachReplicaSetup(t, func(t *testing.T, nodes []*daemontest.Daemon) {
		d := nodes[0]
		all := 2 + len(nodes)
		last := newPage(d).snapshot().Nodes[len(nodes)-1].Nick
		for _, step := range []struct {
			action, target, node string
			running              int
		}{
			{action: "restart", target: "app:web_1", running: all},
			{action: "stop", target: "app:web_1", running: all - 1},
			{action: "restart_group", target: "app", running: all - 1},
			{action: "start", target: "app:web_1", running: all},
			{action: "restart", target: "app:agent", running: all},
			{action: "stop", target: "app:agent", running: 2},
			{action: "start", target: "app:agent", node: last, running: 3},
			{action: "restart", target: "app:agent", node: last, running: 3},
			{action: "start_application", target: "app", running: all},
			{action: "stop", target: "app:agent", node: last, running: all - 1},
			{action: "start", target: "app:agent", running: all},
			{action: "start", target: "app:report_0", running: all},
			{action: "restart_group", target: "app", running: all},
			{action: "restart_application", target: "app", running: all},
			{action: "stop_application", target: "app", running: 0},
			{action: "start_application", target: "app", running: all},
		} {
			t.Log(step.action, step.target)
			pressButton(d, step.action, step.target, step.node)
			awaitRunningCount(d, step.running)
		}
		for _, step := range []struct {
			action, message string
			running         int
		}{
			{action: "stop", message: "stopped", running: all - 1},
			{action: "start", message: "started", running: all},
			{action: "restart", message: "restarted", running: all},
			{action: "restartall", message: "restarted", running: all},
		} {
			link := "index.html?processname=app:agent&action=" + step.action
			got := newPage(d).do("GET", link, "", "Sec-Fetch-Site", "same-origin").head.Get("Location")
			if !strings.Contains(got, step.message) || strings.Contains(got, "ERROR") {
				t.Fatalf("%s leads to %q", link, got)
			}
			awaitRunningCount(d, step.running)
		}
		// The stop of the application must not outlast its start for replicas that are added later.
		if err := setWebCount(d, 3); err != nil {
			t.Error(err)
		}
	})
}

func TestProblemsOfReplicas(t *testing.T) {
	t.Parallel()
	forEachReplicaSetup(t, func(t *testing.T, nodes []*daemontest.Daemon) {
		d := nodes[0]
		diagnose := func() (found []doctor.Problem) {
			d.MustCall(&found, "ops.doctor")
			return slices.DeleteFunc(found, func(p doctor.Problem) bool {
				return !strings.HasPrefix(p.Name, "app:") && p.Check != doctor.Replicas
			})
		}
		if found := diagnose(); len(found) > 0 {
			t.Errorf("healthy replicas have the problems %+v", found)
		}
		p := newPage(d)
		p.listen(`{"stats":[],"logs":[]}`)
		if setWebCount(d, 3*len(nodes)+1) == nil {
			t.Error("a scale beyond max_per_node succeeds")
		}
		if found := diagnose(); len(found) != 1 || !strings.Contains(found[0].Problem, "max_per_node=3") {
			t.Errorf("got the problems %+v, want one that names max_per_node", found)
		}
		p.hears("change", func(data string) bool { return strings.Contains(data, "max_per_node=3") })
		if err := setWebCount(d, 2); err != nil {
			t.Fatal(err)
		}
		p.hears("change", func(data string) bool {
			return strings.Contains(data, `"problems":`) && !strings.Contains(data, `"app":"app"`)
		})
	})
}

func TestServicesOfReplicas(t *testing.T) {
	t.Parallel()
	forEachReplicaSetup(t, func(t *testing.T, nodes []*daemontest.Daemon) {
		d := nodes[0]
		awaitEndpoints := func(count int, lostNode string) {
			want := []string{"8000", "8001", "8002"}[:count]
			d.Until(fmt.Sprint("the service and the template have the ports ", want), func() bool {
				var endpoints []discovery.Endpoint
				d.MustCall(&endpoints, "ops.services", rpc.Map{{Name: "names", Value: []string{"web"}}})
				endpoints = slices.DeleteFunc(endpoints, func(e discovery.Endpoint) bool { return e.Node == lostNode })
				return len(endpoints) == count && slices.Equal(slices.Sorted(strings.FieldsSeq(d.Read("peers"))), want)
			})
		}
		for _, count := range []int{1, 0, 3} {
			if err := setWebCount(d, count); err != nil {
				t.Fatal(err)
			}
			awaitEndpoints(count, "")
		}
		if len(nodes) > 1 {
			nodes[2].KillAll()
			awaitEndpoints(3, "node3")
		}
	})
}
