package manual

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/story"
)

// These tests run the commands in the pages about REST, the APIs and the metrics, and check the output shown.

func TestREST(t *testing.T) {
	s := story.OpenPage(t, "../../docs/reference/api/rest.md")
	for _, title := range []string{"Try it", "Routes", "Responses", "Events", "A gateway for another daemon"} {
		s.Play(t, title)
	}
	s.End(t)
}

func TestDeviceAPI(t *testing.T) {
	if _, err := exec.LookPath("systemctl"); err != nil {
		t.Skip("needs systemctl, for a dry run: sudo apt-get install systemd")
	}
	s := story.OpenPage(t, "../../docs/reference/api/device.md")
	s.Play(t, "Try it")
	runInOneShell(t, s, routeCommands(t, s, "device.md", 33))
	s.Await(t, "web runs again after the dry runs", func() bool {
		_, err := s.Run("supervisorctl status web")
		return err == nil
	})
	s.Play(t, "Environment")
	s.Play(t, "Update locks")
	s.Play(t, "Operations disabled by default")
	s.End(t)
}

func TestAgentAPI(t *testing.T) {
	s := story.OpenPage(t, "../../docs/reference/api/agent.md")
	s.Play(t, "Try it")
	s.Play(t, "Routes")
	for _, command := range routeCommands(t, s, "agent.md", 42) {
		runUntilSuccess(t, s, command)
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
	page := manual(t)["../../docs/reference/api/metrics.md"]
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

// routeCommands returns the example commands from a page's table of routes.
func routeCommands(t *testing.T, s *story.Story, page string, want int) (commands []string) {
	t.Helper()
	for _, row := range regexp.MustCompile("(?m)^\\| `[A-Z]+ /.* \\| `(.*)` \\|$").FindAllStringSubmatch(s.Read(page),
		-1) {
		commands = append(commands, row[1])
	}
	if len(commands) != want {
		t.Fatalf("%d commands are in the table, not %d", len(commands), want)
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
