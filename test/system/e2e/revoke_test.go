package e2e

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestRevokeFromLaptop revokes the node that a context uses. Commands for all nodes must not miss it afterwards.
func TestRevokeFromLaptop(t *testing.T) {
	t.Parallel()
	kept, stolen := fleetNode(t, "kept"), fleetNode(t, "stolen")
	kept.MustRun("cluster", "init", "-c", kept.Path("conf"), "--yes")
	kept = kept.Host.Start()
	stolen.MustRun("join", newJoinToken(kept.Host, 1), "-c", stolen.Path("conf"), "--yes")
	stolen = stolen.Host.Start()
	together(t, kept, stolen)

	laptop := daemontest.NewHost(t)
	buildtest.Programs(t, laptop.Dir, "supervisorctl")
	laptop.Binary = laptop.Path("supervisorctl")
	laptop.Env = []string{"XDG_CONFIG_HOME=" + laptop.Dir}
	var login string
	kept.MustCall(&login, "ops.login_create", "ann", map[string]any{"role": "admin"})
	address := "127.0.0.1:" + stolen.Port
	laptop.Until("the context uses the stolen node", func() bool {
		laptop.MustRun("login", login, "--name", "prod", "--address", address)
		return strings.Contains(laptop.Read("supvisors/prod.json"), `"last_address": "`+address)
	})

	laptop.MustRun("revoke", "stolen")
	has(t, "the context", laptop.Read("supvisors/prod.json"), `"revoked"`)
	for _, line := range []string{"version --nodes all", "fleet"} {
		if r := laptop.Run(strings.Fields(line)...); r.Code != 0 || strings.Contains(r.Stdout+r.Stderr, "stolen") {
			t.Errorf("%s: %+v", line, r)
		}
	}
	if r := laptop.Run("status", "--nodes", "stolen"); r.Code == 0 || !strings.Contains(r.Stdout+r.Stderr, "revoked") {
		t.Errorf("status of the revoked node: %+v", r)
	}
	stolen.Stop()
	kept.Stop()
}
