package config

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// webProgram has three lines, so that the first option after it is in line 4.
const webProgram = "[supervisord]\n[program:web]\ncommand=/bin/cat\n"

func TestReplicaOptions(t *testing.T) {
	type options = process.ReplicaOptions
	for text, want := range map[string]struct {
		options options
		names   string
	}{
		"replicas=0":                  {},
		"replicas=2\nmax_per_node=1":  {options: options{Count: 2, MaxPerNode: 1}, names: "web_0 web_1"},
		"replicas=ALL\nport=80":       {options: options{IsOnAllNodes: true, Port: 80}, names: "web"},
		"replicas=1\nport=auto":       {options: options{Count: 1, HasAutoPort: true}, names: "web_0"},
		"replicas=1\nautostart=false": {options: options{Count: 1, BeginsStopped: true}, names: "web_0"},
		"replicas=1\nschedule=@daily": {options: options{Count: 1, IsJob: true, IsExclusive: true}, names: "web_0"},
		"replicas=all\ncron=@daily":   {options: options{IsOnAllNodes: true, IsJob: true}, names: "web"},

		"exclusive=true\n[program-default]\nreplicas=1": {options: options{Count: 1, IsExclusive: true}, names: "web_0"},
	} {
		c := mustLoad(t, webProgram+text)
		var names []string
		for _, spec := range c.Groups[0].Specs {
			names = append(names, spec.Name)
		}
		got := c.ReplicaTemplates()[0]
		if got.ReplicaOptions != want.options || strings.Join(names, " ") != want.names || c.Warnings != nil {
			t.Errorf("%q: got %+v, %v and warnings %v, want %+v", text, got.ReplicaOptions, names, c.Warnings, want)
		}
		spec := got.First
		if spec.Autostart || spec.Restarts(0) == got.IsJob || spec.Replica.IsExclusive != got.IsExclusive {
			t.Errorf("%q: the first replica is %+v", text, spec)
		}
	}
}

func TestReplicaProblems(t *testing.T) {
	const (
		api     = "\n[program:api]\ncommand=/bin/cat\n"
		joining = "\n[inet_http_server]\nport=127.0.0.1:9001\n[rpcinterface:supvisors]\njoin=n1\nsynchro_options=TIMEOUT\n"
		socket  = "replicas=2\nport=auto\nsockets=tcp://127.0.0.1:%(port)d"
	)
	for _, tc := range []struct{ text, wrong, warning string }{
		{text: "replicas=1001", wrong: "4: [program:web] replicas: '1001' is not a number of replicas: use"},
		{text: "replicas=-1", wrong: "from 0 to 1000, or all"},
		{text: "replicas=2\nmax_unavailable=0", wrong: "5: [program:web] max_unavailable"},
		{text: "replicas=2\nmax_per_node=0", wrong: "5: [program:web] max_per_node"},
		{text: "replicas=2\nport=0", wrong: "from 1 to 65535, or auto"},
		{text: "replicas=2\nport=65534"},
		{text: "replicas=3\nport=65534", wrong: "use a port of at most 65533"},
		{text: "replicas=2\nnumprocs=2", wrong: "numprocs conflicts with replicas at @DIR@/" + conf + ":4"},
		{text: "replicas=2\nprocess_name=w", wrong: "5: [program:web] process_name"},
		{text: "replicas=all\nexclusive=true", wrong: "set exclusive=false"},
		{text: "replicas=0\nschedule=@daily", wrong: "use replicas=1"},
		{text: "replicas=0\nready_timeout=x", wrong: "ready_timeout"},
		{text: "replicas=2\ndirectory=/%(numprocs)d", wrong: "cannot be expanded"},
		{text: "[eventlistener:e]\ncommand=/bin/cat\nevents=TICK\nreplicas=all", wrong: "only a [program:x]"},
		{text: "replicas=2\nport=80" + api + "replicas=all\nport=81", wrong: "api (81) overlap those of web (80 to 81)"},
		{text: "replicas=2\nport=80" + api + "replicas=all\nport=82"},
		{text: socket + api + socket},
		{text: "replicas=1\n[program:web_7]\ncommand=/bin/cat\n[group:g]\nprograms=web,web_7", wrong: "name g:web_7"},
		{text: "replicas=1\n[program:web_x]\ncommand=/bin/cat\n[group:g]\nprograms=web,web_x"},
		{text: "replicas=0" + api + "depends_on=web,g:web\n[group:g]\nprograms=web,api"},
		{text: "replicas=0\ndepends_on=api" + api + "depends_on=web", wrong: "wait for each other"},
		{text: "replicas=1\nnodes=n2" + api + "depends_on=web" + joining},
		{text: "replicas=1\nexclusive=true" + joining, wrong: "name three nodes in core_identifiers"},
		{text: "replicas=1\nschedule=@daily" + joining, wrong: "a job with replicas=1 needs voters"},
		{text: "replicas=1\nexclusive=true" + joining + "core_identifiers=n1,n2,n3"},
		{text: "replicas=\nprocess_name=w\n[program-default]\nreplicas=2\nport=80"},
		{text: "port=100%", warning: "4: [program:web] port: it has no effect without replicas"},
		{text: "[program-default]\nexclusive=true", warning: "5: [program-default] exclusive: it has no effect"},
		{text: "replicas=all\nmax_per_node=2", warning: "max_per_node: it has no effect"},
		{text: "replicas=1\nnumprocs_start=1", warning: "numprocs_start: it has no effect"},
		{text: "replicas=1\nschedule=@daily\nautostart=true", warning: "autostart: it has no effect"},
		{text: "replicas=1\nschedule=@daily\nexclusive=false", warning: "always exclusive"},
		{text: "replicas=2\nport=80\nenvironment=PORT=80", warning: "its PORT is ignored"},
		{text: "replicas=2\nport=80\nenvironment=PORT=%(port)d"},
	} {
		matches := func(got []string, want string) bool {
			return (got == nil) == (want == "") && strings.Contains(strings.Join(got, "\n"), want)
		}
		wrong, warnings := problems(t, webProgram+tc.text)
		if !matches(wrong, tc.wrong) || !matches(warnings, tc.warning) {
			t.Errorf("%q: got errors %q and warnings %q, want %q and %q", tc.text, wrong, warnings, tc.wrong, tc.warning)
		}
	}
}

func TestPortWithoutReplicasChangesNothing(t *testing.T) {
	if spec := only(t, mustLoad(t, webProgram+"port=80")); !spec.Equal(*only(t, mustLoad(t, webProgram))) {
		t.Errorf("the port option changed the spec to %+v", spec)
	}
}

func TestReplicaTemplateIsSelfContained(t *testing.T) {
	t.Setenv("OUTER", "100%")
	c := mustLoad(t, `[DEFAULT]
startsecs=7
[supervisord]
environment=DAEMON=1,PORT=1
[unix_http_server]
file=/tmp/s.sock
[program-default]
environment=COMMON=%(process_num)d
stdout_logfile=%(here)s/%(group_name)s-%(port)d.log
[group:shop]
programs=web
[program:web]
command=/bin/echo %(port)d %(ENV_PORT)s %(ENV_COMMON)s %(ENV_OUTER)s
environment=OWN=%(ENV_DAEMON)s
ready_check=tcp://127.0.0.1:%(port)d
service=web
replicas=2
port=65000
`)
	data, err := json.Marshal(c.ReplicaTemplates()[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("OUTER", "changed")
	if err := os.RemoveAll(c.Here); err != nil {
		t.Fatal(err)
	}
	var template ReplicaTemplate
	if err := json.Unmarshal(data, &template); err != nil || !template.Equal(c.ReplicaTemplates()[0]) {
		t.Fatalf("the decoded template is %+v, %v", template, err)
	}
	for _, want := range c.Groups[0].Specs {
		if got, err := template.Spec(want.Index, 0); err != nil || !got.Equal(*want) {
			t.Errorf("got %+v, %v\nwant %+v", got, err, want)
		}
	}
	spec, err := template.Spec(9, 90)
	if err != nil || spec.Name != "web_9" || spec.Command != "/bin/echo 90 90 9 100%" || spec.Services[0].Port != 90 ||
		!slices.Contains(revealed(spec.Environment), ini.Pair{Key: "PORT", Value: "90"}) {
		t.Errorf("replica 9 is %+v, %v", spec, err)
	}
	for _, index := range []int{-1, 536, process.MaxReplicas} {
		if _, err := template.Spec(index, 0); err == nil {
			t.Errorf("replica %d has a spec", index)
		}
	}
}

func TestReplicaSpecReusesOptionTables(t *testing.T) {
	template := mustLoad(t, "[supervisord]\n[program:web]\ncommand=/bin/true\nreplicas=2\n").ReplicaTemplates()[0]
	tables := testing.AllocsPerRun(1, func() { new(loader).programReader() })
	spec := testing.AllocsPerRun(100, func() {
		if _, err := template.Spec(1, 0); err != nil {
			t.Fatal(err)
		}
	})
	if spec >= tables {
		t.Errorf("a spec takes %v allocations, want fewer than the %v of the option tables", spec, tables)
	}
}

func TestReplicaChanges(t *testing.T) {
	for _, tc := range []struct {
		old, new, values string
		isSame           bool
		unchanged        int
	}{
		{old: "replicas=2", new: "startsecs=1\nreplicas=2", isSame: true, unchanged: 2},
		{old: "replicas=2", new: "replicas=3", values: "replicas: 2 -> 3", unchanged: 2},
		{old: "replicas=2\nmax_unavailable=1", new: "replicas=2\nmax_unavailable=2", values: "max_unavailable: 1 -> 2", unchanged: 2},
		{old: "replicas=2\nmax_per_node=1", new: "replicas=2\nmax_per_node=2", values: "max_per_node: 1 -> 2", unchanged: 2},
		{old: "replicas=1", new: "replicas=1\nautostart=false", values: "autostart: true -> false", unchanged: 1},
		{old: "replicas=1\nport=80", new: "replicas=1\nport=auto", values: "port: 80 -> auto"},
		{old: "replicas=0", new: "replicas=0\nstartsecs=2", values: "startsecs: 1 -> 2"},
		{old: "replicas=1\ndirectory=/0", new: "replicas=1\ndirectory=/%(process_num)d", unchanged: 1},
		{old: "autorestart=true", new: "replicas=all", values: "replicas: (none) -> all"},
	} {
		old, new := mustLoad(t, webProgram+tc.old), mustLoad(t, webProgram+tc.new)
		hasSameHash := bytes.Equal(HashGroups(old.Groups), HashGroups(new.Groups))
		if changes := Diff(old, new); (changes.Changed == nil) != tc.isSame || hasSameHash != tc.isSame {
			t.Errorf("%q to %q: changes are %v, equal hashes: %t", tc.old, tc.new, changes, hasSameHash)
		}
		unchanged, _ := Unchanged(old.Groups[0], new.Groups[0])
		values := strings.Join(ChangedValues(old.Groups[0], new.Groups[0], "web"), "\n")
		if len(unchanged) != tc.unchanged || values != tc.values {
			t.Errorf("%q to %q: unchanged are %v, values are %q", tc.old, tc.new, unchanged, values)
		}
	}
}

func TestNumprocsOfReplicasIsRefused(t *testing.T) {
	_, err := mustLoad(t, webProgram+"replicas=2").WithNumprocs("web", 1)
	if err == nil || !strings.Contains(err.Error(), "supervisorctl scale web=1") {
		t.Errorf("got %v, want a pointer to scale", err)
	}
}

func TestRestoreKeepsTheTimeOfReading(t *testing.T) {
	c := mustLoad(t, webProgram+"replicas=2")
	restored, err := Restore(c.Save(), filepath.Join(c.Here, conf), Flags{})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := restored.ReplicaTemplates()[0].ReadAt, c.ReplicaTemplates()[0].ReadAt; got != want || got == 0 {
		t.Errorf("ReadAt is %d, was %d", got, want)
	}
}
