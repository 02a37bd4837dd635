package bench

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// memoryConf is valid for both daemons. Its arguments are a folder, a port and the number of programs.
const memoryConf = `[supervisord]
logfile=%[1]s/log
pidfile=%[1]s/pid
childlogdir=%[1]s
[inet_http_server]
port=127.0.0.1:%[2]s
[supervisorctl]
serverurl=http://127.0.0.1:%[2]s
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[program:p]
command=/bin/sleep 1000
numprocs=%[3]d
process_name=%%(process_num)d
`

// BenchmarkMemory compares the memory of this daemon and of Debian's Supervisor, which run side by side with 100
// programs each. A minute after the start, each daemon gets one status from its own client. Ten seconds later the
// benchmark reads the RSS and the private memory. Private memory is RssAnon, which leaves out the pages of files: the
// kernel shares those and can take them back.
//
//	make build && go test -run '^$' -bench Memory -benchtime 1x ./test/bench
func BenchmarkMemory(b *testing.B) {
	const programs = 100
	daemons := []struct {
		metric, server, client string
		conf                   string
		pid                    int
	}{
		{metric: "here", server: builtDaemon, client: "../../bin/supervisorctl"},
		{metric: "supervisor", server: "/usr/bin/supervisord", client: "/usr/bin/supervisorctl"},
	}
	if _, err := os.Stat(daemons[1].server); err != nil {
		b.Skip("needs Supervisor: sudo apt-get install supervisor")
	}
	for b.Loop() {
		for i := range daemons {
			daemons[i].conf, daemons[i].pid = startIdleDaemon(b, daemons[i].server, programs)
		}
		<-time.After(time.Minute)
		for _, d := range daemons {
			out, err := exec.Command(d.client, "-c", d.conf, "status").CombinedOutput()
			if got := strings.Count(string(out), "RUNNING"); err != nil || got != programs {
				b.Fatalf("%s: got %d running programs, want %d: %v\n%s", d.client, got, programs, err, out)
			}
		}
		<-time.After(10 * time.Second)
		for _, d := range daemons {
			b.ReportMetric(statusMiB(b, d.pid, "RssAnon"), d.metric+"-private-MiB")
			b.ReportMetric(statusMiB(b, d.pid, "VmRSS"), d.metric+"-RSS-MiB")
		}
	}
}

// startIdleDaemon starts a daemon with sleeping programs. The daemon ends with the benchmark.
func startIdleDaemon(b *testing.B, binary string, programs int) (conf string, pid int) {
	h := newHost(b, binary)
	h.Write("conf", fmt.Sprintf(memoryConf, h.Dir, h.Port, programs))
	d := h.StartNoWait()
	b.Cleanup(d.Stop)
	return h.Path("conf"), d.Cmd.Process.Pid
}

// statusMiB returns a size from /proc/PID/status.
func statusMiB(b *testing.B, pid int, field string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		b.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), field+":")
	var kib float64
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		b.Fatalf("the status of process %d has no %s: %v", pid, field, err)
	}
	return kib / 1024
}
