package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// guides lists the guides for clients. Each uses the demo up to securedHeading, and then the cluster of
// docs/start/three-hosts.md.
var guides = []string{"start/python.md", "start/curl.md", "operate/monitoring.md"}

const securedHeading = "\n## A secured cluster\n"

// splitPage returns the parts of a page of the manual before and after a heading.
func splitPage(t *testing.T, name, heading string) (before, after string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	before, after, found := strings.Cut(string(page), heading)
	if !found {
		t.Fatalf("%s lacks the heading %q", name, heading)
	}
	return before, after
}

// playGuide runs the code blocks of a text. A block "text" is the whole output of the block before it, and a block
// "yaml" is the configuration of Prometheus. A block "shell" changes nothing, and is repeated until its output
// matches. A command that ends with "&" runs until the test ends.
func (m machine) playGuide(text string) {
	m.T.Helper()
	blocks := regexp.MustCompile("(?ms)^```(.*?)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?").FindAllStringSubmatch(text, -1)
	if len(blocks) == 0 {
		m.T.Fatalf("this text has no code blocks:\n%s", text)
	}
	for _, block := range blocks {
		kind, body, output := block[1], block[2], block[3]
		var problem string
		switch kind {
		case "yaml":
			m.Write("prometheus.yml", body)
		case "python":
			m.Write("example.py", body)
			problem = m.compareOutput("python3 example.py", output)
		case "sh":
			if command, ok := strings.CutSuffix(body, " &\n"); ok {
				m.background(command)
				continue
			}
			problem = m.compareOutput(body, output)
		case "shell":
			wait.UntilNoProblem(m.T, m.Timeout, body, func() string { return m.compareOutput(body, output) })
		default:
			problem = fmt.Sprintf("a block of the kind %q is not expected here", kind)
		}
		if problem != "" {
			m.T.Fatalf("%s\n%s", body, problem)
		}
	}
}

// compareOutput runs a script, and returns "" if it succeeds with the wanted output. Otherwise it describes the
// difference. An ellipsis in want matches any part of a line.
func (m machine) compareOutput(script, want string) string {
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".+") + "$")
	if r := m.Run("-ec", script); r.Code != 0 || !pattern.MatchString(r.Stdout) {
		return fmt.Sprintf("got %+v, want\n%s", r, want)
	}
	return ""
}

// TestGuidesWithDemo plays the first part of each guide against the demo, on its real ports.
func TestGuidesWithDemo(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "/usr/bin/python3", "/usr/bin/prometheus", "/usr/bin/promtool")
	binaries := daemontest.NewHost(t).Dir
	buildtest.Programs(t, binaries, "supvisors", "supervisorctl", "examples/shop", "examples/quickstart/demo")
	laptop := newMachine(t, "laptop", binaries)
	laptop.sh("mkdir -p examples/quickstart/shop examples/quickstart/run")
	for _, name := range []string{"node1.conf", "node2.conf", "node3.conf", "shop/supvisors.conf"} {
		text, err := os.ReadFile("../../examples/quickstart/" + name)
		if err != nil {
			t.Fatal(err)
		}
		laptop.Write("examples/quickstart/"+name, string(text))
	}
	laptop.background("demo -bin " + binaries + " >demo.out 2>&1")
	laptop.await("cat demo.out; grep -q 'Ctrl-C ends' demo.out")
	laptop.await("supervisorctl -c examples/quickstart/node2.conf sstatus | grep -c RUNNING | grep -x 6")
	for _, name := range guides {
		text, _ := splitPage(t, name, securedHeading)
		laptop.playGuide(text)
	}
}

// TestGuidesWithSecuredCluster plays the rest of each guide on the laptop of docs/start/three-hosts.md.
func TestGuidesWithSecuredCluster(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "jq", "openssl", "socat",
		"/usr/bin/prometheus", "/usr/bin/promtool")
	if exec.Command("/usr/bin/python3", "-c", "import supervisor.supervisorctl").Run() != nil {
		t.Skip("needs Supervisor: sudo apt-get install supervisor")
	}
	machines := newTutorialMachines(t)
	laptop, host1 := machines["laptop"], machines["host1"]
	playFirstApp(t, machines)
	// The app gets a metric of its own, which shows that Prometheus reaches the addresses that it discovers.
	laptop.Write("shop/public/metrics", "orders 7\n")
	playThreeHosts(t, machines)
	host1.await("supervisorctl sstatus | grep -c RUNNING | grep -x 3")
	for _, name := range guides {
		_, text := splitPage(t, name, securedHeading)
		// The machines have no SSH server.
		laptop.playGuide(strings.ReplaceAll(text, "ssh host1 sudo", strings.Join(host1.Wrapper, " ")))
	}
	laptop.await("promtool query instant http://127.0.0.1:9092 'sum(orders)' | grep '=> 21 '")
}
