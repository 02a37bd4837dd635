package e2e

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// emptyMachine is a script that hides the folders in which a daemon of this machine has its files, and then keeps
// its namespaces alive.
const emptyMachine = `
hostname "$0"
ip link set lo up
mkdir -p etc/supervisor
echo "127.0.0.1 localhost $0" >etc/hosts
mount -t overlay overlay -o "lowerdir=$PWD/etc:/etc" /etc
for dir in /etc/supervisor /run /srv /var/lib /var/log /sys/fs/cgroup; do mount -t tmpfs -o mode=755 none $dir; done
echo ready
exec sleep infinity
`

// A machine is a host with its own network, name and system folders. Its commands are shell scripts.
type machine struct {
	*daemontest.Host
	pid int // pid is a process in the machine's namespaces.
}

func newMachine(t *testing.T, name, binaries string) machine {
	h := daemontest.NewHost(t)
	h.Binary = "/bin/sh"
	h.Env = []string{"PATH=" + binaries + ":/usr/sbin:/usr/bin:/sbin:/bin", "XDG_CONFIG_HOME=" + h.Dir}
	h.Wrapper = []string{"unshare", "--mount", "--net", "--uts"}
	holder := h.Launch(h.Command(context.Background(), "-ec", emptyMachine, name))
	t.Cleanup(holder.Kill)
	h.Until("the machine is ready", func() bool { return holder.Exited() || h.Read("stdout") != "" })
	if holder.Exited() {
		t.Skip("needs network namespaces and overlay mounts: " + holder.Stderr())
	}
	pid := holder.Cmd.Process.Pid
	h.Wrapper = []string{"nsenter", "--target", fmt.Sprint(pid), "--mount", "--net", "--uts", "--wd"}
	return machine{Host: h, pid: pid}
}

func (m machine) sh(format string, args ...any) string {
	m.T.Helper()
	return m.MustRun("-ec", fmt.Sprintf(format, args...))
}

// await repeats a script until it succeeds.
func (m machine) await(script string) {
	m.T.Helper()
	wait.UntilNoProblem(m.T, m.Timeout, script, func() string {
		if r := m.Run("-ec", script); r.Code != 0 {
			return fmt.Sprintf("%+v", r)
		}
		return ""
	})
}

// TestFiveCommands goes from three hosts that have only the package's files to a laptop that deploys examples/app.
func TestFiveCommands(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "/usr/bin/gunicorn", nginx)
	binaries := daemontest.NewHost(t).Dir
	buildtest.Programs(t, binaries, "supvisors", "supervisorctl")
	packaged, err := os.ReadFile("../../tools/package/supervisord.conf")
	if err != nil {
		t.Fatal(err)
	}
	laptop := newMachine(t, "laptop", binaries)
	if err := os.CopyFS(laptop.Path("shop"), os.DirFS("../../examples/app/shop")); err != nil {
		t.Fatal(err)
	}
	// The example asks for this change if its nodes are on several hosts.
	laptop.sh("sed -i 's/--bind 127.0.0.1/--bind 0.0.0.0/' shop/supvisors.conf")
	laptop.sh("ip link add lan up type bridge; ip address add 192.0.2.100/24 dev lan")
	var hosts []machine
	for n := 1; n <= 3; n++ {
		h := newMachine(t, fmt.Sprint("n", n), binaries)
		laptop.sh("ip link add n%d up master lan type veth peer name eth0 netns %d", n, h.pid)
		h.sh("ip address add 192.0.2.%d/24 dev eth0; ip link set eth0 up", n)
		h.Write("packaged", string(packaged))
		h.sh("mkdir /etc/supervisor/conf.d /var/log/supervisor; cp packaged /etc/supervisor/supervisord.conf")
		d := h.Launch(h.Command(context.Background(), "-c", "exec supvisors -n -c /etc/supervisor/supervisord.conf"))
		defer func() {
			d.Signal(syscall.SIGTERM)
			d.Wait()
		}()
		h.await("supervisorctl pid")
		hosts = append(hosts, h)
	}

	printed := hosts[0].sh("supvisors cluster init --yes --restart")
	commands := regexp.MustCompile(`(supvisors join svj_|supervisorctl login svc_).*`).FindAllString(printed, -1)
	if len(commands) != 2 {
		t.Fatalf("cluster init has not printed the next two commands:\n%s", printed)
	}
	hosts[1].sh("%s", commands[0])
	hosts[2].sh("%s", commands[0])
	laptop.sh("%s", commands[1])
	laptop.sh("cd shop; supervisorctl deploy")

	hosts[0].await("curl -sS --noproxy '*' http://127.0.0.1:61810/ | grep 'Hello from version 1'")
	for i, h := range hosts {
		h.await("supervisorctl status | grep 'shop:web.* RUNNING'")
		h.await("curl -sS --unix-socket /run/supervisor.sock http://localhost/ops/voters | grep 'n1.*n2.*n3'")
		status := laptop.sh("curl -sk --noproxy '*' -o /dev/null -w '%%{http_code}' https://192.0.2.%d:9001/", i+1)
		if status != "401" {
			t.Errorf("n%d responds with %s to a client without a login", i+1, status)
		}
	}
}
