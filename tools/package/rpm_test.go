//go:build linux

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// These are the paths of the packages in the copy of the machine.
const (
	ourRPM        = "/supvisors-0.x86_64.rpm"
	earlierRPM    = "/earlier.rpm"
	supervisorRPM = "/noarch/supervisor-4.2.5-1.noarch.rpm"
)

// TestRPM installs the RPM with Debian's rpm in a disposable copy of this machine: alone, over a stand-in for
// Supervisor's RPM, and over our earlier one.
func TestRPM(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	for _, program := range []string{"dpkg", "rpmbuild", "systemctl", "cpio", "ip"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs %s: sudo apt-get install rpm systemd cpio iproute2", program)
		}
	}
	runInNamespaces(t, "TestRPMInside", "OURS="+findRPM(t, mustMake(t)[0]), "DEBIANS="+findUpstreamPackage(t),
		"EARLIER="+findEarlierPackage(t, "*.rpm"))
}

func findRPM(t *testing.T, dir string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, "*.rpm"))
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	return found[0]
}

func TestRPMInside(t *testing.T) {
	if os.Getenv("INSIDE") == "" {
		t.Skip("TestRPM runs it")
	}
	page := readPage(t)
	enterCopy(t, os.Getenv("INSIDE"), map[string]string{
		ourRPM:             os.Getenv("OURS"),
		earlierRPM:         os.Getenv("EARLIER"),
		debians:            os.Getenv("DEBIANS"),
		"/supervisor.spec": "testdata/supervisor.spec",
		"/systemctl":       "testdata/systemctl",
	})
	imitateFedora(t)
	for _, c := range []struct {
		name  string
		check func(t *testing.T, page string)
	}{
		{name: "fresh", check: checkFreshRPM},
		{name: "over unedited Supervisor", check: func(t *testing.T, page string) { checkTakeover(t, page, "") }},
		{name: "over edited Supervisor", check: func(t *testing.T, page string) { checkTakeover(t, page, "# Mine\n") }},
		{name: "over stopped Supervisor", check: checkTakeoverOfStoppedService},
		{name: "after the removal of Supervisor", check: checkInstallAfterRemoval},
		{name: "over unedited 0.5", check: func(t *testing.T, _ string) { checkEarlierRPM(t, "") }},
		{name: "over edited 0.5", check: func(t *testing.T, _ string) { checkEarlierRPM(t, "# Mine\n") }},
		{name: "over 0.5 beside Supervisor's files", check: checkEarlierRPMWithLeftovers},
	} {
		t.Run(c.name, func(t *testing.T) {
			shell(t, `systemctl stop supervisor
				for name in supvisors supervisor; do ! rpm --query $name || rpm --erase $name; done
				rm -rf /etc/supervisor* /etc/logrotate.d/supervisor* /etc/systemd/system/supervisor* /var/lib/supvisors`)
			c.check(t, page)
		})
	}
}

// imitateFedora removes Debian's Supervisor from the copy of the machine, builds the stand-in for Fedora's, and
// installs stand-ins for dnf and systemctl.
func imitateFedora(t *testing.T) {
	t.Helper()
	// rpm does not know the packages that dpkg has installed, so it cannot check dependencies.
	mustWrite(t, "/usr/bin/dnf", `#!/bin/sh
case "$*" in
"install supervisor") exec rpm --upgrade --nodeps `+supervisorRPM+` ;;
install*) exec rpm --upgrade --nodeps "$2" ;;
reinstall*) exec rpm --reinstall --nodeps "$2" ;;
remove*supvisors) exec rpm --erase supvisors ;;
esac
exit 2
`, 0o755)
	mustRun(t, "ip", "link", "set", "lo", "up")
	mustWrite(t, "/etc/systemd/system-preset/00-fedora.preset", "disable *\n", 0o644)
	shell(t, `dpkg --purge supervisor
		dpkg-deb --extract `+debians+` /debians
		rpmbuild -bb --quiet --define '_rpmdir /' --define 'module /debians/usr/lib/python3/dist-packages/supervisor' \
			/supervisor.spec
		mv "$(command -v systemctl)" /usr/bin/systemctl.real
		mv /systemctl /usr/bin/systemctl`)
}

func checkFreshRPM(t *testing.T, page string) {
	runSection(t, page, "Fedora and RHEL")
	addProgram(t, "/etc/supervisord.d/clock.ini")
	addProgram(t, "/etc/supervisor/conf.d/other.conf")
	shell(t, "systemctl stop supervisord; rm -r /run/supervisor; systemd-tmpfiles --create supervisor.conf") // A reboot.
	shell(t, "systemctl start supervisord; systemctl is-enabled supervisor")
	wantRunning(t, "clock", "other")
	wantConfig(t, "/etc/supervisord.conf")
}

// checkTakeover replaces Supervisor's RPM with ours, upgrades ours, and rolls back. The text addition is first appended
// to Supervisor's configuration files, because rpm treats edited files differently.
func checkTakeover(t *testing.T, page, addition string) {
	shell(t, "dnf install supervisor")
	addProgram(t, "/etc/supervisord.d/clock.ini")
	addProgram(t, "/etc/supervisor/supervisord.conf") // No service has ever read this file.
	appendText(t, addition, "/etc/supervisord.conf", "/etc/logrotate.d/supervisor")
	shell(t, "systemctl enable --now supervisord")
	wantRunning(t)
	const listFiles = "sha256sum /etc/supervisord.conf* /etc/supervisord.d/* /etc/logrotate.d/supervisor*"
	before := shell(t, listFiles)

	runSection(t, page, "Switch from Supervisor's RPM")
	wantOutput(t, listFiles, before)
	wantRunning(t)
	wantOutput(t, "readlink /proc/$(supervisorctl pid)/exe", "/usr/bin/supvisors\n")
	wantOutput(t, "cd /etc/systemd/system/multi-user.target.wants; ls supervisor*", "supervisor.service\n")
	wantOutput(t, "rpm --query --all --queryformat '%{NAME} ' 'sup*'", "supvisors ")

	wantUpgradeInPlace(t)
	shell(t, "systemctl try-restart supervisord")
	wantRunning(t)
	wantOutput(t, listFiles, before)

	runSection(t, page, "Roll back to Supervisor's RPM")
	wantRunning(t)
	wantOutput(t, "rm -f /etc/*.rpmnew /etc/logrotate.d/*.rpmnew; "+listFiles, before)
}

func checkTakeoverOfStoppedService(t *testing.T, _ string) {
	shell(t, "dnf install supervisor; dnf install "+ourRPM)
	wantOutput(t, "systemctl is-enabled supervisor || systemctl is-active supervisor || echo stopped",
		"disabled\nstopped\n")
}

func checkInstallAfterRemoval(t *testing.T, page string) {
	shell(t, "dnf install supervisor")
	appendText(t, clock, "/etc/supervisord.conf")
	shell(t, "rpm --erase supervisor")
	runSection(t, page, "Fedora and RHEL")
	wantRunning(t)
	wantConfig(t, "/etc/supervisord.conf")
}

// checkEarlierRPM upgrades a host with our earlier RPM, whose configuration file ends with the text addition.
func checkEarlierRPM(t *testing.T, addition string) {
	startEarlierRPM(t)
	appendText(t, addition, "/etc/supervisor/supervisord.conf")
	const listFiles = "sha256sum /etc/supervisor/supervisord.conf*"
	before := shell(t, listFiles)
	wantRefusal(t, "dnf install "+ourRPM, "rpm --query supvisors")
	wantOutput(t, listFiles, before)
	stopAndInstallRPM(t)
	wantRunning(t)
	wantOutput(t, listFiles, before)
	wantUpgradeInPlace(t)
	wantOutput(t, listFiles, before)
	shell(t, "systemctl try-restart supervisord; systemctl is-enabled supervisor")
	wantRunning(t)
	wantOutput(t, "supervisorctl status | cut -d ' ' -f 1", "clock\n")
	wantConfig(t, "/etc/supervisor/supervisord.conf")

	before = shell(t, listFiles)
	shell(t, "dnf remove supvisors")
	wantOutput(t, listFiles, before)
}

func checkEarlierRPMWithLeftovers(t *testing.T, _ string) {
	startEarlierRPM(t)
	addProgram(t, "/etc/supervisord.conf")
	mustWrite(t, "/etc/systemd/system/supervisord.service.d/user.conf", "[Service]\nUser=nobody\n", 0o644)
	printed := stopAndInstallRPM(t)
	if !strings.Contains(printed, "find /etc/supervisord.conf first") {
		t.Error("the upgrade does not name the file that hides the service's")
	}
	wantOutput(t, "readlink /etc/systemd/system/supervisord.service", "/dev/null\n")
	shell(t, "systemctl try-restart supervisor; mv /etc/supervisord.conf /etc/supervisord.conf.unused")
	wantRunning(t)
}

// startEarlierRPM runs the program clock under our earlier RPM, beside a program that Supervisor has left.
func startEarlierRPM(t *testing.T) {
	t.Helper()
	addProgram(t, "/etc/supervisord.d/leftover.ini")
	addProgram(t, "/etc/supervisor/conf.d/clock.conf")
	shell(t, "dnf install "+earlierRPM+"; systemctl enable --now supervisor")
	wantRunning(t)
}

// stopAndInstallRPM replaces our earlier RPM while its service is stopped, and returns the output of the installation.
func stopAndInstallRPM(t *testing.T) string {
	t.Helper()
	return shell(t, "systemctl stop supervisor; dnf install "+ourRPM+"; systemctl start supervisor")
}

// wantUpgradeInPlace installs our RPM again, and checks that the daemon has become the new binary while the program
// clock runs on.
func wantUpgradeInPlace(t *testing.T) {
	t.Helper()
	pid := shell(t, "supervisorctl pid clock")
	mustRun(t, "dnf", "reinstall", ourRPM)
	wantOutput(t, "supervisorctl pid clock", pid)
	wantOutput(t, "readlink /proc/$(supervisorctl pid)/exe", "/usr/bin/supvisors\n")
}

// wantConfig checks that the service reads the file config, and that "cluster init" without -c extends that file.
func wantConfig(t *testing.T, config string) {
	t.Helper()
	wantOutput(t, `tr '\0' '\n' </proc/$(supervisorctl pid)/cmdline | tail -n 1`, config+"\n")
	shell(t, "supvisors cluster init --yes --name one --port 127.0.0.1:9001; systemctl try-restart supervisor")
	wantRunning(t)
	wantOutput(t, "supervisorctl nodes | grep --count '^one '", "1\n")
}

// addProgram writes a file with one program, which is named after the file.
func addProgram(t *testing.T, file string) {
	t.Helper()
	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	mustWrite(t, file, strings.Replace(clock, "clock", name, 1), 0o644)
}

func appendText(t *testing.T, text string, files ...string) {
	t.Helper()
	for _, file := range files {
		old, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		mustWrite(t, file, string(old)+text, 0o644)
	}
}

// shell runs a script that must succeed, and returns its output.
func shell(t *testing.T, script string) string {
	t.Helper()
	return mustRun(t, "/bin/sh", "-ec", script)
}

func wantOutput(t *testing.T, script, want string) {
	t.Helper()
	if got := shell(t, script); got != want {
		t.Errorf("%s prints %q, want %q", script, got, want)
	}
}
