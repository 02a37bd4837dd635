package upgrade

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestOldNewcomerKeepsItsApp lets a standalone daemon of a release that would delete its app ask to join a cluster.
func TestOldNewcomerKeepsItsApp(t *testing.T) {
	released, current := buildRelease(t, releaseWithApps), t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, daemon := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supvisors")

	c := cluster{Cluster: daemontest.NewCluster(t, 2)}
	defer c.Stop()
	founder, server := c.Nodes[0], c.Nodes[1]
	c.configure(0, current)
	c.configure(1, released)
	server.Write("conf", strings.Replace(server.Read("conf"), "[supervisord]\n", "[supervisord]\nfleet=true\n", 1))
	founder.MustRun("cluster", "init", "-c", founder.Path("conf"), "--yes")
	c.Start(0)
	c.Start(1)
	server.MustCall(nil, "ops.secret_set", "shop", "KEY", "only-copy")
	c.ctl(oldCtl, 1, "deploy", c.writeApp("v1"), "--soak", "0")
	var token string
	founder.MustCall(&token, "ops.join_token", map[string]any{"uses": 1})

	// First the whole host is old, and then only its running daemon.
	for _, binary := range []string{server.Binary, daemon} {
		command := *server.Host
		command.Binary = binary
		result := command.Run("join", token, "-c", server.Path("conf"), "--yes")
		if result.Code != 1 || !strings.Contains(result.Stderr, "upgrade") {
			t.Fatalf("join with %s: got status %d and %q, want the advice to upgrade", binary, result.Code, result.Stderr)
		}
	}

	c.ctl(oldCtl, 1, "upgrade", daemon)
	server.Binary = daemon
	server.MustRun("join", token, "-c", server.Path("conf"), "--yes", "--restart")
	c.Until("the cluster has the secret", func() bool {
		return strings.Contains(c.run(oldCtl, 0, "secret", "list", "shop").Stdout, "KEY")
	})
	c.awaitReport("v1 only-copy")
}
