package quickstart

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/supvisors/supvisors/internal/testutil/ptytest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/test/system/story"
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
		want := `(?s)(.*"statename": ?"RUNNING"){8}`
		awaitOutput(t, want, findOrSkip(t, "curl"), "-sSf", "--noproxy", "*", withLogin+"/supvisors/all_process_info")
	})
	t.Run("prometheus", func(t *testing.T) {
		wait.UntilNoProblem(t, time.Minute, "the metrics count the shop's six replicas and the README's two", func() string {
			if running := scrapeSum(t, withLogin, "supvisors_replicas_running"); running != 8 {
				return fmt.Sprint("they count ", running)
			}
			return ""
		})
	})
}

// checkPrintedClients runs the commands that the demo prints for each kind of client.
func checkPrintedClients(t *testing.T, d *demo) {
	for _, client := range []struct{ name, needs, want string }{
		{name: "supervisorctl", needs: "sh", want: `(?s)shop: ok(.*RUNNING){6}`},
		{name: "XML-RPC", needs: "python3", want: `'statename': 'RUNNING'`},
		{name: "REST", needs: "curl", want: `"statename": "RUNNING"`},
		{name: "Prometheus", needs: "curl", want: `program="web"} 3\n`},
		{name: "gateway", needs: "curl", want: `"my_movies".*"statename": "RUNNING"`},
		{name: "device API", needs: "curl", want: `"api_port":`},
		{name: "agent API", needs: "curl", want: `"state":"configured"`},
	} {
		d.readUntil(t, client.name+`.*:$`)
		command := d.readUntil(t, `^  (.+)`)[1]
		t.Run("the commands for "+client.name, func(t *testing.T) {
			findOrSkip(t, client.needs)
			awaitOutput(t, client.want, "env", "no_proxy=*", "sh", "-c", command)
		})
	}
}

// checkPrintedAddresses checks that every address that the demo has printed responds without an error.
func checkPrintedAddresses(t *testing.T, d *demo) {
	// The base addresses of XML-RPC and of the device API need a path, which their clients add.
	text := regexp.MustCompile(`RESIN_SUPERVISOR_ADDRESS=\S+`).ReplaceAllString(strings.Join(d.printed, "\n"), "$0/ping")
	for _, match := range regexp.MustCompile(`http://(?:demo:demo@)?([^\s"]+)`).FindAllStringSubmatch(text, -1) {
		if host, _, _ := strings.Cut(match[1], "/"); !strings.Contains(host, ":") {
			t.Errorf("the demo prints %s without a port", match[0])
			continue
		}
		wait.UntilNoProblem(t, time.Minute, match[0]+" responds", func() string {
			if _, err := request(http.MethodGet, "http://demo:demo@"+match[1], http.StatusOK); err != nil {
				return err.Error()
			}
			return ""
		})
	}
}

// readmeExample is a command of the README, and the lines that it prints, in which "…" stands for any text.
type readmeExample struct{ command, shown string }

// readReadme returns the text of a section of the README, and its commands. Each command begins with the README's
// alias for the client.
func readReadme(t *testing.T, d *demo, title string) (section string, examples []readmeExample) {
	t.Helper()
	data, err := os.ReadFile("../../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	readme := d.ports.replace(string(data))
	alias := regexp.MustCompile(`alias ctl=.+\n`).FindString(readme)
	_, section, _ = strings.Cut(readme, "\n## "+title+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile(`(?m)^\$ (.+)\n((?:[^$\x60].*\n|\n)+)`).FindAllStringSubmatch(section, -1) {
		examples = append(examples, readmeExample{command: alias + m[1], shown: strings.TrimSpace(m[2])})
	}
	return section, examples
}

// play runs the command on a terminal. It returns "" if the command succeeds with the output that is shown, and
// otherwise describes the difference.
func (e readmeExample) play(t *testing.T, d *demo) string {
	cmd := exec.Command("env", "no_proxy=*", "sh", "-c", e.command)
	cmd.Dir = d.root
	if screen, err := ptytest.Run(t, cmd); err != nil || !story.OutputMatches(e.shown, screen) {
		return fmt.Sprintf("got the error %v and the output\n%s\nwant\n%s", err, screen, e.shown)
	}
	return ""
}

// checkReadmeSet gives the README's secret and set to the demo, and waits for its workers.
func checkReadmeSet(t *testing.T, d *demo) {
	t.Helper()
	section, examples := readReadme(t, d, "Run your programs")
	file := regexp.MustCompile("`(programs/.+)`:\n\n```ini\n([^`]+)").FindStringSubmatch(section)
	if file == nil || len(examples) != 3 {
		t.Fatalf("want a file and three commands with their output in\n%s", section)
	}
	path := filepath.Join(d.root, file[1])
	if err := errors.Join(os.Mkdir(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(file[2]), 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, example := range examples {
		example.command = strings.Replace(example.command, "apply", "apply --soak 1", 1)
		if problem := example.play(t, d); problem != "" {
			t.Fatalf("%s\n%s", example.command, problem)
		}
	}
}

// checkReadmeClients runs the README's command for each interface.
func checkReadmeClients(t *testing.T, d *demo) {
	_, examples := readReadme(t, d, "Query the cluster")
	if len(examples) != 6 {
		t.Fatalf("the README has %d commands with their output, want 6", len(examples))
	}
	for _, example := range examples {
		_, command, _ := strings.Cut(example.command, "\n")
		program, _, _ := strings.Cut(command, " ")
		t.Run("the README's "+program, func(t *testing.T) {
			if program != "ctl" {
				findOrSkip(t, program)
			}
			wait.UntilNoProblem(t, time.Minute, command, func() string { return example.play(t, d) })
		})
	}
}

// orders is the content of the shop's database.
type orders struct {
	Loaded int   `json:"loaded"`
	Done   int   `json:"done"`
	Open   []int `json:"open"`
}

func readOrders(t *testing.T, database string) orders {
	t.Helper()
	var o orders
	body, err := request(http.MethodGet, "http://"+database, http.StatusOK)
	if err := errors.Join(err, json.Unmarshal([]byte(body), &o)); err != nil {
		t.Fatal(err)
	}
	return o
}

// awaitOrders waits until a new order and all orders before it are done, and until shopURL serves the shop's page.
func awaitOrders(t *testing.T, shopURL, database string) {
	t.Helper()
	next := readOrders(t, database).Loaded + 1
	wait.Until(t, time.Minute, fmt.Sprint("all orders are done up to number ", next), func() bool {
		o := readOrders(t, database)
		return o.Done >= next && !slices.ContainsFunc(o.Open, func(order int) bool { return order <= next })
	})
	wait.UntilNoProblem(t, time.Minute, "the ingress serves the shop", func() string {
		page, err := request(http.MethodGet, shopURL, http.StatusOK)
		if err != nil || !strings.Contains(page, "orders are done") {
			return fmt.Sprintf("got the error %v and the page\n%s", err, page)
		}
		return ""
	})
}

// request returns the body of a response. Another status than the wanted one is an error.
func request(method, url string, wantStatus int) (string, error) {
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		return "", err
	}
	client := http.Client{Timeout: time.Minute}
	response, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != wantStatus {
		err = fmt.Errorf("%s %s: got the status %s, want %d", method, url, response.Status, wantStatus)
	}
	return string(body), err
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
