package ctl

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func TestChoose(t *testing.T) {
	names := []string{"a1", "a[1]", "cat", "shop:db", "web:web_00", "web:web_01"}
	for words, want := range map[string]string{
		"*_0[01] cat":     "cat web:web_00 web:web_01",
		"a[1]":            "a[1]",
		"a*":              "a1 a[1]",
		"!web:*":          "a1 a[1] cat shop:db",
		"!a[1] a*":        "a1",
		"zz*":             "zz*",
		"zz* !cat":        "zz*",
		"zz* c*":          "cat zz*",
		"web:* !web:web*": "",
		"cat:* a1":        "a1 cat",
		"!cat:cat web:*":  "web:web_00 web:web_01",
		"!nope":           "!nope",
		"web:* !web:nope": "!web:nope",
	} {
		if got := strings.Join(operation.SelectNames(names, strings.Fields(words)), " "); got != want {
			t.Errorf("%s: %s, want %s", words, got, want)
		}
	}
	for word, want := range map[string]bool{
		"web:*": false,
		"web:":  false,
		"w*:*":  true,
		"*":     true,
		"!cat":  true,
		"cat":   false,
		"a[1]":  true,
	} {
		if operation.IsPattern(word) != want {
			t.Errorf("%s: %v", word, !want)
		}
	}
}

// TestParseForeign covers Supervisor and Supvisors commands whose arguments begin with a dash, or are passed on
// to a program.
func TestParseForeign(t *testing.T) {
	for words, want := range map[string]string{
		"a -o json b":        "json||a b",
		"-o=wide":            "wide||",
		"a":                  "||a",
		"a -ojson":           "json||a",
		"a --other -x -- -o": "||a --other -x -o",
		"--nodes n2 a":       "|n2|a",
		"--nodes=n2 -f a":    "|n2|-f a",
	} {
		cmd := &command{family: familySupervisor, flags: []flag{wideFlag, nodesFlag}}
		in, err := cmd.parse(strings.Fields(words))
		if err != nil {
			t.Fatal(err)
		}
		if got := in.text("output") + "|" + in.text("nodes") + "|" + strings.Join(in.names, " "); got != want {
			t.Errorf("%s: %s, want %s", words, got, want)
		}
	}
	for words, want := range map[string]string{
		"--nodes n2 a --nodes 5": "n2|a --nodes 5",
		"--nodes=n2 a b":         "n2|a b",
		"a":                      "|a",
		"a --nodes":              "|a --nodes",
	} {
		cmd := &command{family: familySupvisors, flags: []flag{nodesFlag}, passesArgs: true}
		in, err := cmd.parse(strings.Fields(words))
		if err != nil {
			t.Fatal(err)
		}
		if got := in.text("nodes") + "|" + strings.Join(in.names, " "); got != want {
			t.Errorf("%s: %q", words, got)
		}
	}
}

func TestParseFlags(t *testing.T) {
	cmd := &command{flags: []flag{outputFlag, {long: "n", short: "n", kind: rpc.Int}, {long: "by", kind: rpc.String}, {
		long:    "follow",
		short:   "f",
		kind:    rpc.Boolean,
		isLocal: true,
	}}}
	for _, tt := range []struct {
		line  string
		names string
		ask   rpc.Map
		err   string
	}{
		{"a -n 5 b --by '2h 5m' -f", "a b", rpc.Map{{Name: "n", Value: 5}, {Name: "by", Value: "2h 5m"}}, ""},
		{"-n5 --by=x -- -f", "-f", rpc.Map{{Name: "n", Value: 5}, {Name: "by", Value: "x"}}, ""},
		{"--nope", "", nil, "option --nope not recognized"},
		{"-n", "", nil, "option -n requires argument"},
		{"-n few", "", nil, `-n: "few" is no number`},
		{"-f=1", "", nil, "option -f=1 not recognized"},
		{"-o xml", "", nil, "-o: there is no xml"},
	} {
		words, err := process.SplitCommand(tt.line)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := process.SplitCommand(quoteWords(words)); err != nil || !slices.Equal(back, words) {
			t.Errorf("%q became %q, %v", words, back, err)
		}
		f, err := cmd.parse(words)
		if err != nil {
			if err.Error() != tt.err {
				t.Errorf("%s: %v, want %s", tt.line, err, tt.err)
			}
			continue
		}
		if tt.err != "" || strings.Join(f.names, " ") != tt.names || !reflect.DeepEqual(f.rpcOptions, tt.ask) {
			t.Errorf("%s: %+v", tt.line, f)
		}
	}
}

// TestArgumentsOfPrograms checks that the words after the program name are passed to the program, and are not
// parsed as flags.
func TestArgumentsOfPrograms(t *testing.T) {
	server := newFake(t, loadReplies(t, "cluster.json"))
	for words, want := range map[string]string{
		"start_args app:one --nodes 5":                `supvisors.start_args ["app:one", "--nodes 5"]`,
		"start_args app:one --nodes":                  `supvisors.start_args ["app:one", "--nodes"]`,
		"start_args app:one -o json --output=x":       `supvisors.start_args ["app:one", "-o json --output=x"]`,
		"start_process_args CONFIG app:one --nodes=5": `supvisors.start_process [0, "app:one", "--nodes=5"]`,
		"all_start_args app:one --nodes 5":            `supvisors.start_args ["app:one", "--nodes 5", false]`,
	} {
		runWith(t, "", append([]string{"-s", server.url}, strings.Fields(words)...)...)
		if calls := server.takeCalls(); !slices.Contains(calls, want) {
			t.Errorf("%s: %q, want %s", words, calls, want)
		}
	}
}

// TestNameOfGroup checks that a user who gives a group name instead of a process name gets a hint.
func TestNameOfGroup(t *testing.T) {
	none := map[string]any{"fault": []any{rpc.BadName, "BAD_NAME: web"}}
	server := newFake(t, map[string]any{
		"supervisor.getVersion": "3.0", "ops.locate": []any{}, "*": none,
		"supervisor.getAllProcessInfo": []any{map[string]any{
			"group":       "web",
			"name":        "web_00",
			"statename":   "RUNNING",
			"state":       20,
			"description": "",
			"pid":         7,
		}},
	})
	const unknown, hint = "web: ERROR (no such process)\n", "web: it is a group: web:*\n"
	for words, want := range map[string]result{
		"start web":      {out: unknown, errOut: hint, exit: 1},
		"stop web":       {out: unknown, errOut: hint, exit: 1},
		"clear web":      {out: unknown, errOut: hint, exit: 1},
		"restart web":    {out: unknown + unknown, errOut: hint, exit: 1},
		"signal HUP web": {out: unknown, errOut: hint, exit: 1},
		"status web":     {out: unknown, errOut: hint, exit: 4},
		"pid web":        {out: "No such process web\n", errOut: hint, exit: 1},
		"tail web":       {out: "web: ERROR (no such process name)\n", errOut: hint, exit: 1},
		"fg web":         {out: "ERROR: bad process name supplied\n", errOut: hint, exit: 1},
		"stop nope":      {out: "nope: ERROR (no such process)\n", exit: 1},
		"stop web:zz":    {out: "web:zz: ERROR (no such process)\n", exit: 1},
	} {
		if got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(words)...)...); got != want {
			t.Errorf("%s: got %+v, want %+v", words, got, want)
		}
	}
}

// TestTailOfAnyName uses a process name with characters that are special in a URL.
func TestTailOfAnyName(t *testing.T) {
	server := newFake(t, map[string]any{"supervisor.getVersion": "3.0", "GET /logtail/disk%?a#b/stdout": "hello\n",
		"supervisor.getAllProcessInfo": []any{map[string]any{"group": "disk%?a#b", "name": "disk%?a#b"}}})
	r := runWith(t, "", "-s", server.url, "tail", "-f", "disk%?a#b")
	if !strings.HasSuffix(r.out, "\nhello\n") || r.errOut != "" {
		t.Errorf("%+v", r)
	}
}

// TestFlagsOfMethods checks that each flag that a command sends is a declared parameter of the RPC method with
// the same name.
func TestFlagsOfMethods(t *testing.T) {
	methods, err := api.Remote(methods.Declarations(), nil)
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for _, topic := range append(tokenVerbs(), commands...) {
		for _, cmd := range topic.commands {
			name := cmd.name
			if topic.title == "" {
				name = "token_" + name
			}
			if name == "token_create" { // The method for --login has the same options, and --insecure.
				name = "login_create"
			}
			method, known := methods.Lookup("ops." + strings.ReplaceAll(name, "-", "_"))
			// The command logs is skipped, because it reads the HTTP stream /ops/logs instead of calling a
			// method.
			if cmd.family != familyNative || !known || len(method.Params) == 0 || name == "logs" {
				continue
			}
			members := method.Params[len(method.Params)-1].Members
			for _, f := range cmd.flags {
				i := slices.IndexFunc(members, func(p rpc.Param) bool {
					return p.Name == strings.ReplaceAll(f.long, "-", "_")
				})
				// The client handles local flags itself, and also --nodes if the method lacks that parameter.
				if f.isLocal || f.long == "nodes" && i < 0 || members == nil {
					continue
				}
				if checked++; i < 0 || members[i].Kind != f.kind && members[i].Kind != rpc.Array {
					t.Errorf("%s --%s is unknown to %s, or of another kind", cmd.name, f.long, method.Name)
				}
			}
		}
	}
	if checked < 10 {
		t.Errorf("only %d flags were found", checked)
	}
}
