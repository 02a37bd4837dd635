package postgresql

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example, in which clients start only once the server accepts queries. It checks that the
// server shuts down cleanly each time.
func TestReadme(t *testing.T) {
	if servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres"); len(servers) == 0 {
		t.Skip("needs PostgreSQL: sudo apt-get install postgresql")
	}
	s := story.Open(t, "examples/postgresql")
	s.NotRoot(t)
	for _, section := range []string{"Start", "Restart it with a client", "Run the dump now", "End"} {
		s.Play(t, section)
	}
	s.End(t)
	logs, err := filepath.Glob(s.Path("run/postgresql-stderr*.log"))
	if err != nil || len(logs) != 1 {
		t.Fatalf("logs of the server: %v, %v", logs, err)
	}
	log, err := os.ReadFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(log), "database system is shut down"); n != 2 ||
		strings.Contains(string(log), "was interrupted") {
		t.Errorf("%d clean ends, want 2:\n%s", n, log)
	}
}
