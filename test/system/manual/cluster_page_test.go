package manual

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/test/system/story"
)

// TestClusterTutorial plays docs/start/cluster.md as an ordinary user.
func TestClusterTutorial(t *testing.T) {
	t.Parallel()
	s := story.OpenPage(t, "../../../docs/start/cluster.md")
	s.NotRoot(t)
	for _, title := range []string{
		"Start three daemons", "Form the cluster", "Run two replicas", "Lose a node", "Bring the node back",
		"Start programs in order", "Run a migration",
	} {
		s.Play(t, title)
	}
	if out, err := s.Run("supervisorctl -c node3.conf doctor"); err != nil {
		t.Errorf("doctor objects to the tutorial's programs: %v\n%s", err, out)
	}
	s.Play(t, "Stop the cluster")
	s.End(t)
}

// TestListedCluster plays the cluster with supvisors_list of docs/migrate/python-supvisors.md as an ordinary user.
func TestListedCluster(t *testing.T) {
	t.Parallel()
	s := story.OpenPage(t, "../../../docs/migrate/python-supvisors.md")
	s.NotRoot(t)
	for _, title := range []string{
		"Describe the programs", "Write the rules", "Start the nodes", "Watch the start sequence",
	} {
		s.Play(t, title)
	}
	s.CheckDoctorAcceptsFiles(t, "61903")
	for _, title := range []string{
		"Lose a node", "Bring the node back", "Cause a conflict", "Resolve the conflict", "Stop the cluster",
	} {
		s.Play(t, title)
	}
	s.End(t)
}

// host simulates one host of docs/cluster/nodes.md with a port and a folder that replaces /etc/supervisor.
type host struct {
	*story.Story
	name, port string
}

// do runs commands from the page, adapted to this simulated host.
func (h host) do(t *testing.T, commands string) string {
	t.Helper()
	commands = strings.NewReplacer("sudo ", "", "/etc/supervisor", h.Path(h.name),
		"--restart", "--restart --name "+h.name+" --port 127.0.0.1:"+h.port).Replace(commands)
	const service = `systemctl() { supervisorctl shutdown; ` +
		`while [ -e supervisord.pid ]; do sleep 0.1; done; supvisors; }` + "\n"
	out, err := h.Run("cd " + h.name + "\n" + service + commands)
	if err != nil {
		t.Fatalf("%s: %v\n%s", h.name, err, out)
	}
	return out
}

// installHosts gives three hosts the configuration of the package.
func installHosts(t *testing.T, s *story.Story) (hosts []host) {
	t.Helper()
	packaged, err := os.ReadFile("../../../tools/package/supervisord.conf")
	if err != nil {
		t.Fatal(err)
	}
	for i, port := range porttest.Free(t, 3) {
		h := host{s, fmt.Sprint("host", i+1), port}
		write(t, s.Path(h.name+"/supervisord.conf"),
			regexp.MustCompile(`/(var/run|var/log/supervisor|etc/supervisor)`).ReplaceAllString(string(packaged),
				s.Path(h.name)))
		write(t, s.Path(h.name+"/conf.d/README"), "")
		hosts = append(hosts, h)
	}
	return hosts
}

// createCluster starts the hosts, and runs "Create a cluster" of docs/cluster/nodes.md.
func createCluster(t *testing.T, hosts []host) {
	t.Helper()
	_, creation, _ := strings.Cut(manual(t)["../../../docs/cluster/nodes.md"], "\n## Create a cluster\n")
	steps := blocks(creation, "sh")
	for _, h := range hosts {
		h.do(t, "supvisors")
	}
	token := regexp.MustCompile(`svj_\w+`).FindString(hosts[0].do(t, steps[0]))
	for _, h := range hosts[1:] {
		h.do(t, strings.Replace(steps[1], "svj_…", token, 1))
	}
}

// TestCluster runs "Create a cluster" of docs/cluster/nodes.md and the example of docs/programs/rules.md on three
// hosts, and then simulates the loss of the first host.
func TestCluster(t *testing.T) {
	s := story.OpenPage(t, "../../../docs/cluster/nodes.md")
	defer s.KillAll()
	hosts := installHosts(t, s)
	createCluster(t, hosts)
	ruleSteps := blocks(manual(t)["../../../docs/programs/rules.md"], "sh")
	hosts[0].do(t, ruleSteps[0])
	hosts[0].do(t, ruleSteps[1])
	last := hosts[2]
	s.Await(t, "web runs on the first host, as the page shows", func() bool {
		return strings.Contains(last.do(t, "supervisorctl sstatus || true"), ":"+hosts[0].port+"'")
	})
	hosts[0].do(t, "kill -9 $(cat supervisord.pid)")
	s.Await(t, "web runs on another host", func() bool {
		out := last.do(t, "supervisorctl sstatus || true")
		return strings.Contains(out, " RUNNING ") && !strings.Contains(out, ":"+hosts[0].port+"'")
	})
}
