package e2e

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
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
mkdir etc
mount -t tmpfs none etc
cp -a /etc/. etc
mkdir -p etc/supervisor
rm -f etc/hosts
echo "127.0.0.1 localhost $0" >etc/hosts
for n in 1 2 3; do [ "$0" != laptop ] || echo "192.0.2.$n host$n" >>etc/hosts; done
mount --bind etc /etc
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
	h.Env = []string{"PATH=" + binaries + ":/usr/sbin:/usr/bin:/sbin:/bin", "XDG_CONFIG_HOME=" + h.Dir, "no_proxy=*"}
	h.Wrapper = []string{"unshare", "--mount", "--net", "--uts"}
	holder := h.Launch(h.Command(context.Background(), "-ec", emptyMachine, name))
	t.Cleanup(holder.Kill)
	h.Until("the machine is ready", func() bool { return holder.Exited() || h.Read("stdout") != "" })
	if holder.Exited() {
		t.Skip("needs network and mount namespaces: " + holder.Stderr())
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

// background runs a command until the test ends.
func (m machine) background(command string) {
	process := m.Launch(m.Command(context.Background(), "-c", "exec "+command))
	m.T.Cleanup(func() {
		process.Signal(syscall.SIGTERM)
		process.Wait()
	})
}

// installPackage stands in for apt: it installs the package's configuration and starts the daemon. The tests of
// tools/package install the real package.
func (m machine) installPackage() {
	m.T.Helper()
	packaged, err := os.ReadFile("../../tools/package/supervisord.conf")
	if err != nil {
		m.T.Fatal(err)
	}
	m.Write("packaged", string(packaged))
	m.sh("mkdir /etc/supervisor/conf.d /var/log/supervisor; cp packaged /etc/supervisor/supervisord.conf")
	m.background("supvisors -n -c /etc/supervisor/supervisord.conf")
	m.await("supervisorctl pid")
}

// playTutorial runs the code blocks of a text, and returns the number of commands. A block "sh" names its machines
// after the language. A block "text" is the end of the previous output, and a block "ini" is the app's file.
func playTutorial(t *testing.T, text string, machines map[string]machine) (commands int) {
	t.Helper()
	var transcript string
	// pasteToken replaces a placeholder such as svj_… by the token that an earlier command has printed.
	pasteToken := func(placeholder string) string {
		return regexp.MustCompile(strings.TrimSuffix(placeholder, "…") + `\S+`).FindString(transcript)
	}
	for _, block := range regexp.MustCompile("(?ms)^```(\\w+)(.*?)\n(.*?)^```").FindAllStringSubmatch(text, -1) {
		language, names, body := block[1], strings.Fields(block[2]), block[3]
		switch {
		case language == "ini":
			machines["laptop"].Write("work/supvisors.conf", body)
		case language == "text":
			if !strings.HasSuffix(transcript, body) {
				t.Fatalf("the output does not end with %q:\n%s", body, transcript)
			}
		case len(names) == 0:
			t.Fatalf("this block names no machine:\n%s", body)
		}
		script := regexp.MustCompile(`sv[jc]_…`).ReplaceAllStringFunc(strings.TrimPrefix(body, "sudo "), pasteToken)
		if strings.Contains(body, "…") && !strings.Contains(transcript, script) {
			t.Fatalf("no command has printed %q:\n%s", script, transcript)
		}
		for _, name := range names {
			commands += strings.Count(script, "\n")
			if strings.HasPrefix(script, "apt install ") {
				machines[name].installPackage()
				continue
			}
			transcript += machines[name].sh("mkdir -p work; cd work; %s", script)
		}
	}
	return commands
}

var tutorialHosts = []string{"host1", "host2", "host3"}

// newTutorialMachines returns the laptop and the empty hosts of docs/start/three-hosts.md, which share a network.
func newTutorialMachines(t *testing.T) map[string]machine {
	t.Helper()
	binaries := daemontest.NewHost(t).Dir
	buildtest.Programs(t, binaries, "supvisors", "supervisorctl")
	laptop := newMachine(t, "laptop", binaries)
	laptop.sh("ip link add lan up type bridge; ip address add 192.0.2.100/24 dev lan")
	machines := map[string]machine{"laptop": laptop}
	for i, name := range tutorialHosts {
		h := newMachine(t, name, binaries)
		laptop.sh("ip link add %s up master lan type veth peer name eth0 netns %d", name, h.pid)
		h.sh("ip address add 192.0.2.%d/24 dev eth0; ip link set eth0 up", i+1)
		machines[name] = h
	}
	return machines
}

// TestThreeHosts plays docs/start/three-hosts.md on three empty hosts and a laptop. It also deploys examples/app there,
// without an edit, first with its domain and then with nginx.
func TestThreeHosts(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "/usr/bin/gunicorn", nginx)
	machines := newTutorialMachines(t)
	laptop := machines["laptop"]

	setup, trial := splitPage(t, "start/three-hosts.md", "\n## Try it\n")
	if commands := playTutorial(t, setup, machines); commands != 8 {
		t.Errorf("the first deploy takes %d commands, and the page promises eight", commands)
	}
	playTutorial(t, trial, machines)
	if files := laptop.sh("ls -A work"); files != "supvisors.conf\n" {
		t.Errorf("the tutorial leaves extra files, which deploy uploads:\n%s", files)
	}

	for _, folder := range []string{"shop", "nginx"} {
		if err := os.CopyFS(laptop.Path(folder), os.DirFS("../../examples/app/"+folder)); err != nil {
			t.Fatal(err)
		}
	}
	laptop.sh("supervisorctl deploy shop/")
	laptop.sh("curl -sS -H 'Host: localhost' http://host2/ | grep 'Hello from version 1'")
	laptop.sh("cp nginx/* shop; supervisorctl deploy shop/ --soak 0")
	laptop.await(`curl -sS "$(supervisorctl services shop | grep -o '[^ ]*:61810')" | grep 'Hello from version 2'`)
	for _, name := range tutorialHosts {
		h := machines[name]
		h.await("supervisorctl status | grep 'shop:web.* RUNNING'")
		h.await("curl -sS --unix-socket /run/supervisor.sock http://localhost/ops/voters | grep 'host1.*host2.*host3'")
		status := laptop.sh("curl -sk -o /dev/null -w '%%{http_code}' https://%s:9001/", name)
		if status != "401" {
			t.Errorf("%s responds with %s to a client without a login", name, status)
		}
	}

	// To the other machines, a host without a link looks like a host that was switched off.
	machines["host1"].sh("ip link set eth0 down")
	laptop.await("supervisorctl services hello | grep -c 'host[23]' | grep -x 3")
	laptop.sh("curl -sS --fail http://host2/ && curl -sS --fail http://host3/")
}
