package e2e

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

func TestFailedRestartEndsWithCause(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+`[group:shop]
programs=web
[program:web]
command=sh -c "cat @DIR@/broken && exit 3; exec cat"
ready_check=test ! -e @DIR@/broken
replicas=2
startretries=1
`)
	d := h.Start()
	defer d.Stop()
	c := newReplicaClient(t, h)
	h.Write("broken", "login refused\n")
	c.want("restart --rolling shop:web", 1, `not restarted.*\n\| shop:web_0: .*next: supervisorctl`)
}
