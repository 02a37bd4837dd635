package quickstart

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/tagtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

// copyExample copies the quickstart to a temporary directory, replaces its ports with free ones, and builds its
// programs. It returns the directory and the URLs of the nodes.
func copyExample(t *testing.T) (root string, urls []string) {
	t.Helper()
	root = t.TempDir()
	dir := filepath.Join(root, "examples", "quickstart")
	for _, name := range []string{"run", "shop"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	used := []string{"61001", "61002", "61003", "61010", "61081", "61082", "61083"}
	free := porttest.Free(t, len(used))
	ports := map[string]string{"61011": porttest.Range(t, 4)} // The spare takes the fourth port.
	for i, p := range used {
		ports[p] = free[i]
	}
	for _, name := range []string{"node1.conf", "node2.conf", "node3.conf", "shop/supvisors.conf"} {
		data, err := os.ReadFile("../../../examples/quickstart/" + name)
		if err != nil {
			t.Fatal(err)
		}
		text := regexp.MustCompile(`610[018]\d`).ReplaceAllStringFunc(string(data),
			func(p string) string { return ports[p] })
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	buildtest.Programs(t, filepath.Join(root, "bin"), "supvisors", "supervisorctl", "examples/shop",
		"examples/quickstart/demo")
	for _, p := range []string{"61001", "61002", "61003"} {
		urls = append(urls, "http://127.0.0.1:"+ports[p])
	}
	return root, urls
}

// demo is the running demo command.
type demo struct {
	cmd  *exec.Cmd
	out  *bufio.Scanner
	tag  string
	urls []string
	root string
}

func startDemo(t *testing.T) *demo {
	t.Helper()
	root, urls := copyExample(t)
	d := &demo{tag: tagtest.New(t), urls: urls, root: root}
	d.cmd = exec.Command(filepath.Join(root, "bin", "demo"), "-bin", filepath.Join(root, "bin"), "-dir",
		filepath.Join(root, "examples", "quickstart"))
	d.cmd.Env = append(os.Environ(), d.tag)
	var errors bytes.Buffer
	d.cmd.Stderr = &errors
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(errors.String())
			logs, _ := filepath.Glob(filepath.Join(root, "examples", "quickstart", "run", "*.log"))
			for _, log := range logs {
				text, _ := os.ReadFile(log)
				t.Logf("%s:\n%s", filepath.Base(log), text)
			}
		}
	})
	d.out = bufio.NewScanner(out)
	return d
}

// readUntil reads the demo's output up to a line that matches pattern, and returns the submatches.
func (d *demo) readUntil(t *testing.T, pattern string) []string {
	t.Helper()
	re := regexp.MustCompile(pattern)
	for d.out.Scan() {
		t.Log(d.out.Text())
		if m := re.FindStringSubmatch(d.out.Text()); m != nil {
			return m
		}
	}
	t.Fatalf("the demo ended before it printed %s", pattern)
	return nil
}

type state struct {
	Name   string `xmlrpc:"fsm_statename"`
	Master string `xmlrpc:"master_identifier"`
}

type processInfo struct {
	Application string   `xmlrpc:"application_name"`
	Name        string   `xmlrpc:"process_name"`
	State       string   `xmlrpc:"statename"`
	Identifiers []string `xmlrpc:"identifiers"`
}

func call(t *testing.T, url, method string, out any, args ...any) error {
	t.Helper()
	client, err := rpc.NewClient(rpc.ClientConfig{URL: url, User: "demo", Password: "demo"})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	return client.Call(ctx, method, out, args...)
}

// allRunning reports whether all programs of the shop are running, none of them on the node given as without.
func allRunning(t *testing.T, url, without string) bool {
	var procs []processInfo
	if err := call(t, url, "supvisors.get_all_process_info", &procs); err != nil {
		return false
	}
	for _, p := range procs {
		if p.State != "RUNNING" || len(p.Identifiers) != 1 || p.Identifiers[0] == without {
			return false
		}
	}
	return len(procs) == 6
}

// checkReadme checks that the README names the dashboard and the node to kill that the demo prints.
func checkReadme(t *testing.T, d *demo) {
	t.Helper()
	dashboard := d.readUntil(t, `The dashboard of (node\d) is at (\S+)/ui/`)
	victim := d.readUntil(t, `kill -9 \d+ +# kill (node\d)`)[1]
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	// The test has replaced the ports of the example, which are 61001 to 61003.
	port := 61001 + slices.Index(d.urls, dashboard[2])
	want := fmt.Sprintf("dashboard of %s, <http://127.0.0.1:%d/ui/>. Kill %s ", dashboard[1], port, victim)
	if !strings.Contains(strings.Join(strings.Fields(string(readme)), " "), want) {
		t.Errorf("the README lacks %q", want)
	}
	if victim == dashboard[1] {
		t.Errorf("the demo proposes to kill %s, which serves the dashboard", victim)
	}
}

// TestDemo checks the demo as the README describes it. Three nodes run the app, and each kind of client
// queries them. When the Master is killed, another node takes over and the lost programs restart elsewhere.
// Ctrl-C leaves no process behind.
func TestDemo(t *testing.T) {
	d := startDemo(t)
	d.readUntil(t, `three nodes are in OPERATION after`)
	m := d.readUntil(t, `Master: (node\d) \(pid (\d+)\)`)
	checkPrintedClients(t, d)
	shop := d.readUntil(t, `The shop is at (\S+)`)[1]
	checkReadme(t, d)
	pid, err := strconv.Atoi(m[2])
	if err != nil {
		t.Fatal(err)
	}
	survivor := d.urls[2]
	if m[1] == "node3" {
		survivor = d.urls[0]
	}
	wait.Until(t, time.Minute, "the shop runs", func() bool { return allRunning(t, survivor, "") })

	t.Run("after the deploy", func(t *testing.T) { checkClients(t, d, survivor) })
	awaitShop(t, shop)

	var before state
	if err := call(t, survivor, "supvisors.get_supvisors_state", &before); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, time.Minute, "another Master, and the shop runs without the lost node", func() bool {
		var s state
		return call(t, survivor, "supvisors.get_supvisors_state", &s) == nil && s.Name == "OPERATION" &&
			s.Master != "" &&
			s.Master != before.Master && allRunning(t, survivor, before.Master)
	})
	t.Run("after the failover", func(t *testing.T) { checkClients(t, d, survivor) })
	if m[1] != "node2" { // The printed address belongs to node2.
		awaitShop(t, shop)
	}

	if err := d.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	for d.out.Scan() {
	}
	if err := d.cmd.Wait(); err != nil && err != io.EOF {
		t.Fatalf("demo: %v", err)
	}
	if left := slices.DeleteFunc(tagtest.Find(d.tag), func(pid int) bool { return pid == os.Getpid() }); len(left) > 0 {
		t.Fatalf("processes %v are left behind", left)
	}
}
