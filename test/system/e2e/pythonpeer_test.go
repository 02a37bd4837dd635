package e2e

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func TestDoctorRecognizesPythonNode(t *testing.T) {
	t.Parallel()
	const supervisord = "/usr/bin/supervisord"
	if _, err := os.Stat(supervisord); err != nil {
		t.Skip("needs Supervisor: sudo apt-get install supervisor")
	}
	c := newCluster(t, 2)
	python := c.Nodes[1]
	python.Write("conf", strings.ReplaceAll(basics, "user=root\n", "nodaemon=true\n")+"username=u\npassword=p\n")
	peer := python.Launch(exec.Command(supervisord, "-c", python.Path("conf")))
	c.Start(0)
	ours := c.Nodes[0]
	c.Until("doctor names the Python node", func() bool {
		return hasProblem(ours.Host, doctor.Versions, doctor.Error, "node2 runs the Python Supervisor")
	})
	ours.AwaitLog("node2 runs the Python Supervisor, so this node forms no cluster", 1)
	ours.Stop()
	peer.Kill()
}
