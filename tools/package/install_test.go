//go:build linux

package main

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestInstall replaces Debian's supervisor package with ours, and then reverts that. It runs in a disposable
// copy of this machine: an overlay file system in new mount, PID and network namespaces.
func TestInstall(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("this is no Debian")
	}
	runInNamespaces(t, "TestInside", "OURS="+debianPackage(t), "DEBIANS="+findUpstreamPackage(t),
		"PLAYER="+buildPlayer(t, t.TempDir()), "EARLIER="+findEarlierPackage(t, "*.deb"))
}

// runInNamespaces runs another test in new mount, PID and network namespaces, with env added to its environment.
// That test must call enterCopy before it changes anything.
func runInNamespaces(t *testing.T, test string, env ...string) {
	t.Helper()
	// The first process of a PID namespace must reap the orphaned daemons, so a shell takes that role.
	inside := exec.Command("/bin/sh", "-c", `"$@"; exit $?`, "sh", os.Args[0], "-test.run=^"+test+"$", "-test.v")
	inside.Env = append(os.Environ(), "INSIDE="+t.TempDir(),
		"XDG_CONFIG_HOME="+os.DevNull) // This hides the contexts of the user.
	inside.Env = append(inside.Env, env...)
	inside.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Pdeathsig:  syscall.SIGKILL,
	}
	printed, err := inside.CombinedOutput()
	t.Logf("%s", printed)
	if err != nil || !bytes.Contains(printed, []byte("--- PASS: "+test)) {
		t.Error(err)
	}
}

// findUpstreamPackage returns the path of Debian's supervisor package, from apt's cache or freshly downloaded.
func findUpstreamPackage(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, pattern := range []string{"/var/cache/apt/archives/supervisor_*.deb", dir + "/supervisor_*.deb"} {
		if found, _ := filepath.Glob(pattern); len(found) > 0 {
			return found[0]
		}
		download := exec.Command("apt-get", "download", "supervisor")
		download.Dir = dir
		if _, err := runCommand(download); err != nil {
			t.Fatal(err)
		}
	}
	t.Fatal("apt-get has downloaded nothing")
	return ""
}

// clock is a program section that the administrator adds in a separate file.
const clock = "[program:clock]\ncommand=/bin/sleep 100000\nstartsecs=0\n"

// addListener adds an event listener that imports the Python module of Debian's supervisor package.
func addListener(t *testing.T) {
	t.Helper()
	const script = "#!/usr/bin/python3\nfrom supervisor import childutils\n" +
		"import supervisor.xmlrpc\nchildutils.listener.wait()\n"
	const section = "[eventlistener:listener]\ncommand=/usr/local/bin/listener\nevents=TICK_3600\n"
	err := errors.Join(os.WriteFile("/usr/local/bin/listener", []byte(script), 0o755),
		os.WriteFile("/etc/supervisor/conf.d/listener.conf", []byte(section), 0o644))
	if err != nil {
		t.Fatal(err)
	}
}

func TestInside(t *testing.T) {
	if os.Getenv("INSIDE") == "" {
		t.Skip("TestInstall runs it")
	}
	page := readPage(t)
	enterCopy(t, os.Getenv("INSIDE"), map[string]string{
		ours:    os.Getenv("OURS"),
		earlier: os.Getenv("EARLIER"),
		debians: os.Getenv("DEBIANS"),
		"/tutorial/docs/programs/configuration.md": "../../docs/programs/configuration.md",
		"/tutorial/player":                         os.Getenv("PLAYER"),
	})
	prepareApt(t)
	for _, c := range []struct {
		name   string
		change func()
	}{
		{"unchanged", func() {}},
		{"changed", func() {
			edit(t, "/etc/default/supervisor", `DAEMON_OPTS=""`, `DAEMON_OPTS="-e debug"`)
			edit(t, "/etc/supervisor/supervisord.conf", "[supervisord]", "[supervisord]\nidentifier=mine")
			edit(t, "/etc/init.d/supervisor", "Starting", "Now starting")
		}},
	} {
		t.Run(c.name, func(t *testing.T) { checkReplaceAndRevert(t, page, c.change) })
	}
	t.Run("alone", func(t *testing.T) { checkFreshInstall(t, page) })
	t.Run("over 0.5", checkEarlierPackage)
}

// checkEarlierPackage installs our package over one that is too old: beside its daemon, and after a stop.
func checkEarlierPackage(t *testing.T) {
	install(t, earlier)
	addClock(t)
	mustRun(t, "supervisorctl", "update")
	wantRunning(t)
	before := readConfigFiles(t)
	wantRefusal(t, "dpkg --install "+ours, "dpkg-query --show --showformat '${Version} ${Status}' supvisors")
	wantSame(t, "the package has refused", before)
	wantService(t)

	mustRun(t, "/etc/init.d/supervisor", "stop")
	install(t, ours)
	wantRunning(t)
}

// checkReplaceAndRevert replaces Debian's package with ours, and then reinstalls Debian's. The function change
// first edits the configuration files, as an administrator might.
func checkReplaceAndRevert(t *testing.T, page string, change func()) {
	mustRun(t, "dpkg", "--purge", "supervisor", "supvisors")
	install(t, debians)
	change()
	addClock(t)
	addListener(t)
	mustRun(t, "supervisorctl", "reload")
	wantRunning(t)
	before := readConfigFiles(t)

	runSection(t, page, "Switch from Debian's supervisor")
	wantSame(t, "Debian's was replaced", before)
	wantRunning(t, "clock", "listener")
	wantService(t)
	mustRun(t, "/etc/init.d/supervisor", "status")
	mustRun(t, "/etc/init.d/supervisor", "stop")
	// Debian's init script does not wait for the daemon to exit.
	mustRun(t, "/bin/sh", "-c", "for i in $(seq 100); do [ -e /var/run/supervisord.pid ] || break; sleep 0.1; done")
	mustRun(t, "/etc/init.d/supervisor", "start")
	wantRunning(t)
	old := mustRun(t, "supervisorctl", "pid")
	install(t, ours) // Installing the package again simulates an upgrade.
	wantRunning(t)
	if now := mustRun(t, "supervisorctl", "pid"); now != old {
		t.Errorf("the daemon had pid %s and has %s", old, now)
	}
	if image := mustRun(t, "readlink", "/proc/"+strings.TrimSpace(old)+"/exe"); strings.Contains(image, "deleted") {
		t.Errorf("the daemon is still that of the old package: %s", image)
	}

	runSection(t, page, "Roll back to Supervisor")
	wantSame(t, "Debian's is back", before)
	mustRun(t, "/etc/init.d/supervisor", "start")
	wantRunning(t, "clock", "listener")
	mustRun(t, "/bin/sh", "-c", "rm -r /usr/local/lib/python3*/dist-packages/supervisor")
	mustRun(t, "dpkg", "--purge", "supvisors")
	wantSame(t, "the package was purged", before)
	wantService(t)

	install(t, ours)
	runSection(t, page, "Purge what is left of Debian's package")
	wantSame(t, "what was left of Debian's was purged", before)
	wantService(t)
}

// checkFreshInstall installs our package on a machine that has never had Debian's.
func checkFreshInstall(t *testing.T, page string) {
	mustRun(t, "dpkg", "--purge", "supervisor", "supvisors")
	for _, name := range append(sharedConfigFiles, "/etc/supervisor") {
		if err := os.RemoveAll(name); err != nil {
			t.Fatal(err)
		}
	}
	runSection(t, page, "Debian and Ubuntu")
	addClock(t)
	mustRun(t, "supervisorctl", "update")
	wantRunning(t)
	wantService(t)
	t.Run("one program beside the service", func(t *testing.T) {
		if _, err := exec.LookPath("ip"); err != nil {
			t.Skip("needs ip: sudo apt-get install iproute2")
		}
		mustRun(t, "ip", "link", "set", "lo", "up")
		playOneProgram(t, "/tutorial/player", "/tutorial", "/usr/bin")
		wantRunning(t)
	})
	for _, title := range []string{
		"Hardening", "Without systemd", "Use supervisorctl without sudo", "Rotate logs with logrotate",
	} {
		runSection(t, page, title)
	}
	for _, action := range []string{"status", "restart", "force-reload", "stop", "start"} {
		mustRun(t, "/etc/init.d/supervisor", action)
		if action != "stop" {
			wantRunning(t)
		}
	}
	if socket, err := os.Stat("/run/supervisor.sock"); err != nil || socket.Mode().Perm() != 0o770 {
		t.Errorf("the socket is not for the group: %v %v", socket, err)
	}
	mustRun(t, "/etc/init.d/supervisor", "stop")
	if printed, err := runCommand(exec.Command("/etc/init.d/supervisor", "status")); err == nil {
		t.Errorf("status after stop: %s", printed)
	}
	runUnit(t)
	install(t, ours)
	mustRun(t, "dpkg", "--remove", "supvisors")
	// dpkg must not prompt about configuration files that only our package has written.
	install(t, debians)
	wantRunning(t)
	mustRun(t, "dpkg", "--purge", "supervisor")

	addListener(t)
	if printed := install(t, ours); !strings.Contains(printed,
		"/usr/local/bin/listener imports the Python module supervisor") {
		t.Error("the installation does not name a script whose module is missing")
	}
	if err := os.RemoveAll("/etc/supervisor/conf.d"); err != nil {
		t.Fatal(err)
	}
	mustRun(t, "dpkg", "--purge", "supvisors")
	for _, name := range append(sharedConfigFiles, "/etc/supervisor",
		"/etc/systemd/system/multi-user.target.wants/supervisor.service") {
		if _, err := os.Lstat(name); err == nil {
			t.Errorf("%s is left after a purge", name)
		}
	}
	if printed := mustRun(t, "dpkg-divert", "--list", "supvisors"); printed != "" {
		t.Errorf("left after a purge: %s", printed)
	}
}

// runSection runs the commands in one section of the page, as root and non-interactively.
func runSection(t *testing.T, page, title string) {
	t.Helper()
	mustRun(t, "/bin/sh", "-ec", "sudo() { \"$@\"; }\nUSER=root\n"+sectionCommands(t, page, title))
}

// These are the paths of the packages in the copy of the machine. Our package is named as on the installation
// page.
const (
	ours    = "/supvisors_0_amd64.deb"
	earlier = "/earlier.deb"
	debians = "/debians.deb"
)

const aptConfiguration = `APT::Get::Assume-Yes "true";
Binary::apt::APT::Keep-Downloaded-Packages "true";
`

// sharedConfigFiles lists the files below /etc that both packages own.
var sharedConfigFiles = []string{"/etc/supervisor/supervisord.conf", "/etc/default/supervisor",
	"/etc/init.d/supervisor"}

func addClock(t *testing.T) {
	t.Helper()
	if err := os.WriteFile("/etc/supervisor/conf.d/clock.conf", []byte(clock), 0o644); err != nil {
		t.Fatal(err)
	}
}

// enterCopy mounts a copy-on-write overlay of the machine's file system below dir, and makes it the root.
// The argument files maps paths in the copy to the files that are copied there.
func enterCopy(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
	must(syscall.Mount("tmpfs", dir, "tmpfs", 0, "mode=0755"))
	upper, work, root := filepath.Join(dir, "upper"), filepath.Join(dir, "work"), filepath.Join(dir, "root")
	for _, d := range []string{upper, work, root} {
		must(os.Mkdir(d, 0o755))
	}
	for to, from := range files {
		must(copyFile(from, filepath.Join(upper, to)))
	}
	must(syscall.Mount("overlay", root, "overlay", 0, "lowerdir=/,upperdir="+upper+",workdir="+work))
	must(syscall.Mount("/dev", filepath.Join(root, "dev"), "", syscall.MS_BIND|syscall.MS_REC, ""))
	must(syscall.Mount("proc", filepath.Join(root, "proc"), "proc", 0, ""))
	for _, d := range []string{"run", "tmp"} {
		must(syscall.Mount("tmpfs", filepath.Join(root, d), "tmpfs", 0, "mode=0755"))
	}
	must(syscall.Chroot(root))
	must(os.Chdir("/"))
	must(os.Setenv("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"))
}

// prepareApt makes the copy of the machine install Debian packages as a server does, and without a network.
func prepareApt(t *testing.T) {
	t.Helper()
	// In a container, this policy script keeps packages from starting daemons.
	os.Remove("/usr/sbin/policy-rc.d")
	os.Remove("/sbin/runlevel")
	// Packages also start no daemons unless there is a runlevel.
	mustWrite(t, "/sbin/runlevel", "#!/bin/sh\necho N 2\n", 0o755)
	// In a container, this setting deletes the packages in apt's cache.
	os.Remove("/etc/apt/apt.conf.d/docker-clean")
	// With this file, each installation spends seconds on indexing the man pages.
	os.Remove("/var/lib/man-db/auto-update")
	mustWrite(t, "/etc/apt/apt.conf.d/zz-test", aptConfiguration, 0o644)
	cached := filepath.Join("/var/cache/apt/archives", filepath.Base(os.Getenv("DEBIANS")))
	if err := copyFile(debians, cached); err != nil {
		t.Fatal(err)
	}
}

// mustWrite writes a file, and creates its folder if necessary.
func mustWrite(t *testing.T, name, text string, mode fs.FileMode) {
	t.Helper()
	if err := errors.Join(writeFile(name, []byte(text)), os.Chmod(name, mode)); err != nil {
		t.Fatal(err)
	}
}

// mustRun runs a command without input and returns its output. The test fails if the command does.
func mustRun(t *testing.T, command ...string) string {
	t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	// The output goes to a file, because a daemon in the background would keep a pipe open.
	log, err := os.CreateTemp("", "")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	err = cmd.Run()
	printed, _ := os.ReadFile(log.Name())
	t.Logf("%s\n%s", strings.Join(command, " "), printed)
	if err != nil {
		t.Fatal(err)
	}
	return string(printed)
}

// install installs a package file. It fails if dpkg prompts about a modified configuration file.
func install(t *testing.T, file string) string {
	t.Helper()
	return mustRun(t, "dpkg", "--no-force-confold", "--no-force-confnew", "--no-force-confdef", "--install", file)
}

func edit(t *testing.T, name, from, to string) {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, bytes.Replace(text, []byte(from), []byte(to), 1), 0o644); err != nil {
		t.Fatal(err)
	}
}

// readConfigFiles returns the contents of the administrator's configuration files, which must be preserved.
func readConfigFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, root := range append(sharedConfigFiles, "/etc/supervisor/conf.d") {
		err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := os.ReadFile(name)
			files[name] = string(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func wantSame(t *testing.T, when string, before map[string]string) {
	t.Helper()
	if now := readConfigFiles(t); !maps.Equal(now, before) {
		t.Errorf("when %s, the configuration is %q, want %q", when, now, before)
	}
}

// wantRunning waits until the named programs are RUNNING. The default is the program clock.
func wantRunning(t *testing.T, names ...string) {
	t.Helper()
	if names == nil {
		names = []string{"clock"}
	}
	for deadline := time.After(20 * time.Second); ; {
		printed, _ := exec.Command("supervisorctl", "status").CombinedOutput()
		if len(regexp.MustCompile(`(?m)^(`+strings.Join(names, "|")+`) +RUNNING`).FindAll(printed, -1)) == len(names) {
			return
		}
		select {
		case <-deadline:
			t.Fatalf("status: %s", printed)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// wantService checks that the service is enabled at boot, for both systemd and SysV init.
func wantService(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/etc/systemd/system/multi-user.target.wants/supervisor.service"); err != nil {
		t.Error(err)
	}
	if found, _ := filepath.Glob("/etc/rc2.d/S*supervisor"); len(found) != 1 {
		t.Errorf("for runlevel 2: %v", found)
	}
}

// runUnit runs the systemd unit as systemd would: it starts the daemon, waits for readiness, reloads and stops
// it.
func runUnit(t *testing.T) {
	t.Helper()
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: "/run/notify", Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer manager.Close()
	unit, err := os.ReadFile("/usr/lib/systemd/system/supervisor.service")
	if err != nil {
		t.Fatal(err)
	}
	command := func(name string) []string {
		m := regexp.MustCompile(`(?m)^` + name + `=(.*)$`).FindSubmatch(unit)
		if m == nil {
			t.Fatalf("the unit has no %s", name)
		}
		return strings.Fields(os.ExpandEnv(string(m[1])))
	}
	start := command("ExecStart")
	daemon := exec.Command(start[0], start[1:]...)
	daemon.Env = append(os.Environ(), "NOTIFY_SOCKET=/run/notify")
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	manager.SetReadDeadline(time.Now().Add(time.Minute))
	for message := ""; !strings.Contains(message, "READY=1"); {
		buffer := make([]byte, 4096)
		n, err := manager.Read(buffer)
		if err != nil {
			t.Fatal(err)
		}
		message = string(buffer[:n])
	}
	wantRunning(t)
	old := mustRun(t, "supervisorctl", "pid", "clock")
	mustRun(t, command("ExecReload")...)
	deadline := time.Now().Add(20 * time.Second)
	for now := old; now == old; {
		if time.Now().After(deadline) {
			t.Fatal("ExecReload has not started the program again")
		}
		wantRunning(t)
		now = mustRun(t, "supervisorctl", "pid", "clock")
	}
	if err := daemon.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := daemon.Wait(); err != nil {
		t.Error(err)
	}
}
