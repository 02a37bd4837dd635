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

// portMap maps each port of the example to the free port that replaces it.
type portMap map[string]string

var examplePort = regexp.MustCompile(`\b(610[0128]\d|5000|48484|8510)\b`)

func (m portMap) replace(text string) string {
	return examplePort.ReplaceAllStringFunc(text, func(port string) string { return m[port] })
}

// copyExample copies the quickstart to a temporary directory, replaces its ports with free ones, and builds its
// programs. It returns the directory and the ports.
func copyExample(t *testing.T) (root string, ports portMap) {
	t.Helper()
	root = t.TempDir()
	dir := filepath.Join(root, "examples", "quickstart")
	for _, name := range []string{"etc", "run", "shop"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	used := []string{
		"61001", "61002", "61003", "61010", "61021", "61023", "61081", "61082", "61083", "5000", "48484", "8510",
	}
	free := porttest.Free(t, len(used))
	ports = portMap{"61011": porttest.Range(t, 4)} // The spare takes the fourth port.
	for i, p := range used {
		ports[p] = free[i]
	}
	for _, name := range []string{
		"node1.conf", "node2.conf", "node3.conf", "shop/supvisors.conf",
		"etc/apis.conf", "device.ini", "etc/my_movies.conf", "etc/rules.xml",
	} {
		data, err := os.ReadFile("../../../../examples/quickstart/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(ports.replace(string(data))), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	buildtest.Programs(t, filepath.Join(root, "bin"), "supvisors", "supervisorctl", "examples/shop",
		"examples/quickstart/demo")
	return root, ports
}

// demo is the running demo command.
type demo struct {
	cmd      *exec.Cmd
	out      *bufio.Scanner
	stderr   bytes.Buffer
	tag      string
	urls     []string
	database string
	root     string
	ports    portMap
	printed  []string // printed has the lines that readUntil has read.
}

func startDemo(t *testing.T) *demo {
	t.Helper()
	root, ports := copyExample(t)
	d := &demo{tag: tagtest.New(t), database: ports.replace("127.0.0.1:61010"), root: root, ports: ports}
	for _, port := range []string{"61001", "61002", "61003"} {
		d.urls = append(d.urls, "http://127.0.0.1:"+ports[port])
	}
	d.cmd = exec.Command(filepath.Join(root, "bin", "demo"), "-bin", filepath.Join(root, "bin"), "-dir",
		filepath.Join(root, "examples", "quickstart"))
	d.cmd.Env = append(os.Environ(), d.tag)
	d.cmd.Stderr = &d.stderr
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(d.stderr.String())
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

// readUntil reads the demo's output up to a line that matches pattern, and returns the submatches. A warning
// fails the test.
func (d *demo) readUntil(t *testing.T, pattern string) []string {
	t.Helper()
	re := regexp.MustCompile(pattern)
	timeout := time.AfterFunc(5*time.Minute, func() { d.cmd.Process.Signal(os.Interrupt) })
	defer timeout.Stop()
	for d.out.Scan() {
		t.Log(d.out.Text())
		d.printed = append(d.printed, d.out.Text())
		if strings.Contains(d.out.Text(), "warning:") {
			t.Errorf("the demo prints %q", d.out.Text())
		}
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
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return client.Call(ctx, method, out, args...)
}

// allRunning reports whether all programs of the shop are running, none of them on the node given as without.
func allRunning(t *testing.T, url, without string) bool {
	var procs []processInfo
	if err := call(t, url, "supvisors.get_process_info", &procs, "shop:*"); err != nil {
		return false
	}
	for _, p := range procs {
		if p.State != "RUNNING" || len(p.Identifiers) != 1 || p.Identifiers[0] == without {
			return false
		}
	}
	return len(procs) == 6
}

// checkReadme checks that the README names the dashboard and the node to kill that the demo prints. It returns
// the identifier and the pid of the node to kill.
func checkReadme(t *testing.T, d *demo) (identifier string, pid int) {
	t.Helper()
	dashboard := d.readUntil(t, `The dashboard of (node\d) is at (\S+)/ui/`)
	kill := d.readUntil(t, `kill -9 (\d+) +# kill (node(\d))`)
	victim := kill[2]
	readme, err := os.ReadFile("../../../../README.md")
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
	// The pattern admits only digits.
	pid, _ = strconv.Atoi(kill[1])
	number, _ := strconv.Atoi(kill[3])
	return strings.TrimPrefix(d.urls[number-1], "http://"), pid
}

// TestDemo checks the demo as the README describes it. Three nodes run the app and the README's set, and each kind
// of client queries them. When node1, the first Master, is killed, another node takes over, the lost programs
// restart elsewhere, and all orders get done. Ctrl-C leaves no process behind.
func TestDemo(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	for _, state := range []string{"SYNCHRONIZATION", "ELECTION", "DISTRIBUTION", "OPERATION"} {
		if printed := d.readUntil(t, `^  ([A-Z]+) `)[1]; printed != state {
			t.Fatalf("the demo prints the state %s, want %s", printed, state)
		}
	}
	d.readUntil(t, `three nodes are in OPERATION after`)
	d.readUntil(t, `Master: node\d \(pid \d+\)`)
	checkPrintedClients(t, d)
	checkReadmeClients(t, d)
	shop := d.readUntil(t, `The shop is at (\S+)`)[1]
	victim, pid := checkReadme(t, d)
	d.readUntil(t, `Ctrl-C ends`)
	checkPrintedAddresses(t, d)
	survivor := d.urls[2]
	wait.Until(t, time.Minute, "the shop runs", func() bool { return allRunning(t, survivor, "") })
	checkReadmeSet(t, d)

	t.Run("after the deploy", func(t *testing.T) { checkClients(t, d, survivor) })
	awaitOrders(t, shop, d.database)

	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, time.Minute, "another Master, and the shop runs without the lost node", func() bool {
		var s state
		if call(t, survivor, "supvisors.get_supvisors_state", &s) != nil {
			return false
		}
		hasNewMaster := s.Master != "" && s.Master != victim
		return s.Name == "OPERATION" && hasNewMaster && allRunning(t, survivor, victim)
	})
	d.readUntil(t, `my_movies:movie_server has moved from node1 to node[23]`)
	d.readUntil(t, `Master: node2`)
	t.Run("after the failover", func(t *testing.T) { checkClients(t, d, survivor) })
	awaitOrders(t, shop, d.database)

	if err := d.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	d.awaitEnd(t)
}

// awaitEnd checks that the demo ends without an error or a warning, and leaves no process behind.
func (d *demo) awaitEnd(t *testing.T) {
	t.Helper()
	for d.out.Scan() {
	}
	if err := d.cmd.Wait(); err != nil && err != io.EOF {
		t.Fatalf("demo: %v", err)
	}
	if strings.Contains(d.stderr.String(), "warning:") {
		t.Error("the demo prints a warning on standard error")
	}
	if left := slices.DeleteFunc(tagtest.Find(d.tag), func(pid int) bool { return pid == os.Getpid() }); len(left) > 0 {
		t.Fatalf("processes %v are left behind", left)
	}
}
