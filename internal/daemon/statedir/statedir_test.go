package statedir

import (
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// TestStateFolder checks that the state is not stored below /run, which does not survive a reboot.
func TestStateFolder(t *testing.T) {
	for _, c := range []struct{ pidfile, given, dir, former string }{
		{"/run/supervisord.pid", "", "/var/lib/supvisors/supervisord.state", "/run/supervisord.state"},
		{"/var/run/supervisord.pid", "", "/var/lib/supvisors/supervisord.state", "/var/run/supervisord.state"},
		{"/run/radar/supervisord.pid", "", "/var/lib/supvisors/radar/supervisord.state",
			"/run/radar/supervisord.state"},
		{"/srv/run/supervisord.pid", "", "/srv/run/supervisord.state", ""},
		{"/runner/supervisord", "", "/runner/supervisord.state", ""},
		{"/run/supervisord.pid", "/data", "/data", "/var/lib/supvisors/supervisord.state /run/supervisord.state"},
	} {
		if os.Geteuid() != 0 && strings.HasPrefix(c.dir, "/var/lib") {
			continue // The result depends on whether the user may create the folder.
		}
		cfg := &config.Config{Supervisord: config.Supervisord{Pidfile: c.pidfile, StateDir: c.given}}
		if got := Locate(cfg); got.Dir != c.dir || strings.Join(got.FormerDirs, " ") != c.former {
			t.Errorf("%s, state_dir=%s: %+v", c.pidfile, c.given, got)
		}
	}
}
