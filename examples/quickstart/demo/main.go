package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/rpc"
)

func main() {
	bin := flag.String("bin", "bin", "directory with supvisors, supervisorctl and shop")
	dir := flag.String("dir", "examples/quickstart", "directory with node1.conf to node3.conf")
	flag.Parse()
	if err := run(*bin, *dir); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

// demoNode is one supvisors daemon.
type demoNode struct {
	name       string
	url        string
	shopURL    string // shopURL is the address of the shop at the ingress of this node.
	configFile string
	cmd        *exec.Cmd
	exited     chan struct{}
}

func run(bin, dir string) error {
	// As a subreaper, the demo inherits the programs of a killed node and can kill them too. That simulates a
	// host that loses power.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become the reaper of the nodes: %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	started := time.Now()
	var nodes []*demoNode
	defer func() { stopNodes(nodes) }()
	for i := 1; i <= 3; i++ {
		n, err := startNode(bin, dir, i)
		if err != nil {
			return err
		}
		nodes = append(nodes, n)
	}
	if err := waitOperation(ctx, nodes); err != nil {
		return err
	}
	fmt.Printf("three nodes are in OPERATION after %.1f s\n\n", time.Since(started).Seconds())
	app := filepath.Join(dir, "run", "shop")
	if err := deployShop(ctx, bin, dir, app, nodes[1]); err != nil {
		return err
	}
	if err := printInstructions(ctx, bin, app, nodes); err != nil {
		return err
	}
	watchNodes(ctx, nodes)
	return nil
}

// serverURL extracts the URL of a node from its configuration file.
var serverURL = regexp.MustCompile(`(?m)^serverurl=(\S+)$`)

// ingressPort extracts the HTTP port of a node's ingress from its configuration file.
var ingressPort = regexp.MustCompile(`(?m)^http=\S*:(\d+)$`)

func startNode(bin, dir string, i int) (*demoNode, error) {
	n := &demoNode{name: fmt.Sprintf("node%d", i), exited: make(chan struct{})}
	n.configFile = filepath.Join(dir, n.name+".conf")
	text, err := os.ReadFile(n.configFile)
	if err != nil {
		return nil, err
	}
	match := serverURL.FindSubmatch(text)
	if match == nil {
		return nil, fmt.Errorf("%s: no serverurl", n.configFile)
	}
	n.url = string(match[1])
	match = ingressPort.FindSubmatch(text)
	if match == nil {
		return nil, fmt.Errorf("%s: the option http is missing from [ingress]", n.configFile)
	}
	n.shopURL = fmt.Sprintf("http://localhost:%s/", match[1])
	shopPath, err := filepath.Abs(filepath.Join(dir, "run", n.name+".shop"))
	if err != nil {
		return nil, err
	}
	n.cmd = exec.Command(filepath.Join(bin, "supvisors"), "-n", "-s", "-c", n.configFile)
	n.cmd.Env = append(os.Environ(), "SHOP_PATH="+shopPath)
	n.cmd.Stdout = os.Stdout
	n.cmd.Stderr = os.Stderr
	// A separate process group keeps Ctrl-C from reaching the node. The demo stops the nodes itself.
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}
	fmt.Printf("%s: pid %d, %s\n", n.name, n.cmd.Process.Pid, n.url)
	go func() {
		n.cmd.Wait() // The node's log shows why it exited.
		close(n.exited)
	}()
	return n, nil
}

// clusterState holds the fields of the get_supvisors_state response that the demo needs.
type clusterState struct {
	State  string `xmlrpc:"fsm_statename"`
	Master string `xmlrpc:"master_identifier"`
}

type processInfo struct {
	Application string   `xmlrpc:"application_name"`
	Name        string   `xmlrpc:"process_name"`
	State       string   `xmlrpc:"statename"`
	Identifiers []string `xmlrpc:"identifiers"`
}

func (n *demoNode) call(ctx context.Context, method string, out any, args ...any) error {
	client, err := rpc.NewClient(rpc.ClientConfig{URL: n.url, User: "demo", Password: "demo"})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return client.Call(ctx, method, out, args...)
}

// waitOperation polls until every node is in the state OPERATION. It fails if a node exits or 60 seconds pass.
func waitOperation(ctx context.Context, nodes []*demoNode) error {
	ctx, cancel := context.WithTimeout(ctx, 60*time.Second)
	defer cancel()
	for _, n := range nodes {
		for {
			var s clusterState
			if err := n.call(ctx, "supvisors.get_supvisors_state", &s); err == nil && s.State == "OPERATION" {
				break
			}
			select {
			case <-n.exited:
				return fmt.Errorf("%s has ended: its log is run/%s.log", n.name, n.name)
			case <-ctx.Done():
				return fmt.Errorf("%s is not in OPERATION: %w", n.name, ctx.Err())
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
	return nil
}

// printInstructions prints the Master, the node of each program, and commands to try.
func printInstructions(ctx context.Context, bin, app string, nodes []*demoNode) error {
	var s clusterState
	if err := nodes[0].call(ctx, "supvisors.get_supvisors_state", &s); err != nil {
		return err
	}
	names := map[string]string{}
	master := nodes[0]
	for _, n := range nodes {
		id := strings.TrimPrefix(n.url, "http://")
		names[id] = n.name
		if id == s.Master {
			master = n
		}
	}
	fmt.Printf("\nMaster: %s (pid %d)\n", master.name, master.cmd.Process.Pid)
	var procs []processInfo
	if err := nodes[0].call(ctx, "supvisors.get_all_process_info", &procs); err != nil {
		return err
	}
	for _, p := range procs {
		where := make([]string, len(p.Identifiers))
		for i, id := range p.Identifiers {
			where[i] = names[id]
		}
		fmt.Printf("  %-16s %-8s %s\n", p.Application+":"+p.Name, p.State, strings.Join(where, ", "))
	}
	// The README names the same two nodes. The dashboard and the database must be on nodes that survive.
	victim, survivor := nodes[0], nodes[1]
	printClients(bin, survivor)
	fmt.Printf(`
The shop is at %[8]s
The dashboard of %[4]s is at %[2]s/ui/ (user demo, password demo).

Try in another terminal:
  alias ctl='%[1]s/supervisorctl -c %[6]s'
  curl %[8]s
  ctl scale shop:worker=4
  ctl deploy %[7]s
  ctl rollback shop
  kill -9 %[3]d    # kill %[5]s, and watch its programs move
  ctl apps
Ctrl-C ends the demo.
`, bin, survivor.url, victim.cmd.Process.Pid, survivor.name, victim.name, survivor.configFile, app,
		survivor.shopURL)
	return nil
}

// printClients prints a command that queries the node for each kind of client.
func printClients(bin string, n *demoNode) {
	fmt.Printf(`
With supervisorctl:
  %[1]s/supervisorctl -c %[2]s sstatus
With XML-RPC (docs/start/python.md):
  python3 -c 'import xmlrpc.client as x; print(x.ServerProxy("%[3]s").supvisors.get_application_info("shop"))'
With REST (docs/start/curl.md):
  curl -sS %[3]s/supvisors/application_info/shop
As Prometheus sees it (docs/operate/monitoring.md):
  curl -sS %[3]s/metrics | grep ^supvisors_replicas_running
`, bin, n.configFile, strings.Replace(n.url, "//", "//demo:demo@", 1))
}

// watchNodes waits for Ctrl-C or for all nodes to exit. When a node exits, it kills that node's orphaned
// programs.
func watchNodes(ctx context.Context, nodes []*demoNode) {
	gone := make(chan *demoNode)
	for _, n := range nodes {
		go func() {
			<-n.exited
			select {
			case gone <- n:
			case <-ctx.Done():
			}
		}()
	}
	for range nodes {
		select {
		case n := <-gone:
			fmt.Printf("%s has ended\n", n.name)
			killChildren(nodes)
		case <-ctx.Done():
			return
		}
	}
}

// stopNodes shuts the nodes down with SIGTERM. It kills nodes that take more than 15 seconds, and any orphans.
func stopNodes(nodes []*demoNode) {
	for _, n := range nodes {
		n.cmd.Process.Signal(syscall.SIGTERM) // An error means that the node has already exited.
	}
	limit := time.After(15 * time.Second)
	for _, n := range nodes {
		select {
		case <-n.exited:
		case <-limit:
			n.cmd.Process.Kill()
			<-n.exited
		}
	}
	killChildren(nodes)
}

// killChildren kills the children of this program that are not nodes, and reaps them.
func killChildren(nodes []*demoNode) {
	for _, pid := range children() {
		if !isNode(nodes, pid) {
			syscall.Kill(-pid, syscall.SIGKILL)
			syscall.Kill(pid, syscall.SIGKILL)
			var status syscall.WaitStatus
			if _, err := syscall.Wait4(pid, &status, 0, nil); err != nil && !errors.Is(err, syscall.ECHILD) {
				fmt.Fprintln(os.Stderr, "demo: reap", pid, err)
			}
		}
	}
}

func isNode(nodes []*demoNode, pid int) bool {
	for _, n := range nodes {
		if n.cmd.Process.Pid == pid {
			return true
		}
	}
	return false
}

// children returns the pids of the children of this process.
func children() []int {
	var pids []int
	files, _ := filepath.Glob("/proc/self/task/*/children") // Glob fails only for an invalid pattern.
	for _, f := range files {
		data, err := os.ReadFile(f)
		if err != nil { // The thread has exited.
			continue
		}
		for _, field := range strings.Fields(string(data)) {
			var pid int
			if _, err := fmt.Sscan(field, &pid); err == nil {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}
