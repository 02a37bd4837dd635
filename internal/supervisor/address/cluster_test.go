package address

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

const rules = `<root><application name="web"><start_sequence>1</start_sequence><programs><program name="web">
<identifiers>%s</identifiers><start_sequence>1</start_sequence><required>true</required>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</program></programs></application></root>`

// failOver starts a cluster of two in which n1 is the Master. It kills the daemon that runs the program, and returns when the other node waits.
// With leftovers=ignore, the program and its address outlive that daemon.
func failOver(t *testing.T, bin string, first int) (lan, lost, next *host) {
	lan, hosts := newNetwork(t, bin, 2)
	for _, h := range hosts {
		h.write("rules.xml", fmt.Sprintf(rules, []string{"n1,n2", "n2,n1"}[first]))
		h.boot("leftovers=ignore\n" + program("web", v4+"/24", "autostart=false") + `[inet_http_server]
port=*:9001
[rpcinterface:supvisors]
supvisors_list=<n1>10.9.9.1:9001,<n2>10.9.9.2:9001
rules_files=%(here)s/rules.xml
synchro_options=LIST
cluster_secret=address
`)
	}
	lost, next = hosts[first], hosts[1-first]
	lost.await("status web", "RUNNING")
	next.await("sstatus web:web", "RUNNING")
	lost.end(syscall.SIGKILL)
	next.await("status web", "waiting for "+v4+", in use by ")
	next.expect(false, v4)
	return lan, lost, next
}

func TestFailover(t *testing.T) {
	bin := programs(t)
	t.Run("from the Master", func(t *testing.T) {
		lan, _, next := failOver(t, bin, 0)
		next.stays(12*time.Second, "sstatus web:web", "STARTING") // the Master gives up other starts after startsecs and 10 s
		next.do("upgrade", "pgraded")
		next.do("why web", v4+", in use by ")
		lan.ip("link set v1 down")
		next.await("sstatus web:web", "RUNNING")
		next.expect(true, v4)
		if log := next.ctl("maintail -100000"); strings.Contains(log, "in time") {
			t.Errorf("the Master has given up:\n%s", log)
		}
	})
	t.Run("stopped while it waits", func(t *testing.T) {
		_, _, next := failOver(t, bin, 1)
		next.do("stop_process web:web", "stopped")
		next.do("status web", "STOPPED")
		next.expect(false, v4)
	})
}
