package e2e

import (
	"context"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/holdtest"
	"github.com/supvisors/supvisors/rpc"
)

// workerStates returns what the log says of a worker, "Gossip" or "Gossip/Sync", in order.
func workerStates(h *daemontest.Host, name string) string {
	var all []string
	for line := range strings.Lines(h.Read("log")) {
		if _, status, found := strings.Cut(line, " worker status changed worker="+name+" status="); found {
			all = append(all, strings.Trim(status, "\"\n"))
		}
	}
	return strings.Join(all, ", ")
}

// TestWorkers has a node tell where all its parts stand, in the log for those who debug.
func TestWorkers(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	port := taken.Addr().(*net.TCPAddr).Port
	n := startEdge(t, h, "[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:@PORT@\nsynchro_options=LIST\ncluster_secret=s\nstats_enabled=HOST\n"+
		fmt.Sprintf("event_link=WS\nevent_port=%d\n", port)+"[device]\nlock_dir=@DIR@/locks\n[supervisord]\nloglevel=debug\n")
	want := func(what, name, want string) {
		t.Helper()
		h.Until(what+" "+name+" is told: "+want, func() bool { return workerStates(h, name) == want })
	}
	want("the port is taken:", "EventPublisher", "started, initialization failed")
	want("statistics of the host:", "Statistics", "started, initialized")
	want("statistics of the host:", "Statistics/Host", "started, initialized")
	want("statistics of the host:", "Statistics/Process", "terminated")
	for _, on := range []bool{true, false} {
		for _, method := range []string{"supvisors.enable_process_statistics", "supvisors.enable_host_statistics"} {
			if err := h.Call(nil, method, on); err != nil {
				t.Fatal(err)
			}
		}
		if on {
			want("switched on:", "Statistics/Process", "terminated, started, initialized")
		}
	}
	want("switched off:", "Statistics", "started, initialized, terminated")
	want("switched off:", "Statistics/Host", "started, initialized, terminated")
	taken.Close()
	want("the port is free:", "EventPublisher", "started, initialization failed, initialized")
	want("on by default:", "Probe", "started, initialized")
	if code := n.ask("DELETE", "/v1/tcp-ping", "", n.key).code; code != 204 {
		t.Errorf("tcp-ping: %d", code)
	}
	want("switched off:", "Probe", "started, initialized, terminated")
	n.d.Stop()
	const whole = "started, initialized, terminating, terminated"
	for name, want := range map[string]string{
		"ProcessManager": whole, "ProcessManager/Reaper": whole, "ProcessManager/LogPump": whole,
		"Gossip": whole, "Gossip/Membership": whole, "Gossip/Sync": whole,
		"FSM": whole, "Starter": whole, "Stopper": whole, "Conciliator": whole,
		"XmlRpc": whole, "Rest": whole, "Rest/unix_http_server": whole, "Rest/inet_http_server": whole, "Rest/rest": whole, "Rest/rest:device": whole,
		"ConfigUpdater": whole, "Store": "started, initialized, terminated",
		"EventPublisher": "started, initialization failed, initialized, terminating, terminated",
		"Statistics":     "started, initialized, terminated", "Statistics/Process": "terminated, started, initialized, terminated",
	} {
		if got := workerStates(h, name); got != want {
			t.Errorf("%s was %s, want %s", name, got, want)
		}
	}
}

// A plain process manager has no parts of a cluster.
func TestWorkersWithoutCluster(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "user=root", "user=root\nloglevel=debug", 1)+idle)
	d := h.Start()
	d.AwaitLog("worker=ProcessManager status=initialized", 1)
	d.Stop()
	has(t, "log", h.Read("log"), "worker=XmlRpc status=initialized", "worker=Rest/inet_http_server status=terminated")
	for _, name := range []string{"Gossip", "FSM", "Starter", "Stopper", "Conciliator", "Statistics", "EventPublisher", "Store", "Probe", "ConfigUpdater"} {
		if got := workerStates(h, name); got != "" {
			t.Errorf("%s was %s", name, got)
		}
	}
}

// What is off is terminated.
func TestWorkersThatAreOff(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", strings.Replace(basics, "user=root", "user=root\nloglevel=debug", 1)+
		"[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:@PORT@\nsynchro_options=LIST\ncluster_secret=s\nstats_enabled=OFF\n")
	d := h.Start()
	for name, want := range map[string]string{"EventPublisher": "terminated", "Statistics": "started, terminated", "Statistics/Host": "terminated"} {
		h.Until(name+" is "+want, func() bool { return workerStates(h, name) == want })
	}
	d.Stop()
	if got := workerStates(h, "Statistics"); got != "started, terminated" {
		t.Errorf("at the end Statistics was %s", got)
	}
}

// loopLimit is how long a loop may stand: twice its period.
const loopLimit = 10 * time.Second

// TestHealthyWhileDriverStands holds the driver of a node where it writes the term of the cluster.
func TestHealthyWhileDriverStands(t *testing.T) {
	t.Parallel()
	n := startEdge(t, daemontest.NewHost(t), "[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:@PORT@\nsynchro_options=USER\ncluster_secret=s\n[device]\nlock_dir=@DIR@/locks\n")
	healthy := func() bool { return n.ask("GET", "/v1/healthy", "", "").code == 200 }
	if !healthy() {
		t.Error("unhealthy at the beginning")
	}
	release, err := holdtest.BlockFolder(n.Path("state"))
	if err != nil {
		n.d.Stop()
		t.Skip(err)
	}
	defer release()
	held, asked := time.Now(), make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { // its answer waits for the driver
		defer close(asked)
		client, err := rpc.NewClient(rpc.ClientConfig{URL: "unix://" + n.Path("sock")})
		if err != nil {
			t.Error(err)
			return
		}
		defer client.Close()
		if err := client.Call(ctx, "supvisors.end_sync", nil, ""); err != nil {
			t.Error(err)
		}
	}()
	n.Until("the node is unhealthy", func() bool { return !healthy() })
	if after := time.Since(held); after > loopLimit+time.Second {
		t.Errorf("it is unhealthy after %s", after)
	}
	got := n.ask("GET", "/v1/healthy?verbose=true", "", "")
	if got.code != 500 || strings.Count(got.text, `"ok":false`) != 1 || !strings.Contains(got.text, "the event loop of the cluster has been blocked for") {
		t.Errorf("%d %s", got.code, got.text)
	}
	release()
	n.Until("the node is healthy again", healthy)
	<-asked
	n.d.Stop()
}

// TestHealthyWithoutNetwork has a node lose the only other one, which answers nothing any more: that is no illness of the node.
func TestHealthyWithoutNetwork(t *testing.T) {
	t.Parallel()
	here, there := daemontest.NewHost(t), daemontest.NewHost(t)
	cluster := fmt.Sprintf("[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:%s,127.0.0.1:%s\nsynchro_options=LIST\ncluster_secret=s\n", here.Port, there.Port)
	n := startEdge(t, here, cluster+"[device]\nlock_dir=@DIR@/locks\nconnectivity_check=true\nconnectivity_interval=1\n")
	there.Write("conf", basics+cluster)
	other := there.Start()
	var instances []struct {
		State string `xmlrpc:"statename"`
	}
	running := func() (up int) {
		if err := here.Call(&instances, "supvisors.get_all_instances_info"); err != nil {
			t.Fatal(err)
		}
		for _, i := range instances {
			if i.State == "RUNNING" {
				up++
			}
		}
		return up
	}
	here.Until("both run", func() bool { return running() == 2 })
	other.Cmd.Process.Signal(syscall.SIGSTOP)
	away := time.Now()
	here.Until("the other is lost", func() bool { return n.ask("GET", "/v1/healthy", "", "").code != 200 || running() == 1 })
	here.Until("a loop that waits for it would be missed", func() bool {
		if got := n.ask("GET", "/v1/healthy?verbose=true", "", ""); got.code != 200 {
			t.Fatalf("%d %s", got.code, got.text)
		}
		return time.Since(away) > loopLimit+2*time.Second
	})
	other.Cmd.Process.Kill()
	other.Wait()
	n.d.Stop()
}
