package upgrade

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// appConfig is completed with a user. Each replica writes its version and the secret to a file named after its pid,
// and the job appends them to the file "reports". The variable NODE_DIR gives each node a folder of its own.
const appConfig = `[app:shop]
path=%%(ENV_NODE_DIR)s/shop
user=%d
[program:web]
command=/bin/sh -c "echo $(cat version) $KEY >@DIR@/replica-$$ && exec sleep 100000"
replicas=2
ready_check=/bin/test -f version
[program:worker]
command=/bin/sh -c "echo $(cat version) $KEY >@DIR@/replica-$$ && exec sleep 100000"
replicas=2
startsecs=0
[program:report]
command=/bin/sh -c "echo $(cat version) $KEY >>@DIR@/reports"
schedule=@every 2s
`

// TestUpgradeWithApp upgrades a cluster that "cluster init" has formed, and operates its app through a saved login.
func TestUpgradeWithApp(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")
	daemon := filepath.Join(current, "supvisors")

	c := formCluster(t, released)
	c.Nodes[0].MustCall(nil, "ops.secret_set", "shop", "KEY", "first-secret")
	c.remote(oldCtl, "deploy", c.writeApp("v1"), "--soak", "0")
	c.remote(oldCtl, "scale", "shop:web=3")
	c.remote(oldCtl, "stop", "shop:worker_1")
	running := []string{"worker_0", "web_0", "web_1", "web_2"}
	c.awaitApp("v1 first-secret", running...)

	t.Log("a new node leads changes in the mixed cluster")
	c.upgradeWithoutRestarts(oldCtl, 0, daemon)
	c.ctl(newCtl, 0, "deploy", c.writeApp("v2"), "--soak", "0")
	c.ctl(newCtl, 0, "scale", "shop:web=4")
	running = append(running, "web_3")
	c.awaitApp("v2 first-secret", running...)

	t.Log("an old node leads changes in the mixed cluster")
	c.upgradeWithoutRestarts(oldCtl, 1, daemon)
	c.Nodes[2].MustCall(nil, "ops.secret_set", "shop", "KEY", "second-secret")
	c.ctl(oldCtl, 2, "deploy", c.writeApp("v3"), "--soak", "0")
	c.awaitApp("v3 second-secret", running...)

	t.Log("a node goes back to the release, and forward again")
	c.upgradeWithoutRestarts(newCtl, 0, filepath.Join(released, "supvisors"))
	c.upgradeWithoutRestarts(oldCtl, 0, daemon)
	c.upgradeWithoutRestarts(newCtl, 2, daemon)
	c.awaitApp("v3 second-secret", running...)

	t.Log("all nodes restart")
	c.Stop()
	for i, node := range c.Nodes {
		node.Binary = daemon
		c.Start(i)
	}
	c.awaitApp("v3 second-secret", running...)
	c.remote(newCtl, "deploy", c.writeApp("v4"), "--soak", "0")
	c.awaitApp("v4 second-secret", running...)
	c.remote(oldCtl, "rollback", "shop", "--soak", "0")
	c.awaitApp("v3 second-secret", running...)
	c.remote(newCtl, "rollback", "shop", "1", "--soak", "0")
	c.awaitApp("v1 second-secret", running...)
	c.Stop()
}

// formCluster starts three nodes with "cluster init" and "join" of the binaries in a folder, and saves the login.
func formCluster(t *testing.T, binaries string) cluster {
	c := configureCluster(t, binaries)
	c.form(binaries)
	return c
}

// configureCluster prepares three standalone daemons with the binaries in a folder.
func configureCluster(t *testing.T, binaries string) cluster {
	c := cluster{Cluster: daemontest.NewCluster(t, 3)}
	c.Shared.Env = []string{"XDG_CONFIG_HOME=" + c.Shared.Path("config"), "SUPVISORS_LOGIN="}
	for i := range c.Nodes {
		c.configure(i, binaries)
	}
	return c
}

// form joins and starts the configured nodes, and saves the login with the client in a folder.
func (c cluster) form(binaries string) {
	for i, node := range c.Nodes {
		if i == 0 {
			node.MustRun("cluster", "init", "-c", node.Path("conf"), "--yes")
		} else {
			var token string
			c.Nodes[0].MustCall(&token, "ops.join_token", map[string]any{"uses": 1})
			node.MustRun("join", token, "-c", node.Path("conf"), "--yes")
		}
		c.Start(i)
	}
	c.AwaitAgreement(0, 1, 2)
	ctl := filepath.Join(binaries, "supervisorctl")
	login := c.ctl(ctl, 0, "token", "create", "laptop", "--role", "admin", "--login")
	c.remote(ctl, "login", strings.TrimSpace(login), "--name", "test")
}

// configure prepares a standalone daemon with the binaries in a folder.
func (c cluster) configure(index int, binaries string) {
	node := c.Nodes[index]
	node.Binary = filepath.Join(binaries, "supvisors")
	node.Env = []string{"NODE_DIR=" + node.Dir}
	options := fmt.Sprintf("[supervisord]\nidentifier=node%d\nstate_dir=@DIR@/state\n", index+1)
	node.Write("conf", strings.Replace(daemontest.BaseConfig, "[supervisord]\n", options, 1)+
		"[program:local]\ncommand=sleep 100000\n")
}

// remote runs a supervisorctl that has only the saved login. The exit status must be 0.
func (c cluster) remote(binary string, args ...string) {
	c.T.Helper()
	client := *c.Shared
	client.Binary = binary
	if args[0] != "login" {
		// A configuration file of this host must not take the place of the login.
		args = append([]string{"--context", "test"}, args...)
	}
	client.MustRun(args...)
}

// writeApp writes a version of the app, and returns its folder.
func (c cluster) writeApp(version string) string {
	c.T.Helper()
	if err := os.Mkdir(c.Shared.Path(version), 0o755); err != nil {
		c.T.Fatal(err)
	}
	c.Shared.Write(version+"/supvisors.conf", fmt.Sprintf(appConfig, os.Getuid()))
	c.Shared.Write(version+"/version", version)
	return c.Shared.Path(version)
}

// upgradeWithoutRestarts upgrades a node in place, and checks that neither this nor an update changes a process or
// the stored state.
func (c cluster) upgradeWithoutRestarts(ctl string, index int, binary string) {
	c.T.Helper()
	stored := func() string {
		return c.ctl(ctl, index, "secret", "list", "shop") + c.ctl(ctl, index, "releases", "shop")
	}
	services, state := c.services(), stored()
	for _, command := range [][]string{{"upgrade", binary}, {"reread"}, {"update"}} {
		output := c.ctl(ctl, index, command...)
		if command[0] == "reread" && !strings.Contains(output, "No config updates") {
			c.T.Errorf("reread on node%d: got %q, want no changes", index+1, output)
		}
		c.AwaitAgreement(0, 1, 2)
		c.awaitReport("")
		if got := c.services(); !slices.Equal(got, services) {
			c.T.Fatalf("processes after %s on node%d: got %v, want %v", command[0], index+1, got, services)
		}
	}
	c.checkBinary(c.Nodes[index], binary)
	if got := stored(); got != state {
		c.T.Errorf("stored state of node%d: got\n%s\nwant\n%s", index+1, got, state)
	}
}

// A service is a process that is not a run of the job.
type service struct {
	Name  string `xmlrpc:"name"`
	State string `xmlrpc:"statename"`
	PID   int    `xmlrpc:"pid"`
}

// services returns the services of all nodes that have a pid.
func (c cluster) services() (all []service) {
	c.T.Helper()
	for _, node := range c.Nodes {
		var list []service
		node.MustCall(&list, "supervisor.getAllProcessInfo")
		all = append(all, list...)
	}
	return slices.DeleteFunc(all, func(s service) bool { return s.PID == 0 || strings.HasPrefix(s.Name, "report") })
}

// awaitApp waits until the job and exactly the named replicas run, and write the given version and secret.
func (c cluster) awaitApp(text string, replicas ...string) {
	c.T.Helper()
	c.AwaitAgreement(0, 1, 2)
	c.awaitReport(text)
	want := map[string]int{"local RUNNING ": len(c.Nodes)}
	for _, name := range replicas {
		want[name+" RUNNING "+text] = 1
	}
	wait.UntilNoProblem(c.T, c.Shared.Timeout, "the replicas run", func() string {
		got := map[string]int{}
		for _, s := range c.services() {
			got[s.Name+" "+s.State+" "+strings.TrimSpace(c.Shared.Read(fmt.Sprint("replica-", s.PID)))]++
		}
		if !maps.Equal(got, want) {
			return fmt.Sprintf("got %v, want %v", got, want)
		}
		return ""
	})
}

// awaitReport waits for a new run of the job whose line ends with text.
func (c cluster) awaitReport(text string) {
	c.T.Helper()
	offset := len(c.Shared.Read("reports"))
	c.Until(fmt.Sprintf("the job reports %q", text), func() bool {
		return strings.Contains(c.Shared.Read("reports")[offset:], text+"\n")
	})
}
