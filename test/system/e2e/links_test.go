package e2e

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

const rootsText = "KEY=only-for-root\n"

// newLinkHost returns a host with the private file root/file, and a function that makes a link of another user, who
// owns the folders app and app/shared.
func newLinkHost(t *testing.T) (*daemontest.Host, func(target, name string)) {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	const uid = 54321
	h := daemontest.NewHost(t)
	makeDir(h, "root")
	makeDir(h, "app/shared")
	h.Write("root/file", rootsText)
	err := errors.Join(os.Chmod(h.Path("root"), 0o700), os.Chown(h.Path("app"), uid, uid),
		os.Chown(h.Path("app/shared"), uid, uid))
	if err != nil {
		t.Fatal(err)
	}
	return h, func(target, name string) {
		t.Helper()
		next := h.Path(name + ".next")
		err := errors.Join(os.Symlink(h.Path(target), next), os.Lchown(next, uid, uid), os.Rename(next, h.Path(name)))
		if err != nil {
			t.Fatal(err)
		}
	}
}

func wantRootsFolderUnchanged(h *daemontest.Host) {
	h.T.Helper()
	entries, _ := os.ReadDir(h.Path("root"))
	if got := h.Read("root/file"); got != rootsText || len(entries) != 1 {
		h.T.Errorf("got %q among %v, want only the file with %q", got, entries, rootsText)
	}
}

func wantInWhy(h *daemontest.Host, name, want string) {
	h.T.Helper()
	var why struct {
		Text string `xmlrpc:"text"`
	}
	if h.MustCall(&why, "ops.why", name); !strings.Contains(why.Text, want) {
		h.T.Errorf("why %s: got %q, want %q in it", name, why.Text, want)
	}
}

// TestPlantedLinks checks each option that names a path, with a link to a folder of root and with a harmless one.
func TestPlantedLinks(t *testing.T) {
	t.Parallel()
	h, link := newLinkHost(t)
	link("root", "app/planted")
	link("app/shared", "app/usual")
	h.Write("app/shared/file", "A=b\n")
	h.Write("source", "text")
	options := map[string]string{
		"stdout_logfile": "PATH/out.log",
		"env_files":      "-PATH/file",
		"secret_env":     "KEY:PATH/file",
		"sockets":        "unix://PATH/socket",
	}
	conf := basics + "[release:shop]\npath=@DIR@/app/planted\nprograms=usual_sockets\n"
	for _, kind := range []string{"planted", "usual"} {
		dir := "@DIR@/app/" + kind
		for option, value := range options {
			conf += "[program:" + kind + "_" + option + "]\ncommand=@SELF@ play idle\nstartsecs=0\nstartretries=0\n" +
				option + "=" + strings.ReplaceAll(value, "PATH", dir) + "\n"
		}
		conf += "[template:" + kind + "]\nsource=source\ntarget=" + dir + "/target\n"
	}
	h.Write("conf", conf)
	_, warnings := runCheck(h)
	defer h.Start().Stop()

	refusal := "the symbolic link " + h.Path("app/planted") + " is refused"
	for option := range options {
		awaitRunning(h, "usual_"+option)
		h.Until("planted_"+option+" fails", func() bool { return stateOf(h, "planted_"+option) == "FATAL" })
		wantInWhy(h, "planted_"+option, refusal)
	}
	for _, option := range []string{"stdout_logfile", "env_files", "secret_env", "sockets", "target", "path"} {
		warns := func(line string) bool { return strings.Contains(line, option+": the symbolic link app/planted") }
		if !slices.ContainsFunc(warnings, warns) {
			t.Errorf("check: got %q, want a warning about %s", warnings, option)
		}
		if !hasProblem(h, doctor.Link, doctor.Error, option+" of [") {
			t.Errorf("doctor: got no error about %s, want one", option)
		}
	}
	if hasProblem(h, doctor.Link, doctor.Error, "app/usual") {
		t.Error("doctor: got an error about the harmless link, want none")
	}
	h.AwaitLog(refusal, len(options)+1)
	awaitFile(h, "app/shared/target", "text")
	wantRootsFolderUnchanged(h)
}

// TestLinkReplacesOpenLog checks that such a link is neither read nor written, and that no output is lost.
func TestLinkReplacesOpenLog(t *testing.T) {
	t.Parallel()
	h, link := newLinkHost(t)
	h.Write("conf", basics+"[program:cat]\ncommand=/bin/cat\nstartsecs=0\nstdout_logfile=@DIR@/app/cat.log\n")
	defer h.Start().Stop()
	awaitRunning(h, "cat")
	link("root/file", "app/cat.log")

	refusal := "the symbolic link " + h.Path("app/cat.log") + " is refused"
	for _, method := range []string{"supervisor.readProcessStdoutLog", "supervisor.tailProcessStdoutLog"} {
		if err := h.Call(nil, method, "cat", 0, 100); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("%s: got error %v, want %q", method, err, refusal)
		}
	}
	h.Until("the refusal is logged", func() bool {
		h.MustCall(nil, "supervisor.sendProcessStdin", "cat", "held\n")
		return strings.Contains(h.Read("log"), refusal)
	})
	wantInWhy(h, "cat", refusal)
	h.MustCall(nil, "supervisor.clearProcessLogs", "cat")
	h.Until("the held output is written", func() bool { return strings.HasPrefix(h.Read("app/cat.log"), "held\n") })
	wantRootsFolderUnchanged(h)
}
