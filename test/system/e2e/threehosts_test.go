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
	"github.com/supvisors/supvisors/internal/testutil/ptytest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/test/system/story"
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
[ "$0" != laptop ] || echo "192.0.2.1 shop.example.com" >>etc/hosts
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
// tools/package install the real package. The daemon orders no certificates.
func (m machine) installPackage() {
	m.T.Helper()
	packaged, err := os.ReadFile("../../../tools/package/supervisord.conf")
	if err != nil {
		m.T.Fatal(err)
	}
	m.Write("packaged", string(packaged))
	m.sh("mkdir /etc/supervisor/conf.d /var/log/supervisor; cp packaged /etc/supervisor/supervisord.conf")
	m.sh(`printf '[ingress]\nacme=none\n' >/etc/supervisor/conf.d/ingress.conf`)
	m.background("supvisors -n -c /etc/supervisor/supervisord.conf")
	m.await("supervisorctl pid")
}

var (
	// tutorialStep matches a block of commands, with the prose before it and the output after it.
	tutorialStep = regexp.MustCompile("(?ms)(.*?)^```(sh|shell)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?")
	// tutorialPlace matches the start of a sentence such as "On host2 and host3, install the package".
	tutorialPlace = regexp.MustCompile(`(?m)^On (?:your )?(laptop|host\d(?: and host\d)*),`)
)

// playTutorial runs each block of commands in the folder shop of the machines that the prose has named last. A block
// "shell" is repeated until its output matches. A block "text" is what the terminal of the last machine shows.
func playTutorial(t *testing.T, text string, machines map[string]machine) {
	t.Helper()
	var names []string
	var output string
	// pasteToken replaces a placeholder such as svj_… by the token that the previous block has printed.
	pasteToken := func(placeholder string) string {
		return regexp.MustCompile(strings.TrimSuffix(placeholder, "…") + `\S+`).FindString(output)
	}
	adapt := strings.NewReplacer("sudo ", "", "supervisorctl deploy", "supervisorctl deploy --soak 1")
	for _, step := range tutorialStep.FindAllStringSubmatch(text, -1) {
		prose, kind, commands, shown := step[1], step[2], step[3], step[4]
		if place := tutorialPlace.FindStringSubmatch(prose); place != nil {
			names = strings.Split(place[1], " and ")
		}
		if names == nil {
			t.Fatalf("no sentence names the machine of this block:\n%s", commands)
		}
		script, installs := strings.CutPrefix(adapt.Replace(commands), "apt install ./supvisors_*.deb\n")
		script = "mkdir -p shop; cd shop; " + regexp.MustCompile(`sv[jc]_…`).ReplaceAllStringFunc(script, pasteToken)
		for _, name := range names {
			m := machines[name]
			if installs {
				m.installPackage()
			}
			if kind == "shell" {
				m.awaitScreen(script, shown)
				continue
			}
			var err error
			if output, err = m.runOnTerminal(script); err != nil {
				t.Fatalf("%sprinted\n%s[%v]", commands, output, err)
			}
		}
		if kind == "sh" && !story.OutputMatches(shown, output) {
			t.Fatalf("%sprinted\n%swant\n%s", commands, output, shown)
		}
	}
}

// runOnTerminal runs a script, and returns what a terminal shows afterwards.
func (m machine) runOnTerminal(script string) (string, error) {
	m.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), m.Timeout)
	defer cancel()
	return ptytest.Run(m.T, m.Command(ctx, "-ec", script))
}

// awaitScreen repeats a script until it succeeds, and a terminal shows what a page shows.
func (m machine) awaitScreen(script, shown string) {
	m.T.Helper()
	wait.UntilNoProblem(m.T, m.Timeout, script, func() string {
		if screen, err := m.runOnTerminal(script); err != nil || !story.OutputMatches(shown, screen) {
			return fmt.Sprintf("got\n%s[%v], want\n%s", screen, err, shown)
		}
		return ""
	})
}

// firstAppSections returns the text of docs/start/first-app.md between two headings, whose titles are first and end.
func firstAppSections(t *testing.T, first, end string) string {
	t.Helper()
	_, rest := splitPage(t, "start/first-app.md", "\n## "+first+"\n")
	text, _, found := strings.Cut(rest, "\n## "+end+"\n")
	if !found {
		t.Fatalf("start/first-app.md lacks the section %q after %q", end, first)
	}
	return text
}

// playFirstApp plays the sections of docs/start/first-app.md that use one server. A self-signed certificate stands in
// for the public authority.
func playFirstApp(t *testing.T, machines map[string]machine) {
	t.Helper()
	playTutorial(t, firstAppSections(t, "Set up the server", "Deploy"), machines)
	laptop := machines["laptop"]
	laptop.sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout shop.key -out shop.crt \
			-subj /CN=shop.example.com -addext subjectAltName=DNS:shop.example.com
		cat shop.key shop.crt | supervisorctl secret set shop SUPVISORS_CERTIFICATE`)
	laptop.Env = append(laptop.Env, "CURL_CA_BUNDLE="+laptop.Path("shop.crt"))
	playTutorial(t, firstAppSections(t, "Deploy", "Add two hosts"), machines)
}

// playThreeHosts continues docs/start/first-app.md after playFirstApp, up to the loss of a host.
func playThreeHosts(t *testing.T, machines map[string]machine) {
	t.Helper()
	playTutorial(t, firstAppSections(t, "Add two hosts", "Lose a host"), machines)
}

var tutorialHosts = []string{"host1", "host2", "host3"}

// newTutorialMachines returns the laptop and the empty hosts of docs/start/first-app.md, which share a network.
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

// TestThreeHosts follows the tutorials from an empty server to an app that survives the loss of that server.
func TestThreeHosts(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "openssl", "/usr/bin/python3")
	machines := newTutorialMachines(t)
	laptop := machines["laptop"]
	playFirstApp(t, machines)
	playThreeHosts(t, machines)
	if files := laptop.sh("ls -A shop"); files != "Procfile\npublic\nsupvisors.conf\n" {
		t.Errorf("the tutorials leave extra files, which deploy uploads:\n%s", files)
	}

	// To the other machines, a host without a link looks like a host that was switched off.
	machines["host1"].sh("ip link set eth0 down")
	laptop.await("supervisorctl services shop | grep -c 'host[23]' | grep -x 3")
	for _, name := range []string{"host2", "host3"} {
		laptop.sh("curl -sS --fail --connect-to ::%s: https://shop.example.com", name)
	}
}

// TestReadmePrograms forms a cluster as the README says, and gives it the README's secret and set. The comment after
// each command for the cluster names its hosts.
func TestReadmePrograms(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip")
	programs, hosts := splitPage(t, "../README.md", "\n## Use real hosts\n")
	set := regexp.MustCompile("```ini\n([^`]+)```[^`]+`…`[^`]+```console\n([^`]+)").FindStringSubmatch(programs)
	if set == nil {
		t.Fatal("the README lacks a program with commands after it")
	}
	machines := newTutorialMachines(t)
	for _, name := range tutorialHosts {
		machines[name].installPackage()
	}
	var output string
	for _, line := range regexp.MustCompile(`(?m)^    sudo (.+)#(.+)`).FindAllStringSubmatch(hosts, -1) {
		command := strings.Replace(line[1], "svj_…", regexp.MustCompile(`svj_\S+`).FindString(output), 1)
		for _, name := range regexp.MustCompile(`host\d`).FindAllString(line[2], -1) {
			output = machines[name].sh("%s", command)
		}
	}
	host1 := machines["host1"]
	host1.sh("mkdir programs")
	host1.Write("programs/mailer.conf", set[1])
	adapt := strings.NewReplacer("ctl apply", "supervisorctl apply --soak 1", "ctl", "supervisorctl").Replace
	for _, line := range regexp.MustCompile(`(?m)^\$ (.*\bctl .+)`).FindAllStringSubmatch(set[2], -1) {
		output += host1.sh("%s", adapt(line[1]))
	}
	if !strings.Contains(output, " | migrating ***\n") {
		t.Errorf("the migration has not run with the secret:\n%s", output)
	}
	machines["host3"].awaitScreen("supervisorctl apps", "mailer: ok\n  mailer  2/2  healthy  on host1 and host2, 3 MB\n")
}

// TestReadmeApp deploys the README's app file to the server of docs/start/first-app.md, and rolls it back.
func TestReadmeApp(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "openssl", "/usr/bin/gunicorn")
	_, text := splitPage(t, "../README.md", "\n## Deploy an app\n")
	found := regexp.MustCompile("```ini\n([^`]+)```\n\n    (.+)#.*\n    (.+)").FindStringSubmatch(text)
	if found == nil {
		t.Fatal("the README lacks an app file with two commands after it")
	}
	appFile, deploy, rollback := found[1], found[2], found[3]
	machines := newTutorialMachines(t)
	laptop := machines["laptop"]
	playFirstApp(t, machines)

	laptop.Write("shop/supvisors.conf", appFile)
	laptop.Write("shop/app.py", "def app(_, respond):\n    respond('200 OK', [])\n    return [b'gunicorn']\n")
	laptop.sh("cd shop; %s --soak 1", deploy)
	laptop.await("curl -sS https://shop.example.com | grep -x gunicorn")
	laptop.sh("%s", rollback)
	laptop.await("curl -sS https://shop.example.com | grep -x Hello")
}

// TestExampleOnThreeHosts deploys examples/app to the cluster of the tutorials, without an edit, first with its domain
// and then with nginx.
func TestExampleOnThreeHosts(t *testing.T) {
	t.Parallel()
	needRoot(t, "unshare", "nsenter", "ip", "curl", "/usr/bin/gunicorn", nginx)
	machines := newTutorialMachines(t)
	laptop := machines["laptop"]
	create := firstAppSections(t, "Set up the server", "Deploy")
	join := firstAppSections(t, "Add two hosts", "Run three replicas")
	playTutorial(t, create+join, machines)

	for _, folder := range []string{"shop", "nginx"} {
		if err := os.CopyFS(laptop.Path(folder), os.DirFS("../../../examples/app/"+folder)); err != nil {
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
}
