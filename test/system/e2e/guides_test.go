package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// guide describes a page for clients. Its first part uses the demo, and its second part uses the three hosts of
// docs/start/first-app.md.
type guide struct {
	page string
	// demoHeading begins the first part. If it is empty, the part begins at the top of the page.
	demoHeading string
	// securedHeading begins the second part, which lasts until the end of the page.
	securedHeading string
	// isBehindNAT is true if the whole second part uses the hosts' public addresses.
	isBehindNAT bool
}

var guides = []guide{
	{page: "start/python.md", securedHeading: "\n## A secured cluster\n"},
	{page: "start/curl.md", securedHeading: "\n## A secured cluster\n"},
	{
		page:           "operate/monitoring.md",
		demoHeading:    "\n## Read the metrics\n",
		securedHeading: "\n## Scrape a secured cluster\n",
		isBehindNAT:    true,
	},
}

// readParts returns the two parts of the guide.
func (g guide) readParts(t *testing.T) (withDemo, secured string) {
	t.Helper()
	before, secured := splitPage(t, g.page, g.securedHeading)
	_, withDemo, found := strings.Cut(before, g.demoHeading)
	if !found {
		t.Fatalf("%s lacks the heading %q", g.page, g.demoHeading)
	}
	return withDemo, secured
}

// splitPage returns the parts of a page of the manual before and after a heading.
func splitPage(t *testing.T, name, heading string) (before, after string) {
	t.Helper()
	page, err := os.ReadFile("../../../docs/" + name)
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
	buildtest.Programs(t, binaries, "supvisors", "supervisorctl", "examples/shop", "examples/quickstart/demo",
		"examples/clients/goclient")
	laptop := newMachine(t, "laptop", binaries)
	laptop.sh("mkdir -p examples/quickstart/etc examples/quickstart/shop examples/quickstart/run")
	for _, name := range []string{
		"node1.conf", "node2.conf", "node3.conf", "shop/supvisors.conf",
		"etc/apis.conf", "device.ini", "etc/my_movies.conf", "etc/rules.xml",
	} {
		text, err := os.ReadFile("../../../examples/quickstart/" + name)
		if err != nil {
			t.Fatal(err)
		}
		laptop.Write("examples/quickstart/"+name, string(text))
	}
	laptop.background("demo -bin " + binaries + " >demo.out 2>&1")
	laptop.await("cat demo.out; grep -q 'Ctrl-C ends' demo.out")
	laptop.await("supervisorctl -c examples/quickstart/node2.conf sstatus | grep -c RUNNING | grep -x 8")
	for _, g := range guides {
		text, _ := g.readParts(t)
		laptop.playGuide(text)
	}
	text, _ := splitPage(t, "start/go.md", "\n## Write a program\n")
	laptop.playGuide(strings.ReplaceAll(text, "go run ./examples/clients/", ""))
}

// newMachineBehindNAT returns a machine that can neither resolve the names of the tutorial's hosts nor reach their
// addresses. The router forwards the port 9001 of 203.0.113.N to hostN, whose certificate lacks that address.
func newMachineBehindNAT(t *testing.T, router machine) machine {
	t.Helper()
	m := newMachine(t, "outside", filepath.Dir(router.sh("command -v supervisorctl")))
	router.sh("ip link add wan up type veth peer name eth0 netns %d", m.pid)
	m.sh("ip address add 203.0.113.100/24 dev eth0; ip link set eth0 up")
	for i, name := range tutorialHosts {
		public := fmt.Sprintf("203.0.113.%d", i+1)
		router.sh("ip address add %s/24 dev wan", public)
		router.background(fmt.Sprintf("socat TCP-LISTEN:9001,bind=%s,fork,reuseaddr TCP:%s:9001", public, name))
		m.await("socat /dev/null TCP:" + public + ":9001")
	}
	return m
}

// TestGuidesWithSecuredCluster plays the rest of each guide with the cluster of docs/start/first-app.md, on a laptop
// in the hosts' network, and on one that reaches the hosts only by public addresses, as in a cloud.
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

	outside := newMachineBehindNAT(t, laptop)
	logIn := "supervisorctl login " + strings.TrimSpace(host1.sh("supervisorctl token create me --role admin --login"))
	if r := outside.Run("-c", logIn); r.Code != 4 || !strings.Contains(r.Stderr, "--address") {
		t.Errorf("got %+v, want status 4 and the advice to add --address", r)
	}
	outside.sh("%s --address 203.0.113.1:9001", logIn)
	outside.sh(`login=$(supervisorctl token create ci --role operate --programs 'shop:*' --login)
		XDG_CONFIG_HOME=$PWD/pipeline SUPVISORS_LOGIN=$login supervisorctl status`)
	for _, g := range guides {
		_, text := g.readParts(t)
		// The machines have no SSH server.
		text = regexp.MustCompile(`ssh \S+ sudo`).ReplaceAllLiteralString(text, strings.Join(host1.Wrapper, " "))
		if g.isBehindNAT {
			outside.playGuide(text)
			continue
		}
		direct, behindNAT, found := strings.Cut(text, "\n## A host behind NAT\n")
		laptop.playGuide(direct)
		if found {
			outside.sh("cp %s %s .", laptop.Path("ca.crt"), laptop.Path("header"))
			outside.playGuide(behindNAT)
		}
	}

	// Only a Prometheus in the hosts' network reaches the replicas.
	laptop.background("prometheus --web.listen-address=127.0.0.1:9092 --storage.tsdb.path=cluster-data --config.file=" +
		outside.Path("prometheus.yml"))
	laptop.await("promtool query instant http://127.0.0.1:9092 'sum(orders)' | grep '=> 21 '")
}
