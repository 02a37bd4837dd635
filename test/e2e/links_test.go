package e2e

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/service/doctor"
)

const rootsText = "KEY=only-for-root\n"

// newLinkPlace returns a place with the private file root/file, and a function that makes a link of another user, who
// owns the folders app and app/shared.
func newLinkPlace(t *testing.T) (*place, func(target, name string)) {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	const uid = 54321
	p := newPlace(t)
	p.mkdir("root")
	p.mkdir("app/shared")
	p.write("root/file", rootsText)
	err := errors.Join(os.Chmod(p.path("root"), 0o700), os.Chown(p.path("app"), uid, uid),
		os.Chown(p.path("app/shared"), uid, uid))
	if err != nil {
		t.Fatal(err)
	}
	return p, func(target, name string) {
		t.Helper()
		next := p.path(name + ".next")
		err := errors.Join(os.Symlink(p.path(target), next), os.Lchown(next, uid, uid), os.Rename(next, p.path(name)))
		if err != nil {
			t.Fatal(err)
		}
	}
}

func wantRootsFolderUnchanged(p *place) {
	p.t.Helper()
	entries, _ := os.ReadDir(p.path("root"))
	if got := p.read("root/file"); got != rootsText || len(entries) != 1 {
		p.t.Errorf("got %q among %v, want only the file with %q", got, entries, rootsText)
	}
}

func wantInWhy(p *place, name, want string) {
	p.t.Helper()
	var why struct {
		Text string `xmlrpc:"text"`
	}
	if p.mustCall(&why, "ops.why", name); !strings.Contains(why.Text, want) {
		p.t.Errorf("why %s: got %q, want %q in it", name, why.Text, want)
	}
}

// TestPlantedLinks checks each option that names a path, with a link to a folder of root and with a harmless one.
func TestPlantedLinks(t *testing.T) {
	t.Parallel()
	p, link := newLinkPlace(t)
	link("root", "app/planted")
	link("app/shared", "app/usual")
	p.write("app/shared/file", "A=b\n")
	p.write("source", "text")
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
	p.write("conf", conf)
	_, warnings := p.checked()
	defer p.start().stop()

	refusal := "the symbolic link " + p.path("app/planted") + " is refused"
	for option := range options {
		p.runs("usual_" + option)
		p.until("planted_"+option+" fails", func() bool { return p.stateOf("planted_"+option) == "FATAL" })
		wantInWhy(p, "planted_"+option, refusal)
	}
	for _, option := range []string{"stdout_logfile", "env_files", "secret_env", "sockets", "target", "path"} {
		warns := func(line string) bool { return strings.Contains(line, option+": the symbolic link app/planted") }
		if !slices.ContainsFunc(warnings, warns) {
			t.Errorf("check: got %q, want a warning about %s", warnings, option)
		}
		if !p.hasProblem(doctor.Link, doctor.Error, option+" of [") {
			t.Errorf("doctor: got no error about %s, want one", option)
		}
	}
	if p.hasProblem(doctor.Link, doctor.Error, "app/usual") {
		t.Error("doctor: got an error about the harmless link, want none")
	}
	p.logged(refusal, len(options)+1)
	p.holds("app/shared/target", "text")
	wantRootsFolderUnchanged(p)
}

// TestLinkReplacesOpenLog checks that such a link is neither read nor written, and that no output is lost.
func TestLinkReplacesOpenLog(t *testing.T) {
	t.Parallel()
	p, link := newLinkPlace(t)
	p.write("conf", basics+"[program:cat]\ncommand=/bin/cat\nstartsecs=0\nstdout_logfile=@DIR@/app/cat.log\n")
	defer p.start().stop()
	p.runs("cat")
	link("root/file", "app/cat.log")

	refusal := "the symbolic link " + p.path("app/cat.log") + " is refused"
	for _, method := range []string{"supervisor.readProcessStdoutLog", "supervisor.tailProcessStdoutLog"} {
		if err := p.call(nil, method, "cat", 0, 100); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("%s: got error %v, want %q", method, err, refusal)
		}
	}
	p.until("the refusal is logged", func() bool {
		p.mustCall(nil, "supervisor.sendProcessStdin", "cat", "held\n")
		return strings.Contains(p.read("log"), refusal)
	})
	wantInWhy(p, "cat", refusal)
	p.mustCall(nil, "supervisor.clearProcessLogs", "cat")
	p.until("the held output is written", func() bool { return strings.HasPrefix(p.read("app/cat.log"), "held\n") })
	wantRootsFolderUnchanged(p)
}
