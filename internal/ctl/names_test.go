package ctl

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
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
		if got := strings.Join(choose(names, strings.Fields(words)), " "); got != want {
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
		if isPattern(word) != want {
			t.Errorf("%s: %v", word, !want)
		}
	}
}

// The commands of Supervisor have words of their own that begin with a dash, and some hand words on to a program.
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
		cmd := &command{family: supervisor, flags: []flag{wideFlag, nodesFlag}}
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
		cmd := &command{family: supvisors, flags: []flag{nodesFlag}, handsOn: true}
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
		long:  "follow",
		short: "f",
		kind:  rpc.Boolean,
		mine:  true,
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
		{"-f=1", "", nil, "option -f=1 takes no value"},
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
		if tt.err != "" || strings.Join(f.names, " ") != tt.names || !reflect.DeepEqual(f.members, tt.ask) {
			t.Errorf("%s: %+v", tt.line, f)
		}
	}
}

// Words behind the name of a program that is started with arguments belong to the program.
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

// A user who names a program with several processes is told of its group.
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
		"restart web":    {out: unknown + unknown, errOut: hint + hint, exit: 1},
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

// A name may have characters that mean something in an address.
func TestTailOfAnyName(t *testing.T) {
	server := newFake(t, map[string]any{"supervisor.getVersion": "3.0", "GET /logtail/disk%?a#b/stdout": "hello\n",
		"supervisor.getAllProcessInfo": []any{map[string]any{"group": "disk%?a#b", "name": "disk%?a#b"}}})
	r := runWith(t, "", "-s", server.url, "tail", "-f", "disk%?a#b")
	if !strings.HasSuffix(r.out, "\nhello\n") || r.errOut != "" {
		t.Errorf("%+v", r)
	}
}

// What a command tells the daemon is described there, by the method with its name.
func TestFlagsOfMethods(t *testing.T) {
	methods, err := api.Remote(nil)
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
			method, known := methods.Lookup("ops." + strings.ReplaceAll(name, "-", "_"))
			if cmd.family != ours || !known || len(method.Params) == 0 || name == "logs" { // logs reads /ops/logs
				continue
			}
			members := method.Params[len(method.Params)-1].Members
			for _, f := range cmd.flags {
				i := slices.IndexFunc(members, func(p rpc.Param) bool {
					return p.Name == strings.ReplaceAll(f.long, "-", "_")
				})
				if f.mine || f.long == "nodes" && i < 0 || members == nil { // the shell asks the nodes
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
