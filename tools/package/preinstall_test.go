//go:build linux

package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// scriptHost is a folder that stands in for a host on which the scripts preinst and rpm-pre run.
type scriptHost struct {
	t   *testing.T
	dir string
}

// newScriptHost returns a host without a daemon, for a package whose previous release is 1.7. The paths in its scripts
// lead into its folder, and its systemctl and supervisorctl know nothing.
func newScriptHost(t *testing.T) scriptHost {
	t.Helper()
	h := scriptHost{t: t, dir: t.TempDir()}
	if err := os.CopyFS(filepath.Join(sourceDir(h.dir), "scripts"), os.DirFS("scripts")); err != nil {
		t.Fatal(err)
	}
	h.write("internal/lib/build/release.go", `const Previous = "1.7"`)
	if err := writePreinstallScripts(h.dir, h.dir); err != nil {
		t.Fatal(err)
	}
	paths := strings.NewReplacer(" /var/", " ./var/", " /etc/", " ./etc/", " /run/", " ./run/", " /usr/", " ./usr/")
	for _, name := range []string{"preinst", "rpm-pre"} {
		script, err := os.ReadFile(filepath.Join(h.dir, name))
		if err != nil {
			t.Fatal(err)
		}
		h.write(name, paths.Replace(string(script)))
	}
	h.writeCommand("systemctl", "echo 0")
	h.writeCommand("supervisorctl", "echo 'unix:///run/supervisor.sock no such file'; exit 7")
	return h
}

func (h scriptHost) write(name, text string) {
	h.t.Helper()
	mustWrite(h.t, filepath.Join(h.dir, name), text, 0o755)
}

func (h scriptHost) writeCommand(name, script string) {
	h.t.Helper()
	h.write("bin/"+name, "#!/bin/sh\n"+script+"\n")
}

// startDaemon starts a process from the file bin/name, and returns its pid. That file is a copy of the shell, so its
// subcommand "version" runs the script of that name, which gets the text onVersion.
func (h scriptHost) startDaemon(name, onVersion string) string {
	h.t.Helper()
	binary := filepath.Join(h.dir, "bin", name)
	if err := copyFile("/bin/sh", binary); err != nil {
		h.t.Fatal(err)
	}
	h.write("version", onVersion+"\n")
	daemon := exec.Command(binary, "-c", "echo started; read line")
	input, inputErr := daemon.StdinPipe()
	output, outputErr := daemon.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, daemon.Start()); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() {
		input.Close()
		daemon.Wait()
	})
	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		h.t.Fatal(err)
	}
	return strconv.Itoa(daemon.Process.Pid)
}

// startService starts a daemon of the given version, and writes its pid file.
func (h scriptHost) startService(version string) {
	h.t.Helper()
	h.write(pidFile, h.startDaemon("supvisors", "echo 'supvisors "+version+"'"))
}

const pidFile = "var/run/supervisord.pid"

// run runs a script of the host, and returns its output and whether it has passed.
func (h scriptHost) run(script, argument string, env ...string) (printed string, hasPassed bool) {
	cmd := exec.Command("/bin/sh", script, argument)
	cmd.Dir = h.dir
	cmd.Env = append(env, "PATH="+filepath.Join(h.dir, "bin")+":"+os.Getenv("PATH"))
	output, err := cmd.CombinedOutput()
	return string(output), err == nil
}

// want checks that both scripts refuse a daemon of the release refused, or pass in silence if that is empty.
func (h scriptHost) want(refused string) {
	h.t.Helper()
	var message string
	if refused != "" {
		message = fmt.Sprintf("This host runs Supvisors %s, and this release works only with 1.7, so it is not installed.\n"+
			"Install 1.7 first on every host; or stop the service supervisor on all hosts, and then install.\n", refused)
	}
	for script, argument := range map[string]string{"preinst": "upgrade", "rpm-pre": "2"} {
		if printed, hasPassed := h.run(script, argument); printed != message || hasPassed != (refused == "") {
			h.t.Errorf("%s has passed: %t, and prints %q, want %q", script, hasPassed, printed, message)
		}
	}
}

func TestPreinstallComparesReleases(t *testing.T) {
	for version, refused := range map[string]string{
		"0.1.0": "0.1", "0.9.0": "0.9", "1.6.2 (commit 1a2b3c4d5e6f, modified)": "1.6",
		"1.7.0": "", "1.8.0": "", "1.10.0": "", "2.0.0": "", "unknown": "",
	} {
		t.Run(version, func(t *testing.T) {
			h := newScriptHost(t)
			h.startService(version)
			h.want(refused)
		})
	}
}

func TestPreinstallFindsTheDaemon(t *testing.T) {
	const old = "echo supvisors 1.6.0"
	for _, c := range []struct {
		name    string
		prepare func(h scriptHost)
		refused string
	}{
		{"fresh host", func(scriptHost) {}, ""},
		{"known only to systemd", func(h scriptHost) {
			h.writeCommand("systemctl", "echo "+h.startDaemon("supvisors", old))
		}, "1.6"},
		{"known only to the client", func(h scriptHost) {
			h.write("etc/supervisord.conf", "")
			h.writeCommand("supervisorctl", "echo "+h.startDaemon("supvisors", old))
		}, "1.6"},
		{"newer binary installed", func(h scriptHost) {
			h.startService("1.6.0")
			os.Remove(filepath.Join(h.dir, "bin", "supvisors"))
			h.writeCommand("supvisors", "echo supvisors 1.7.0")
		}, "1.6"},
		{"old daemon stopped", func(h scriptHost) {
			h.writeCommand("supvisors", old)
			h.write(pidFile, "4194305\n") // Linux has no pid this high.
		}, ""},
		{"pid of another program", func(h scriptHost) { h.write(pidFile, h.startDaemon("python3", old)) }, ""},
		{"binary of another user", func(h scriptHost) {
			h.startService("1.6.0")
			h.writeCommand("id", "echo "+strconv.Itoa(os.Getuid()+1))
		}, ""},
		{"chroot that sees the daemon of its host", func(h scriptHost) {
			h.startService("1.6.0")
			edit(h.t, filepath.Join(h.dir, "preinst"), "%d:%i /)", "%d:%i .)")
			edit(h.t, filepath.Join(h.dir, "rpm-pre"), "%d:%i /)", "%d:%i .)")
		}, ""},
		{"no timeout command", func(h scriptHost) {
			h.startService("1.6.0")
			h.writeCommand("timeout", "echo not found >&2; exit 127")
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newScriptHost(t)
			c.prepare(h)
			h.want(c.refused)
		})
	}
}

func TestPreinstallPassesIfEverythingHangs(t *testing.T) {
	h := newScriptHost(t)
	for _, script := range []string{"preinst", "rpm-pre"} {
		edit(t, filepath.Join(h.dir, script), "KILL 10", "KILL 0.5")
	}
	const hang = "sleep 100000"
	h.write(pidFile, h.startDaemon("supvisors", hang))
	h.write("etc/supervisord.conf", "")
	h.writeCommand("systemctl", hang)
	h.writeCommand("supervisorctl", hang)
	h.want("")
}

func TestPreinstActions(t *testing.T) {
	h := newScriptHost(t)
	h.startService("1.6.0")
	if _, hasPassed := h.run("preinst", "install"); hasPassed {
		t.Error("a first installation passes beside an old daemon")
	}
	if printed, hasPassed := h.run("preinst", "abort-upgrade"); !hasPassed {
		t.Errorf("dpkg cannot undo a failed upgrade: %s", printed)
	}
	if printed, hasPassed := h.run("preinst", "install", "DPKG_ROOT=/image"); !hasPassed {
		t.Errorf("dpkg cannot fill another root folder: %s", printed)
	}
}

func TestPreinstallShellcheck(t *testing.T) {
	if _, err := exec.LookPath("shellcheck"); err != nil {
		t.Skip("needs shellcheck: sudo apt-get install shellcheck")
	}
	dir := t.TempDir()
	if err := writePreinstallScripts("../..", dir); err != nil {
		t.Fatal(err)
	}
	mustRun(t, "shellcheck", filepath.Join(dir, "preinst"), filepath.Join(dir, "rpm-pre"))
}
