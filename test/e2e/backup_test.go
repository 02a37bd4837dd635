package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestSaveAndRestore saves a node that works and is upgraded meanwhile, and puts it back on another machine, where it is the same node.
func TestSaveAndRestore(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	p := newPlace(t)
	conf := strings.Replace(basics, "[supervisord]\n", "[supervisord]\nidentifier=old\nstate_dir=@DIR@/state\n", 1)
	p.write("conf", conf+"[rpcinterface:supvisors]\n[program:talk]\ncommand=@SELF@ play talk\n")
	d := p.start()
	backup := func(file string) (string, int) {
		cmd := exec.Command(control, "-s", "unix://"+p.path("sock"), "backup", file)
		out, _ := cmd.CombinedOutput() // the exit status tells
		return string(out), cmd.ProcessState.ExitCode()
	}
	d.runs("talk")
	if out, code := backup(p.path("saved")); code != 0 {
		t.Fatal(out)
	}
	if info, err := os.Stat(p.path("saved")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	if out, code := backup("/dev/full"); code != 1 || !strings.Contains(out, "no space left on device") {
		t.Errorf("a full disk: %d %s", code, out)
	}
	if err := p.call(nil, "ops.upgrade", ""); err != nil {
		t.Fatal(err)
	}
	if out, code := backup(p.path("saved")); code != 0 {
		t.Fatalf("during an upgrade: %s", out)
	}
	d.logged("supervisord upgraded from", 1)
	if r := p.run("restore", p.path("saved"), "-c", p.path("conf")); r.code != 1 || !strings.Contains(r.stderr, "stop it first") {
		t.Errorf("below a daemon: %+v", r)
	}
	begun := p.history()[0]
	d.stop()
	if left, _ := filepath.Glob(p.path(".saved*")); len(left) > 0 {
		t.Errorf("files are left: %q", left)
	}

	other := newPlace(t)
	other.write("conf", conf+"[rpcinterface:supvisors]\n"+idle)
	has(t, "restore", other.must("restore", "-c", other.path("conf"), p.path("saved")), "the state of old")
	d = other.start()
	if again := other.history()[0]; again != begun {
		t.Errorf("the history begins with %+v, not with %+v", again, begun)
	}
	d.stop()
	has(t, "second restore", other.must("restore", p.path("saved"), "-c", other.path("conf")), "what was there is in "+other.path("state.before-restore-"))
}

// TestBackupIsForAdmins: it holds keys.
func TestBackupIsForAdmins(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+members)
	d := p.start()
	for user, want := range map[string]int{"rita": http.StatusForbidden, "otto": http.StatusForbidden, "ada": http.StatusOK, "": http.StatusUnauthorized} {
		r, err := http.NewRequest(http.MethodPost, "http://127.0.0.1:"+p.port+"/ops/backup", nil)
		if err != nil {
			t.Fatal(err)
		}
		if user != "" {
			r.SetBasicAuth(user, "pw")
		}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if resp.Body.Close(); resp.StatusCode != want {
			t.Errorf("%q gets %s", user, resp.Status)
		}
	}
	d.stop()
}

// TestBackupHasPresentFiles adds files after the start. The backup must have each file or name it as missing, and the
// log and the history must name its caller.
func TestBackupHasPresentFiles(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	p := newPlace(t)
	p.mkdir("conf.d")
	p.write("secret", "s3cret")
	p.write("conf", basics+members+
		"[rpcinterface:supvisors]\ncluster_secret_file=secret\n[include]\nfiles=@DIR@/conf.d/*.conf\n")
	d := p.start()
	defer d.stop()
	p.write("a.tmpl", "text")
	p.write("conf.d/read.conf", "[template:a]\nsource=@DIR@/a.tmpl\ntarget=@DIR@/a.out\n")
	p.write("conf.d/gone.conf", "")
	p.mustCall(nil, "supervisor.reloadConfig")
	p.write("conf.d/unread.conf", "")
	p.remove("conf.d/gone.conf")

	out, err := exec.Command(control, "-s", "http://127.0.0.1:"+p.port, "-u", "ada", "-p", "pw",
		"backup", p.path("saved")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	has(t, "the output", string(out), "warning: the backup lacks "+p.path("conf.d/gone.conf"))
	names, err := exec.Command("tar", "tzf", p.path("saved")).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"conf", "secret", "a.tmpl", "conf.d/read.conf", "conf.d/unread.conf"} {
		has(t, "the archive", string(names), "config"+p.path(name)+"\n")
	}
	d.logged("ada from 127.0.0.1", 2)
	has(t, "the history", fmt.Sprint(p.history()), "backup by ada from 127.0.0.1: ok")
}
