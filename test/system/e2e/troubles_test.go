package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestTroubles reproduces the problems in docs/operate/troubleshooting.md, except for a host that is out of memory, and
// expects the messages that the page shows.
func TestTroubles(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	h, other := daemontest.NewHost(t), daemontest.NewHost(t)
	cluster := "username=ops\npassword=pw\n[rpcinterface:supvisors]\nsupvisors_list=<n1>127.0.0.1:" + h.Port + ",<n2>127.0.0.1:" + other.Port + "\n"
	other.Write("conf", basics+cluster+"cluster_secret=another\n")
	h.Write("private", "#!/bin/sh\n")
	if err := os.Chmod(h.Path("private"), 0o700); err != nil {
		t.Fatal(err)
	}
	const programs = `[program:missing]
command=/opt/shop/bin/web
startretries=0
[program:user]
command=@DIR@/private
user=nobody
startretries=0
[program:port]
command=sh -c 'echo "bind: Address already in use" >&2; exit 1'
startretries=0
[program:killed]
command=sh -c 'echo working; kill -KILL $$'
startsecs=0
autorestart=false
[program:loop]
command=sh -c 'echo cannot reach db1; exit 3'
startsecs=0
autorestart=true
[program:needy]
command=cat
depends_on=missing
[program:full]
command=sh -c 'echo x; exec cat'
startsecs=0
stdout_logfile=/dev/full
stdout_logfile_maxbytes=0
[program:hangs]
command=cat
startsecs=0
alive_check=unix:///nowhere
alive_period=0.1
alive_action=none
[program:web]
command=cat
startsecs=0
`
	conf := basics + cluster + "cluster_secret=one\n" + programs
	h.Write("conf", conf)
	second, first := other.Start(), h.Start()
	defer first.Stop()
	defer second.Stop()
	h.Until("web is stopped", func() bool { return first.Call(nil, "supervisor.stopProcess", "web") == nil })
	h.Write("conf", conf+"[program:later]\ncommand=cat\n")

	for name, facts := range map[string][]string{
		"missing": {"missing is FATAL", "can't find command '/opt/shop/bin/web'"},
		"user":    {"user is FATAL", "user 65534 may not "},
		"port":    {"port is FATAL", "exit status 1", "last output: bind: Address already in use"},
		"killed":  {"killed is EXITED", "terminated by SIGKILL", "last output: working"},
		"loop":    {"it is flapping", "cannot reach db1"},
		"hangs":   {"hangs is RUNNING", "it is unhealthy: unix:///nowhere"},
		"needy":   {"needy is STARTING", "waits for missing (FATAL)"},
		"full":    {"full is RUNNING", "its output is lost: write /dev/full: no space left on device"},
		"web":     {"web is STOPPED", "by "},
		"n2":      {"n2 is STOPPED", "n2 and n1 have different cluster secrets"},
	} {
		t.Run(name, func(t *testing.T) {
			var why struct {
				Text string `xmlrpc:"text"`
			}
			defer func() {
				if t.Failed() {
					t.Logf("wanted %q in: %s", facts, why.Text)
				}
			}()
			at := *h
			at.T = t
			at.Until("it is explained", func() bool {
				if err := first.Call(&why, "ops.why", name); err != nil {
					t.Fatal(err)
				}
				return !slices.ContainsFunc(facts, func(fact string) bool { return !strings.Contains(why.Text, fact) })
			})
		})
	}
	var found []doctor.Problem
	if err := first.Call(&found, "ops.doctor"); err != nil {
		t.Fatal(err)
	}
	if len(found) == 0 || found[0].Check != doctor.Fatal {
		t.Errorf("it does not begin with what is FATAL: %+v", found)
	}
	told := map[string]string{}
	for _, one := range found {
		told[string(one.Check)+" "+one.Name] = one.Problem
	}
	for about, fact := range map[string]string{"fatal missing": "can't find command", "exited killed": "SIGKILL", "needs needy": "missing", "unhealthy hangs": "/nowhere", "flapping loop": "restarted automatically", "log full": "no space left", "changed ": h.Path("conf"), "secret n2": "different cluster secrets"} {
		if !strings.Contains(told[about], fact) {
			t.Errorf("%s: %q lacks %q", about, told[about], fact)
		}
	}
}
