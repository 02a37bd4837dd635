package e2e

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

// The restart of a group starts only the processes that were running, and keeps the schedule of an idle job.
func TestDashboardRestartFollowsForecast(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+`username=u
password=p
[group:app]
programs=web,tool,report
[program:web]
command=@SELF@ play idle
startsecs=0
autostart=false
[program:tool]
command=@SELF@ play idle
autostart=false
[program:report]
command=@SELF@ play idle
schedule=0 3 29 2 *
`)
	d := h.Start()
	defer d.Stop()
	infoOf := func(name string) (info rpc.ProcessInfo) {
		d.MustCall(&info, "supervisor.getProcessInfo", name)
		return info
	}
	isScheduled := func() bool { return strings.Contains(infoOf("app:report").Description, "next run") }
	d.Until("the job is scheduled", isScheduled)
	pressButton(d, "start", "app:web", "")
	for _, action := range []string{"restart_group", "restart_application", "restart_group"} {
		before := infoOf("app:web").PID
		pressButton(d, action, "app", "")
		if pid := infoOf("app:web").PID; pid == 0 || pid == before {
			t.Errorf("after %s, web has the PID %d, want a new one", action, pid)
		}
		if infoOf("app:tool").PID != 0 || infoOf("app:report").PID != 0 {
			t.Errorf("%s has started a process that was not running", action)
		}
		if !isScheduled() {
			t.Errorf("%s has not resumed the schedule of the job", action)
		}
	}
}
