package ctl

import (
	"strings"
	"testing"
)

func checkHelpWidth(t *testing.T, text string) {
	t.Helper()
	for line := range strings.Lines(text) {
		if len(strings.TrimRight(line, "\r\n")) > 80 || strings.Contains(line, "\t") {
			t.Errorf("%q does not fit 80 columns", line)
		}
	}
}

func TestHelpOnTerminalFitsOneScreen(t *testing.T) {
	got := startTerminal(t, "xterm", "-s", newFake(t, nil).url, "help").expect(`"help all"`)
	checkHelpWidth(t, got)
	if strings.Count(got, "\n") > 21 || !strings.Contains(got, "\n  deploy ") {
		t.Errorf("got %s, want one screen with the daily commands", got)
	}
}

func TestHelpLeadsWithTheRouteOfTheTutorial(t *testing.T) {
	rest := runWith(t, "", "--help").out
	for _, word := range []string{"cluster init", "replicas", "rules", "\n  apply ", "\n  apps ", "\n  deploy "} {
		var isFound bool
		if _, rest, isFound = strings.Cut(rest, word); !isFound {
			t.Fatalf("the help lacks %q, or has it too early", word)
		}
	}
}

func TestHelpFlagListsLoginScaleAndDashboard(t *testing.T) {
	got := runWith(t, "", "--help").out
	for _, name := range []string{"login", "scale", "dashboard"} {
		if !strings.Contains(got, "\n  "+name+" ") {
			t.Errorf("the help lacks %s: %s", name, got)
		}
	}
}

func TestHelpOnTopicListsItsCommands(t *testing.T) {
	url := newFake(t, nil).url
	for title, want := range map[string][]string{
		"replicas": {"Replicas", "\n  scale ", "\n  rebalance "},
		"cluster":  {"Cluster: state", "\n  start_application ", "\n  stats_period "},
	} {
		onTerminal := startTerminal(t, "xterm", "-s", url, "help", title)
		for _, text := range want {
			if got := onTerminal.expect(text); strings.Contains(got, "No help") {
				t.Errorf("help %s prints %s", title, got)
			}
		}
		if got, want := runWith(t, "", "-s", url, "help", title).out, "*** No help on "+title+"\n"; got != want {
			t.Errorf("a script reads %q, want %q", got, want)
		}
	}
}

func TestHelpAllListsEveryCommand(t *testing.T) {
	got := runWith(t, "", "-s", newFake(t, nil).url, "help", "all").out
	checkHelpWidth(t, got)
	for _, name := range commands.names(func(cmd *command) bool { return cmd.name != "EOF" }) {
		if !strings.Contains(got, "\n  "+name+" ") {
			t.Errorf("help all lacks %s", name)
		}
	}
}

func TestHelpPageIsWrappedOnTerminal(t *testing.T) {
	got := startTerminal(t, "xterm", "deploy", "--help").expect("Example:")
	checkHelpWidth(t, got)
	want, _, _ := strings.Cut(commands.find("deploy").helpPage(), "Example:")
	if strings.Join(strings.Fields(got), " ") != strings.Join(strings.Fields(want), " ") {
		t.Errorf("got %s, want the words of %s", got, want)
	}
}
