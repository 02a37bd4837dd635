package manual

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestDataProcedures plays docs/apps/data.md with the sticky app that the page shows.
func TestDataProcedures(t *testing.T) {
	t.Parallel()
	const page = "../../../docs/apps/data.md"
	s := story.OpenPage(t, page)
	defer s.KillAll()
	appFile := blocks(manual(t)[page], "ini")[0]
	write(t, s.Path("shop/supvisors.conf"),
		strings.NewReplacer("=1h", "=10s", "python3 app.py", "sleep 3600").Replace(appFile))
	hosts := installHosts(t, s)
	write(t, s.Path("supervisord.conf"), s.Read("host3/supervisord.conf")) // The page's commands go to host3.
	s.NotRoot(t)                                                           // Root would create an account for the app.
	createCluster(t, hosts)
	last := hosts[2]
	s.Await(t, "the cluster is complete", func() bool {
		out, _ := s.Run("supervisorctl nodes; supervisorctl sstate")
		return strings.Count(out, " RUNNING ") == len(hosts) && strings.Contains(out, "OPERATION")
	})
	last.do(t, "supervisorctl deploy ../shop --soak 0 && supervisorctl data move shop host1")
	last.do(t, "supervisorctl run shop -- sh -c 'echo paid >data/order'")
	play := func(title, node string) {
		t.Helper()
		s.Play(t, title)
		last.do(t, "supervisorctl run shop --nodes "+node+" -- grep paid data/order")
		last.do(t, "supervisorctl apps | grep 'data on "+node+",'")
	}

	play("Back up and restore", "host1")
	play("Replace a server", "host2")
	s.Await(t, "host3 has a copy", func() bool {
		out, _ := s.Run("supervisorctl data shop")
		return strings.Contains(out, "copy on host3")
	})
	hosts[1].do(t, "kill -9 $(cat supervisord.pid)")
	play("A dead server", "host3")
}
