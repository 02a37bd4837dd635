package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

const (
	editable = basics + members + "[supervisord]\nedit_programs=true\naudit=true\n[include]\nfiles=conf.d/*.conf\n"
	catFile  = "; f\xfcr alle\r\n[program:cat]\r\ncommand=/bin/cat ; gr\xfcn\r\nenvironment=A=\"s3cret\",\r\n  B=\"s3cret\"\r\n;environment=C=s3cret\r\n\r\n[program:other]\r\ncommand=/bin/cat\r\n"
)

// editing is a daemon with the programs of catFile.
type editing struct {
	*daemontest.Host
	t *testing.T
}

func newEditing(t *testing.T, conf string) editing {
	t.Parallel()
	e := editing{daemontest.NewHost(t), t}
	e.must(os.Mkdir(e.Path("conf.d"), 0o755))
	e.Write("conf", conf)
	e.Write("conf.d/cat.conf", catFile)
	t.Cleanup(e.Start().Stop)
	return e
}

func (e editing) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

func (e editing) as(user string, out any, method string, args ...any) error {
	client, err := rpc.NewClient(rpc.ClientConfig{URL: "http://127.0.0.1:" + e.Port, User: user, Password: "pw"})
	e.must(err)
	defer client.Close()
	return client.Call(e.t.Context(), "ops.config_"+method, out, args...)
}

func (e editing) section(user, program string) (s edit.Section) {
	e.t.Helper()
	e.must(e.as(user, &s, "section", program))
	return s
}

func (e editing) pid(name string) int {
	var info struct {
		PID int `xmlrpc:"pid"`
	}
	_ = e.Call(&info, "supervisor.getProcessInfo", name) // 0 for a process that does not exist
	return info.PID
}

func (e editing) refuses(user, reason, method string, args ...any) {
	e.t.Helper()
	before := e.Read("conf.d/cat.conf")
	if err := e.as(user, nil, method, args...); err == nil || !strings.Contains(err.Error(), reason) || e.Read("conf.d/cat.conf") != before {
		e.t.Errorf("%s %.80q by %s: %v, want %q", method, args, user, err, reason)
	}
}

func TestEditAndUndo(t *testing.T) {
	e := newEditing(t, editable)
	file := e.Path("conf.d/cat.conf")
	e.must(os.Rename(file, e.Path("real")))
	e.must(os.Symlink("../real", file))
	e.must(os.Chmod(file, 0o640))
	if os.Geteuid() == 0 {
		e.must(os.Chown(file, 12, 34))
	}
	e.Write("conf.d/more.conf", "[program:unplanned]\ncommand=/bin/cat\n[program:broken]\n")
	e.Until("both run", func() bool { return e.pid("cat") != 0 && e.pid("other") != 0 })
	cat, other, s := e.pid("cat"), e.pid("other"), e.section("ada", "cat")
	text := strings.Replace(s.Parts[0].Text, "/bin/cat ; gr\ufffdn", "/bin/cat -u ; grün", 1)
	var p edit.Preview
	e.must(e.as("ada", &p, "check", "cat", "write", s.Version, text))
	if s.Parts[0].Line != 2 || !p.Valid || len(p.Steps) != 1 || p.Steps[0].Action != "restart" || !p.Steps[0].Starts || !slices.Equal(p.Steps[0].Options, []string{"command"}) || e.Read("real") != catFile {
		t.Fatalf("%+v\n%+v", s, p)
	}
	e.must(e.as("ada", nil, "write", "cat", s.Version, text))
	if got := e.Read("real"); got != strings.Replace(catFile, "cat ; gr\xfcn", "cat -u ; grün", 1) {
		t.Errorf("%q", got)
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o640 || os.Geteuid() == 0 && info.Sys().(*syscall.Stat_t).Gid != 34 {
		t.Errorf("%+v %v", info, err)
	}
	if e.pid("cat") == cat || e.pid("other") != other || e.pid("unplanned") != 0 {
		t.Error("the update has not touched exactly the group cat")
	}
	e.must(e.as("ada", nil, "undo", "cat", e.section("ada", "cat").Undo[0].Version))
	if got := e.Read("real"); got != catFile {
		t.Errorf("%q", got)
	}
	e.Until("it runs again", func() bool { cat = e.pid("cat"); return cat != 0 })
	e.must(e.as("ada", nil, "write", "cat", s.Version, s.Parts[0].Text+"; more\n"))
	if e.pid("cat") != cat {
		t.Error("a comment has restarted it")
	}
	var did []string
	for _, r := range historyOf(e.Host) {
		if strings.HasPrefix(r.Method, "ops.config") {
			did = append(did, r.Method+" "+r.Name+" "+r.User)
		}
	}
	if !slices.Equal(did, []string{"ops.config_write cat ada", "ops.config_undo cat ada", "ops.config_write cat ada"}) {
		t.Errorf("the history has %q", did)
	}
	e.Until("the audit trail has it", func() bool { return strings.Contains(e.Read("pid.state/audit.jsonl"), "ops.config_undo") })
	if trail := e.Read("pid.state/audit.jsonl"); strings.Contains(trail, "s3cret") {
		t.Error(trail)
	}
}

func TestAddAndRemove(t *testing.T) {
	e := newEditing(t, editable)
	const text = "[program:new]\ncommand=/bin/cat\n"
	files := func(want int) {
		t.Helper()
		if got, _ := filepath.Glob(e.Path("conf.d/*")); len(got) != want {
			t.Errorf("%q", got)
		}
	}
	if got := send(t, nil, http.MethodPost, "http://127.0.0.1:"+e.Port+"/ops/config_write/new?text="+url.QueryEscape(text), "Authorization", "ada:pw"); got.code != http.StatusOK {
		t.Fatal(got)
	}
	e.Until("it runs", func() bool { return e.pid("new") != 0 })
	e.must(e.as("ada", nil, "remove", "new", e.section("ada", "new").Version))
	if files(1); e.pid("new") != 0 {
		t.Error("it still runs")
	}
	e.must(e.as("ada", nil, "undo", "new", ""))
	if files(2); e.Read("conf.d/new.conf") != text {
		t.Error("the file is not back")
	}
}

func TestEditRefusals(t *testing.T) {
	e := newEditing(t, editable+"[user:sam]\npassword=pw\nprograms=other\n[program:needy]\ncommand=/bin/cat\ndepends_on=cat\n")
	const good = "[program:cat]\ncommand=/bin/cat -u\n"
	version := e.section("ada", "cat").Version
	for _, user := range []string{"rita", "otto"} {
		if s := e.section(user, "cat"); s.Version != "" || s.Parts[0].Text != "[program:cat]\ncommand=/bin/cat ; gr\ufffdn\nenvironment=***\n    ***\n;environment=***\n" {
			t.Errorf("%s sees %+v", user, s)
		}
		e.refuses(user, "role admin", "write", "cat", version, good)
	}
	e.refuses("sam", "has no access to cat", "section", "cat")
	e.refuses("sam", "only some programs", "files")
	for text, reason := range map[string]string{
		good + "[user:eve]\npassword=x\n": "no other section", "user=x\n" + good: "must begin", "[supervisord]\n": "must begin", "[program:dog]\n": "must begin",
		good + "startsecs=soon\n": "nothing was written", good + "oops\n": "nothing was written", good + ";" + strings.Repeat("x", 64<<10): "64 kB",
	} {
		e.refuses("ada", reason, "write", "cat", version, text)
	}
	e.refuses("ada", "name of a new program", "write", "../x", "", "[program:../x]\ncommand=/bin/cat\n")
	e.refuses("ada", "already", "write", "cat", "", good)
	e.refuses("ada", "nothing was written", "remove", "cat", version) // needy depends on it
	var p edit.Preview
	e.must(e.as("ada", &p, "check", "cat", "write", version, "[program:cat]\ncommand=/no/cat\nstartsecs=soon\nautostrat=true\n"))
	has(t, "the findings", fmt.Sprint(p.Findings), "error "+e.Path("conf.d/cat.conf:4"), "autostart", "/no/cat")

	e.must(e.as("ada", nil, "write", "cat", version, good))
	version = e.section("ada", "cat").Version
	e.Write("conf.d/cat.conf", catFile+"; by hand\n")
	e.refuses("ada", "has changed since", "write", "cat", version, good)
	e.refuses("ada", "has changed since", "undo", "cat", e.section("ada", "cat").Version)
	e.must(os.Chmod(e.Path("conf.d/cat.conf"), 0o444))
	has(t, "the reason", e.section("ada", "cat").Locked, "read-only")
	e.must(os.Chmod(e.Path("conf.d/cat.conf"), 0o644))
	version = e.section("ada", "cat").Version
	e.must(os.Chmod(e.Path("conf.d/cat.conf"), 0o444))
	e.refuses("ada", "read-only", "write", "cat", version, good)
	e.Write("conf", strings.Replace(editable, "conf.d/", "other.d/", 1))
	e.refuses("ada", "does not match", "write", "new", "", "[program:new]\ncommand=/bin/cat\n")
}

func TestEditingIsOff(t *testing.T) {
	for reason, conf := range map[string]string{
		"edit_programs=true":              strings.Replace(editable, "edit_programs=true", "", 1),
		"[inet_http_server] has no login": strings.Replace(editable, members, "", 1),
		"no secret":                       editable + "[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:@PORT@\n",
	} {
		t.Run(reason[:4], func(t *testing.T) {
			e := newEditing(t, conf)
			if s := e.section("ada", "cat"); !strings.Contains(s.Locked, reason) || strings.Contains(s.Parts[0].Text, "s3cret") {
				t.Errorf("%+v", s)
			}
			e.refuses("ada", reason, "write", "new", "", "[program:new]\ncommand=/bin/cat\n")
		})
	}
}
