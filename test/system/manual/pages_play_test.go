package manual

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// These tests run the commands in the pages about REST, the APIs and the metrics, and check the output shown.

func TestREST(t *testing.T) {
	s := story.OpenPage(t, "../../../docs/reference/api/rest.md")
	s.ForScripts()
	s.Play(t, "Try it")
	runFirstExample(t, s, s.Read("rest.md"), "supvisorsflask", `"fsm_statename": "OPERATION"`)
	xmlRPC := strings.ReplaceAll(manual(t)["../../../docs/reference/api/xml-rpc.md"], ":9001", ":"+s.Port("9001"))
	if story.HasPython() {
		runFirstExample(t, s, xmlRPC, "Supvisors", `'fsm_statename': 'OPERATION'`)
	}
	for _, title := range []string{"Routes", "Responses", "Events", "A gateway for another daemon"} {
		s.Play(t, title)
	}
	s.End(t)
}

func TestDeviceAPI(t *testing.T) {
	if _, err := exec.LookPath("systemctl"); err != nil {
		t.Skip("needs systemctl, for a dry run: sudo apt-get install systemd")
	}
	s := story.OpenPage(t, "../../../docs/reference/api/device.md")
	s.ForScripts()
	s.Play(t, "Try it")
	runFirstExample(t, s, s.Read("device.md"), "Resin and balena", `"update_pending":false`)
	runInOneShell(t, s, routeCommands(t, s, "device", 33))
	s.Await(t, "web runs again after the dry runs", func() bool {
		_, err := s.Run("supervisorctl status web")
		return err == nil
	})
	s.Play(t, "Environment")
	s.Play(t, "Update locks")
	s.Play(t, "Operations disabled by default")
	s.End(t)
}

// agentLookups defines shell functions that print the IDs of the newest attribute and of an active agreement.
const agentLookups = `
attribute() { $C $A/attribute | grep -o '"id":"[^"]*' | tail -n 1 | cut -d '"' -f 4; }
agreement() { $C $A/agreement | grep -o 'agreement_id":"[^"]*' | head -n 1 | cut -d '"' -f 3; }
`

func TestAgentAPI(t *testing.T) {
	s := story.OpenPage(t, "../../../docs/reference/api/agent.md")
	s.ForScripts()
	s.Play(t, "Try it")
	runFirstExample(t, s, s.Read("agent.md"), "Horizon", `"horizon_version"`)
	if out, err := s.Run("openssl genpkey -algorithm ed25519 | openssl pkey -pubout -out pub.pem"); err != nil {
		t.Fatalf("cannot create a key for /trust: %v\n%s", err, out)
	}
	for _, command := range routeCommands(t, s, "agent", 42) {
		runUntilSuccess(t, s, agentLookups+command)
	}
	s.Play(t, "Signed files")
	s.Await(t, "the signed rules are read", func() bool {
		out, err := s.Run("supervisorctl update")
		return err == nil && out == ""
	})
	if out, _ := s.Run("echo '<!-- not signed -->' >> rules.xml; supervisorctl update"); !strings.Contains(out,
		"not signed") {
		t.Errorf("other rules than the signed ones: %s", out)
	}
	if out, err := s.Run("supervisorctl shutdown"); err != nil {
		t.Error(out)
	}
	s.End(t)
}

func TestMetrics(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("needs Prometheus: sudo apt-get install prometheus")
	}
	page := manual(t)["../../../docs/reference/api/metrics.md"]
	for kind, text := range map[string]string{
		"rules":  "groups:\n- name: page\n  rules:\n  - record: page\n    expr: " + blocks(page, "promql")[0],
		"config": "scrape_configs:\n- job_name: page" + strings.ReplaceAll("\n"+blocks(page, "yaml")[0], "\n", "\n  "),
	} {
		file := filepath.Join(t.TempDir(), kind+".yml")
		write(t, file, text)
		if out, err := exec.Command("promtool", "check", kind, file).CombinedOutput(); err != nil {
			t.Errorf("promtool check %s: %v\n%s", kind, err, out)
		}
	}
}

// runFirstExample checks that the title of a page has the name of its interface. It runs the indented command before
// the first section, whose output must contain want.
func runFirstExample(t *testing.T, s *story.Story, page, name, want string) {
	t.Helper()
	introduction, _, _ := strings.Cut(page, "\n## ")
	title := regexp.MustCompile(`(?m)^# .*`).FindString(introduction)
	command := regexp.MustCompile(`(?m)^    (curl|python3) .*`).FindString(introduction)
	if !strings.Contains(title, name) || command == "" {
		t.Fatalf("want %s and a command at the top of the page:\n%s", name, introduction)
	}
	if out, err := s.Run(command); err != nil || !strings.Contains(out, want) {
		t.Errorf("%s\nprints\n%s[%v]\nwant %s", command, out, err, want)
	}
}

// routeCommands returns the commands of testdata/API-routes.txt, whose lines have the form "ROUTE: COMMAND". It
// checks that the file has one command for each route in the page of the API.
func routeCommands(t *testing.T, s *story.Story, api string, want int) (commands []string) {
	t.Helper()
	var documented, tried []string
	routeRow := regexp.MustCompile("(?m)^\\| `([A-Z, ]+) (/[^`]*)` \\|")
	for _, row := range routeRow.FindAllStringSubmatch(s.Read(api+".md"), -1) {
		for verb := range strings.SplitSeq(row[1], ", ") {
			documented = append(documented, verb+" "+row[2])
		}
	}
	text, err := os.ReadFile("testdata/" + api + "-routes.txt")
	if err != nil {
		t.Fatal(err)
	}
	fixedPath := regexp.MustCompile(`/[^A-Z]*`) // The match ends before a placeholder such as ID.
	for line := range strings.Lines(string(text)) {
		route, command, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if !strings.Contains(command, fixedPath.FindString(route)) {
			t.Errorf("%s is tried with another path: %s", route, command)
		}
		tried = append(tried, route)
		commands = append(commands, command)
	}
	slices.Sort(documented)
	slices.Sort(tried)
	if len(tried) != want || !slices.Equal(documented, tried) {
		t.Fatalf("want the same %d routes:\ndocumented %q\ntried      %q", want, documented, tried)
	}
	return commands
}

// runInOneShell runs the commands in order in a single shell, and checks that each HTTP response is a success.
func runInOneShell(t *testing.T, s *story.Story, commands []string) {
	t.Helper()
	const printStatus = `curl() { command curl -s -w "%{stderr}\nstatus %{http_code}\n" "$@"; }` + "\n"
	out, _ := s.Run(printStatus + strings.Join(commands, "\n"))
	statuses := regexp.MustCompile(`(?m)^status (\d+)$`).FindAllStringSubmatch(out, -1)
	if len(statuses) != len(commands) {
		t.Fatalf("%d of %d commands have an answer:\n%s", len(statuses), len(commands), out)
	}
	for i, status := range statuses {
		if status[1][0] != '2' {
			t.Errorf("%s\nanswers %s; all answers:\n%s", commands[i], status[1], out)
		}
	}
}

// runUntilSuccess runs a curl command and checks that the response is a success. It retries on status 404, 409
// and 423, because the previous command may not have taken effect yet.
func runUntilSuccess(t *testing.T, s *story.Story, command string) {
	t.Helper()
	var out, status string
	s.Await(t, command+" is possible", func() bool {
		out, _ = s.Run(command + ` -s -w '\n%{http_code}'`)
		status = out[strings.LastIndex(out, "\n")+1:]
		return status != "404" && status != "409" && status != "423"
	})
	if !strings.HasPrefix(status, "2") {
		t.Errorf("%s\nanswers\n%s", command, out)
	}
}
