package quickstart

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const script = `
import sys
from xmlrpc.client import ServerProxy
node = ServerProxy(sys.argv[1])
print(node.supvisors.get_supvisors_state()['fsm_statename'])
print(','.join(sorted(p['process_name'] for p in node.supvisors.get_process_info('shop:*'))))
print(node.supervisor.getState()['statename'])
`

// checkClients checks that the shell, Python, curl and Prometheus all see the whole shop through the node at url.
func checkClients(t *testing.T, d *demo, url string) {
	withLogin := strings.Replace(url, "//", "//demo:demo@", 1)
	t.Run("supervisorctl", func(t *testing.T) {
		client := filepath.Join(d.root, "bin", "supervisorctl")
		awaitOutput(t, "OPERATION", client, "-s", url, "-u", "demo", "-p", "demo", "sstate")
		awaitOutput(t, `(?s)(.*RUNNING){6}`, client, "-s", url, "-u", "demo", "-p", "demo", "sstatus", "shop:*")
	})
	t.Run("python", func(t *testing.T) {
		want := `^OPERATION\ndb_0,web_0,web_1,web_2,worker_0,worker_1\nRUNNING\n$`
		awaitOutput(t, want, findOrSkip(t, "python3"), "-c", script, withLogin)
	})
	t.Run("curl", func(t *testing.T) {
		want := `(?s)(.*"statename": ?"RUNNING"){6}`
		awaitOutput(t, want, findOrSkip(t, "curl"), "-sSf", "--noproxy", "*", withLogin+"/supvisors/all_process_info")
	})
	t.Run("prometheus", func(t *testing.T) {
		wait.UntilNoProblem(t, time.Minute, "the metrics count six replicas", func() string {
			if running := scrapeSum(t, withLogin, "supvisors_replicas_running"); running != 6 {
				return fmt.Sprint("they count ", running)
			}
			return ""
		})
	})
}

// checkPrintedClients runs the commands that the demo prints and the README shows for each kind of client.
func checkPrintedClients(t *testing.T, d *demo) {
	readmeCommands := readClientCommands(t, d)
	for i, client := range []struct{ name, needs, want string }{
		{name: "supervisorctl", needs: "sh", want: `(?s)(.*RUNNING){6}`},
		{name: "XML-RPC", needs: "python3", want: `'statename': 'RUNNING'`},
		{name: "REST", needs: "curl", want: `"statename": "RUNNING"`},
		{name: "Prometheus", needs: "curl", want: `program="web"} 3\n`},
	} {
		d.readUntil(t, client.name+`.*:$`)
		command := d.readUntil(t, `^  (.+)`)[1]
		t.Run("the commands for "+client.name, func(t *testing.T) {
			findOrSkip(t, client.needs)
			awaitOutput(t, client.want, "env", "no_proxy=*", "sh", "-c", command)
			awaitOutput(t, client.want, "env", "no_proxy=*", "sh", "-c", `cd "$0" && `+readmeCommands[i], d.root)
		})
	}
}

// readClientCommands returns the README's four commands for clients, with the port that node2 has in this test.
func readClientCommands(t *testing.T, d *demo) []string {
	t.Helper()
	readme, err := os.ReadFile("../../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile(`(?m)(^    .+\n){4}`).Find(readme)
	if block == nil {
		t.Fatal("the README lacks a block of four commands")
	}
	address := strings.TrimPrefix(d.urls[1], "http://")
	return strings.Split(strings.ReplaceAll(string(block), "127.0.0.1:61002", address), "\n")
}

// awaitShop waits until url serves the page of the shop, with the given number of orders, all of them done.
func awaitShop(t *testing.T, url string, orders int) {
	t.Helper()
	want := fmt.Sprintf(">%d of %[1]d orders are done", orders)
	wait.UntilNoProblem(t, time.Minute, "the ingress serves "+want, func() string {
		response, err := http.Get(url)
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		if err != nil || !strings.Contains(string(page), want) {
			return fmt.Sprintf("got the status %s, the error %v and the page\n%s", response.Status, err, page)
		}
		return ""
	})
}

// findOrSkip returns the path of a program whose Debian package has the same name.
func findOrSkip(t *testing.T, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		t.Skipf("needs %s: sudo apt-get install %[1]s", program)
	}
	return path
}

// awaitOutput repeats a command until it succeeds with an output that matches pattern.
func awaitOutput(t *testing.T, pattern, program string, args ...string) {
	t.Helper()
	want := regexp.MustCompile(pattern)
	wait.UntilNoProblem(t, time.Minute, "the output matches "+pattern, func() string {
		out, err := exec.Command(program, args...).CombinedOutput()
		if err != nil || !want.Match(out) {
			return fmt.Sprintf("got the error %v and the output\n%s", err, out)
		}
		return ""
	})
}

// scrapeSum reads a node's metrics with the parser of Prometheus, and returns the sum of a gauge's samples.
func scrapeSum(t *testing.T, url, gauge string) float64 {
	t.Helper()
	response, err := http.Get(url + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(response.Body)
	if err != nil {
		t.Fatalf("parse the response with status %s: %v", response.Status, err)
	}
	var sum float64
	for _, sample := range families[gauge].GetMetric() {
		sum += sample.GetGauge().GetValue()
	}
	return sum
}
