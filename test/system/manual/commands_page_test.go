package manual

import (
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestDailyCommands checks the output that docs/reference/commands.md shows for the commands of daily use.
func TestDailyCommands(t *testing.T) {
	t.Parallel()
	s := story.OpenPage(t, "../../../internal/ctl/testdata/manual/daily-commands.md")
	defer s.KillAll()
	s.UseHome(s.Path("home"))
	write(t, s.Path("programs/worker.conf"),
		"[program:worker]\ncommand=sh -c \"echo working; exec sleep 86400\"\nreplicas=2\n")
	write(t, s.Path("shop/Procfile"), "worker: sleep 1000\n")
	hosts := installHosts(t, s)
	write(t, s.Path("supervisord.conf"), s.Read("host3/supervisord.conf")) // The page's commands go to host3.
	s.NotRoot(t)                                                           // Root would create an account for the app.
	createCluster(t, hosts)
	for _, command := range []string{
		"apply", "apps", "nodes", "status", "logs", "why", "doctor", "stop", "start", "restart", "init",
	} {
		s.Play(t, command)
	}
	// The remaining commands need an app with data, and an earlier version of it.
	hosts[2].do(t, `sed -i 's|^shell=true|shared=data/\nsticky=true|' ../shop/supvisors.conf
supervisorctl deploy ../shop --soak 0 && echo >>../shop/Procfile`)
	for _, command := range []string{"deploy", "rollback", "data", "login", "scale"} {
		s.Play(t, command)
	}
}
