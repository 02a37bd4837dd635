package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestSaveAndRestore saves a node that works and is upgraded meanwhile, and puts it back on another machine, where it is the same node.
func TestSaveAndRestore(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	h := daemontest.NewHost(t)
	conf := strings.Replace(basics, "[supervisord]\n", "[supervisord]\nidentifier=old\nstate_dir=@DIR@/state\n", 1)
	h.Write("conf", conf+"[rpcinterface:supvisors]\n[program:talk]\ncommand=@SELF@ play talk\n")
	d := h.Start()
	backup := func(file string) (string, int) {
		cmd := exec.Command(control, "-s", "unix://"+h.Path("sock"), "backup", file)
		out, _ := cmd.CombinedOutput() // the exit status tells
		return string(out), cmd.ProcessState.ExitCode()
	}
	awaitRunning(d.Host, "talk")
	if out, code := backup(h.Path("saved")); code != 0 {
		t.Fatal(out)
	}
	if info, err := os.Stat(h.Path("saved")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	if out, code := backup("/dev/full"); code != 1 || !strings.Contains(out, "no space left on device") {
		t.Errorf("a full disk: %d %s", code, out)
	}
	if err := h.Call(nil, "ops.upgrade", ""); err != nil {
		t.Fatal(err)
	}
	if out, code := backup(h.Path("saved")); code != 0 {
		t.Fatalf("during an upgrade: %s", out)
	}
	d.AwaitLog("supervisord upgraded from", 1)
	if r := h.Run("restore", h.Path("saved"), "-c", h.Path("conf")); r.Code != 1 || !strings.Contains(r.Stderr, "stop it first") {
		t.Errorf("below a daemon: %+v", r)
	}
	begun := historyOf(h)[0]
	d.Stop()
	if left, _ := filepath.Glob(h.Path(".saved*")); len(left) > 0 {
		t.Errorf("files are left: %q", left)
	}

	other := daemontest.NewHost(t)
	other.Write("conf", conf+"[rpcinterface:supvisors]\n"+idle)
	has(t, "restore", other.MustRun("restore", "-c", other.Path("conf"), h.Path("saved")), "the state of old")
	d = other.Start()
	if again := historyOf(other)[0]; again != begun {
		t.Errorf("the history begins with %+v, not with %+v", again, begun)
	}
	d.Stop()
	has(t, "second restore", other.MustRun("restore", h.Path("saved"), "-c", other.Path("conf")), "the previous state was moved to "+other.Path("state.before-restore-"))
}

// TestBackupIsForAdmins: it holds keys.
func TestBackupIsForAdmins(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+members)
	d := h.Start()
	for user, want := range map[string]int{"rita": http.StatusForbidden, "otto": http.StatusForbidden, "ada": http.StatusOK, "": http.StatusUnauthorized} {
		r, err := http.NewRequest(http.MethodPost, h.URL()+"/ops/backup", nil)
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
	d.Stop()
}

// TestBackupHasPresentFiles adds files after the start. The backup must have each file or name it as missing, and the
// log and the history must name its caller.
func TestBackupHasPresentFiles(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	h := daemontest.NewHost(t)
	makeDir(h, "conf.d")
	h.Write("secret", "s3cret")
	h.Write("conf", basics+members+
		"[rpcinterface:supvisors]\ncluster_secret_file=secret\n[include]\nfiles=@DIR@/conf.d/*.conf\n")
	d := h.Start()
	defer d.Stop()
	h.Write("a.tmpl", "text")
	h.Write("conf.d/read.conf", "[template:a]\nsource=@DIR@/a.tmpl\ntarget=@DIR@/a.out\n")
	h.Write("conf.d/gone.conf", "")
	h.MustCall(nil, "supervisor.reloadConfig")
	h.Write("conf.d/unread.conf", "")
	removeFile(h, "conf.d/gone.conf")

	out, err := exec.Command(control, "-s", h.URL(), "-u", "ada", "-p", "pw",
		"backup", h.Path("saved")).CombinedOutput()
	has(t, "the result of an incomplete backup", fmt.Sprint(err), "exit status 1")
	has(t, "the output", string(out), "warning: the backup lacks "+h.Path("conf.d/gone.conf"))
	names, err := exec.Command("tar", "tzf", h.Path("saved")).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"conf", "secret", "a.tmpl", "conf.d/read.conf", "conf.d/unread.conf"} {
		has(t, "the archive", string(names), "config"+h.Path(name)+"\n")
	}
	d.AwaitLog("ada from 127.0.0.1", 2)
	has(t, "the history", fmt.Sprint(historyOf(h)), "backup by ada from 127.0.0.1: ok")
}
