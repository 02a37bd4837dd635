package ctl

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

func TestEquivalentsAreValid(t *testing.T) {
	for _, e := range equivalents {
		for phrase := range strings.SplitSeq(e.typed, ",") {
			if got := lookUpEquivalent(phrase); got != e.ours {
				t.Errorf("%q stands for both %q and %q", phrase, got, e.ours)
			}
		}
		words := strings.Fields(e.ours)
		if words[0] == "supvisors" && subcommand.Find(words[1]) != nil {
			continue
		}
		cmd, args := commands.resolve(words)
		if cmd == nil {
			t.Fatalf("%q is no command", e.ours)
		}
		if in, err := cmd.parse(args); err != nil || in.findUsageError() != nil {
			t.Errorf("%q has invalid arguments", e.ours)
		}
	}
}

func TestWordsOfOtherTools(t *testing.T) {
	server := newDaemonWithoutNames(t)
	for line, want := range map[string]string{
		"ps -a":               "mean status?",
		"exec shop sh":        "mean run APP -- COMMAND?",
		"app exec sh":         "mean run APP -- COMMAND?",
		"destroy shop":        "mean undeploy APP?",
		"apps:destroy shop":   "mean undeploy APP?",
		"check":               "mean supvisors check?",
		"cluster init":        "mean supvisors cluster init?",
		"ps:scale web=2":      "mean scale?",
		"config:set A=b":      "mean secret set APP NAME?",
		"secret unset shop A": "mean secret rm APP NAME?",
		"daemon-reload":       "mean update?",
		"reload shop":         "mean restart --rolling NAME?",
		"run shop ls -l":      "run APP -- COMMAND",
		"logs -a shop":        "as an argument",
		"deploy --app=shop":   "in supvisors.conf",
		"deploy -d staging":   "--context NAME",
	} {
		got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
		if !strings.Contains(got.errOut, want) || got.exit == exitSuccess {
			t.Errorf("%s: got %+v, want a failure with %q", line, got, want)
		}
	}
}

func TestRemoveSuggestsUndeploy(t *testing.T) {
	for version, want := range []bool{false, true} {
		server := newFake(t, map[string]any{"ops.apps": []any{map[string]any{"name": "shop", "version": version}}})
		if got := runWith(t, "", "-s", server.url, "remove", "shop"); strings.Contains(got.errOut, "undeploy shop") != want {
			t.Errorf("version %d: got %+v, want a hint = %v", version, got, want)
		}
	}
}
