package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/leasetest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// stayScript writes its pid and its token to the file that its argument names, and stays.
const stayScript = `echo "$$ ${SUPVISORS_FENCING_TOKEN:-none}" >@DIR@/$1.new && mv @DIR@/$1.new @DIR@/$1
exec sleep 600
`

// leaveScript leaves two helpers behind: one in its process group, and one in a session of its own.
const leaveScript = `/bin/sh @DIR@/stay $1-group >/dev/null 2>&1 &
setsid /bin/sh @DIR@/stay $1-session >/dev/null 2>&1 &
`

// startOwner starts a cluster of voters, and runs the programs under QUORUM on its first node. programs has the options
// of each program by its name.
func startOwner(t *testing.T, voters int, leftovers string, programs map[string]string) *daemontest.Cluster {
	t.Helper()
	c := daemontest.NewCluster(t, voters)
	conf := strings.Replace(basics, "[supervisord]\n", "[supervisord]\nleftovers="+leftovers+"\n", 1) +
		"username=u\npassword=p\n[rpcinterface:supvisors]\nrules_files=@DIR@/rules.xml\nsynchro_options=LIST\n" +
		"ownership_lease=5\nsupvisors_list=" + c.List() + "\n"
	rules := ""
	for name, options := range programs {
		conf += fmt.Sprintf("[program:%[1]s]\ncommand=/bin/sh @DIR@/stay %[1]s\nautostart=false\nstartsecs=0\n%s\n",
			name, options)
		rules += `<application name="` + name + `"><partition_policy>QUORUM</partition_policy></application>`
	}
	for i, node := range c.Nodes {
		node.Write("conf", conf)
		node.Write("rules.xml", "<root>"+rules+"</root>")
		node.Write("stay", stayScript)
		node.Write("leave", leaveScript)
		c.Start(i)
	}
	owner := c.Nodes[0]
	for name := range programs {
		owner.Until(name+" starts", func() bool {
			_ = owner.Call(nil, "supervisor.startProcess", name) // It is refused until there is a majority.
			return pidInState(owner.Host, name, "RUNNING") != 0
		})
	}
	return c
}

// awaitStay waits until stayScript has written a file, and returns what it says.
func awaitStay(h *daemontest.Host, name string) (pid int, token string) {
	h.T.Helper()
	h.Until(name+" has begun", func() bool {
		_, err := fmt.Sscan(h.Read(name), &pid, &token)
		return err == nil
	})
	return pid, token
}

func isAlive(pid int) bool {
	_, _, lives := leftover.Lookup(pid)
	return lives
}

// The commands of a process get its token, and end with the lease even if they begin while it is ending.
func TestCommandsEndWithLease(t *testing.T) {
	t.Parallel()
	c := startOwner(t, 2, "stop", map[string]string{
		"a": "stop_command=/bin/sh @DIR@/stay stop_command\nhook_timeout=600",
		"b": "pre_stop=/bin/sh @DIR@/stay pre_stop\npost_stop=/bin/sh @DIR@/stay post_stop\nhook_timeout=600",
		"c": "alive_check=/bin/sh @DIR@/stay alive_check\nalive_period=1\nalive_timeout=600",
	})
	owner := c.Nodes[0]
	awaitStay(owner.Host, "alive_check")
	c.Nodes[1].Kill()
	for command, program := range map[string]string{
		"stop_command": "a", "pre_stop": "b", "post_stop": "b", "alive_check": "c",
	} {
		_, want := awaitStay(owner.Host, program)
		if _, got := awaitStay(owner.Host, command); got != want {
			t.Errorf("token of %s: got %s, want %s", command, got, want)
		}
	}
	stopCommand, _ := awaitStay(owner.Host, "stop_command")
	owner.Until("stop_command has ended", func() bool { return !isAlive(stopCommand) })
	postStop, _ := awaitStay(owner.Host, "post_stop")
	if err := syscall.Kill(postStop, syscall.SIGKILL); err != nil {
		t.Errorf("got %v for post_stop, want it to outlast the lease", err)
	}
	owner.Stop()
}

// A new daemon stops what the last one has left, before the process has claimed its lease.
func TestStopOfLeftoverHasToken(t *testing.T) {
	t.Parallel()
	c := startOwner(t, 1, "stop", map[string]string{
		"a": `stop_command=/bin/sh -c "echo $$ ${SUPVISORS_FENCING_TOKEN:-none} >@DIR@/stop_command; exit 1"`,
	})
	_, want := awaitStay(c.Nodes[0].Host, "a")
	c.Nodes[0].Kill()
	c.Start(0)
	if _, got := awaitStay(c.Nodes[0].Host, "stop_command"); got != want {
		t.Errorf("token of stop_command: got %s, want %s", got, want)
	}
	c.Stop()
}

// The kernel kills a process and what its hooks have left when the daemon and the watchdog die together. A change of
// the daemon neither trips that wire nor loses it.
func TestTripwireCoversHelpers(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*daemontest.Cluster){
		"first daemon": nil,
		"upgrade in place": func(c *daemontest.Cluster) {
			c.Nodes[0].MustCall(nil, "ops.upgrade")
			c.Nodes[0].AwaitLog("supervisord upgraded from", 1)
		},
		"restart with leftovers=keep": func(c *daemontest.Cluster) {
			c.Nodes[0].Kill()
			c.Start(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startOwner(t, 1, "keep", map[string]string{
				"a": "pre_start=/bin/sh -c \"/bin/sh @DIR@/leave pre; sleep 0.1\"\npost_start=/bin/sh @DIR@/leave post",
			})
			h, pids := c.Nodes[0].Host, map[string]int{}
			for _, name := range []string{"a", "pre-group", "pre-session", "post-group", "post-session"} {
				pids[name], _ = awaitStay(h, name)
			}
			folder := string(leasetest.Folder(pids["a"]))
			t.Cleanup(func() { _ = errors.Join(os.RemoveAll(folder), os.Remove(filepath.Dir(folder))) })
			var problems []doctor.Problem
			h.MustCall(&problems, "ops.doctor")
			for _, p := range problems {
				if p.Check == doctor.Outlived {
					t.Errorf("got %q from doctor, want no such problem while the program runs", p.Problem)
				}
			}
			watchdog := leasetest.AwaitWatchdog(c.Nodes[0].Host, pids["a"], 0)
			if change != nil {
				change(c)
				watchdog = leasetest.AwaitWatchdog(c.Nodes[0].Host, pids["a"], watchdog)
			}
			leasetest.AwaitRenewals(h, pids["a"])
			if got := awaitRunning(h, "a"); got != pids["a"] {
				t.Fatalf("pid of the program: got %d, want %d", got, pids["a"])
			}
			for name, pid := range pids {
				if !isAlive(pid) {
					t.Fatalf("%s: got killed, want alive", name)
				}
			}

			c.Nodes[0].Signal(syscall.SIGSTOP) // It must not replace the watchdog.
			if err := syscall.Kill(watchdog, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			c.Nodes[0].Kill()
			wait.UntilNoProblem(t, h.Timeout, "the kernel kills all", func() string {
				for name, pid := range pids {
					if isAlive(pid) {
						return name + " lives"
					}
				}
				return ""
			})
		})
	}
}
