package address

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example. It checks that the second node adds the IP address before it starts the
// database, and removes the address again when the database stops.
func TestReadme(t *testing.T) {
	if servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres"); len(servers) == 0 {
		t.Skip("needs PostgreSQL: sudo apt-get install postgresql")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("needs ip: sudo apt-get install iproute2")
	}
	if os.Getuid() != 0 || exec.Command("unshare", "-n", "true").Run() != nil {
		t.Skip("needs root")
	}
	s := story.Open(t, "examples/address")
	// The user postgres needs access to the temporary directory.
	if err := os.Chmod(filepath.Dir(t.TempDir()), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, section := range []string{"Make a network", "Start", "Lose a host", "End"} {
		s.Play(t, section)
	}
	s.End(t)
	s.AwaitInOrder(t, "run/node2.log", 0, "added address 10.0.0.50/24@eth0", "spawned: 'db'",
		"removed address 10.0.0.50/24@eth0", "stopped: db")
}
