package ctl

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestParseLine(t *testing.T) {
	for _, c := range []struct {
		line, name string
		args       []string
		whole      string
	}{
		{"", "", nil, ""},
		{" \t ", "", nil, ""},
		{"status", "status", nil, "status"},
		{"  start a  b:* \r\n", "start", []string{"a", "b:*"}, "start a  b:*"},
		{"status:cat", "status", []string{":cat"}, "status:cat"},
		{"tail -f cat", "tail", []string{"-f", "cat"}, "tail -f cat"},
		{"start_process_args2 x", "start_process_args2", []string{"x"}, "start_process_args2 x"},
		{"?", "help", nil, "help "},
		{"? start", "help", []string{"start"}, "help  start"},
		{"!ls", "", []string{"!ls"}, "!ls"},
		{"é x", "", []string{"é", "x"}, "é x"},
	} {
		name, args, whole := parseLine(c.line)
		if name != c.name || whole != c.whole || !slices.Equal(args, c.args) {
			t.Errorf("%q: %q %q %q", c.line, name, args, whole)
		}
	}
}

// TestCommands checks that every command is listed once, has a help text, and declares its arguments
// consistently.
func TestCommands(t *testing.T) {
	seen := map[string]bool{}
	for _, topic := range commands {
		for _, cmd := range topic.commands {
			switch {
			case seen[cmd.name] || cmd.run == nil && cmd.method == "":
				t.Errorf("%s is there twice, or does nothing", cmd.name)
			case cmd.name == "EOF":
			case cmd.summary == "" || !strings.HasPrefix(helpOf(cmd.name), cmd.name[:2]):
				t.Errorf("%s: %q, help %q", cmd.name, cmd.summary, helpOf(cmd.name))
			case (cmd.minArgs > 0 || cmd.originalRejectsExtraArgs) && cmd.argCountMessage == "",
				cmd.strategies != nil && cmd.minArgs == 0:
				t.Errorf("%s: %d to %d arguments, %q", cmd.name, cmd.minArgs, cmd.maxArgs, cmd.argCountMessage)
			}
			seen[cmd.name] = true
		}
	}
	if got := len(commands.namesOfFamily(familySupervisor)); got != 21 {
		t.Errorf("%d commands of Supervisor", got)
	}
	// The original Supvisors has 39 of these commands.
	if got := len(commands.namesOfFamily(familySupvisors)); got != 41 {
		t.Errorf("%d commands of Supvisors", got)
	}
	for _, plugin := range config.Plugins {
		for name, instead := range plugin.Commands {
			if word, _, _ := strings.Cut(instead, " "); !seen[word] || seen[name] {
				t.Errorf("%s: %s", name, instead)
			}
		}
	}
}

func TestColumns(t *testing.T) {
	for _, c := range []struct {
		names string
		width int
		want  []string
	}{
		{"a", 10, []string{"a"}},
		{"a b", 10, []string{"a  b"}},
		{"one three five", 14, []string{"one    five", "three"}},
		{"one three five", 16, []string{"one  three  five"}},
		{"one three five", 4, []string{"one", "three", "five"}},
		{"a b c d e", 7, []string{"a  c  e", "b  d"}},
	} {
		if got := arrangeInColumns(strings.Fields(c.names), c.width); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s in %d: %q", c.names, c.width, got)
		}
	}
}

func TestTable(t *testing.T) {
	var out outcome
	c := newControl(options{}, nil, &out, nil)
	c.printTable([]column{{title: "Name"}, {"State", 8}, {"Rest", ragged}}, []row{
		{cells: []string{"é", "x", "y z"}},
		{cells: []string{"a longer one", "hidden", ""}, hidden: true},
		{cells: []string{"b", "too wide for it", "r"}},
	})
	want := "Name          State   Rest\né             x       y z\nb             too wide for itr\n"
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}

func TestCompletion(t *testing.T) {
	replies := loadReplies(t, "supervisor.json")
	server := newFake(t, replies)
	c := newControl(options{serverURL: server.url}, nil, nil, nil)
	for _, test := range []struct {
		line string // The | marks the cursor.
		head string
		want string // want holds the completions, each followed by a space.
		tail string
	}{
		{"st|", "", "start status stop ", ""},
		{"|", "", "*", ""},
		{" sta|", " ", "start status ", ""},
		{"he|", "", "help ", ""},
		{"s|x", "", "shutdown signal start status stop scale secret seize services ", "x"},
		{"help re|", "help ", "reload remove reread restart rebalance releases remove-node revoke ", ""},
		{"start c|", "start ", "cat café ", ""},
		{"start cat:|", "start ", "cat:cat cat:* ", ""},
		{"start p|", "start ", "pair:pair_00 pair:* pair:pair_01 ", ""},
		{"stop cat pair:pair_0|", "stop cat ", "pair:pair_00 pair:pair_01 ", ""},
		{"update g|", "update ", "gone group_with_a_long_name ", ""},
		{"start nope|", "start ", "", ""},
		{"avail |", "avail ", "", ""},
		{"bogus |", "bogus ", "", ""},
		{"start caf|é x", "start ", "café ", "é x"},
		{"sstatus ca|", "sstatus ", "cat café ", ""},
	} {
		before, _, _ := strings.Cut(test.line, "|")
		head, words, tail := c.complete(strings.Replace(test.line, "|", "", 1), len([]rune(before)))
		got := strings.Join(words, "")
		if test.want == "*" {
			test.want = strings.Join(c.availableCommands(t.Context()), " ") + " "
		}
		if head != test.head || got != test.want || tail != test.tail {
			t.Errorf("%s: %q %q %q", test.line, head, got, tail)
		}
	}
	asked := strings.Count(strings.Join(server.takeCalls(), "\n"), "getAllProcessInfo")
	if asked != 1 {
		t.Errorf("asked %d times for the processes", asked)
	}
	c.cachedProcesses = nil
	c.switchServer("unix:///no/such.sock")
	if _, words, _ := c.complete("start c", 7); len(words) != 0 {
		t.Errorf("without a server: %q", words)
	}
}

// The commands of Supvisors are listed and completed when the server has them or the configuration asks for them.
func TestSupvisorsCommandsShown(t *testing.T) {
	with := newFake(t, map[string]any{"supvisors.get_api_version": "0.19"})
	without := newFake(t, nil)
	for _, c := range []struct {
		options options
		want    bool
	}{
		{options{serverURL: with.url}, true},
		{options{serverURL: without.url}, false},
		{options{serverURL: "unix:///no/such.sock"}, false},
		{options{serverURL: without.url, supvisorsPlugin: true}, true},
	} {
		var out outcome
		ctl := newControl(c.options, nil, &out, nil)
		if err := ctl.runLine(t.Context(), "help"); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(out.String(), "supvisors commands (type help <topic>):"); got != c.want {
			t.Errorf("%+v: listed %v", c.options, got)
		}
		if _, words, _ := ctl.complete("sst", 3); (len(words) == 2) != c.want {
			t.Errorf("%+v: completed to %q", c.options, words)
		}
	}
}

// TestOpenForgetsTheFormerServer checks that open discards the cached information about the previous server.
func TestOpenForgetsTheFormerServer(t *testing.T) {
	with := newFake(t, map[string]any{"supvisors.get_api_version": "0.19"})
	without := newFake(t, map[string]any{
		"supervisor.getVersion":        "3.0",
		"supervisor.getAllProcessInfo": []any{},
		"supervisor.getPID":            5,
	})
	var out outcome
	ctl := newControl(options{serverURL: with.url}, nil, &out, nil)
	for _, line := range []string{"help", "open " + without.url, "pid", "help"} {
		if err := ctl.runLine(t.Context(), line); err != nil {
			t.Fatal(err)
		}
	}
	if n := strings.Count(out.String(), "supvisors commands"); n != 1 || !strings.Contains(out.String(), "\n5\n") {
		t.Errorf("listed %d times in\n%s", n, out.String())
	}
}
