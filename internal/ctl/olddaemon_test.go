package ctl

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/rpc"
)

func TestOldDaemonGetsOneMessage(t *testing.T) {
	type object = map[string]any
	const message = "ERROR: the daemon runs 0.5, and this supervisorctl works only with " + build.Previous + " or later: " +
		"use the supervisorctl of 0.5, or upgrade the daemon as CHANGELOG.md says\n"
	for _, test := range []struct {
		line, method string
		code         int
	}{
		{line: "nodes", method: "ops.nodes", code: rpc.UnknownMethod},
		{line: "token list", method: "ops.token_list", code: rpc.IncorrectParameters},
		{line: "doctor", method: "ops.doctor", code: rpc.IncorrectParameters},
		{line: "pid", method: "supervisor.getPID", code: rpc.UnknownMethod},
	} {
		t.Run(test.line, func(t *testing.T) {
			runAgainst := func(info any) result {
				replies := object{
					"supervisor.getVersion": apiVersion,
					test.method:             object{"fault": []any{test.code, rpc.FaultName(test.code)}},
				}
				if info != nil {
					replies["ops.info"] = info
				}
				return runWith(t, "", append([]string{"-s", newFake(t, replies).url}, strings.Fields(test.line)...)...)
			}
			if got, want := runAgainst(object{"version": "0.5.0"}), (result{errOut: message, exit: exitGeneric}); got != want {
				t.Errorf("with 0.5: got %+v, want %+v", got, want)
			}
			withPython, withPrevious := runAgainst(nil), runAgainst(object{"version": build.Previous + ".0"})
			if withPrevious != withPython || withPython.exit == exitSuccess || strings.Contains(withPython.errOut, "CHANGELOG") {
				t.Errorf("got %+v with the previous release and %+v with Supervisor, want the command's own error from both",
					withPrevious, withPython)
			}
		})
	}
}

// TestReleaseIsAskedOnlyAfterRefusal includes a start that succeeds although the server lacks ops.start.
func TestReleaseIsAskedOnlyAfterRefusal(t *testing.T) {
	replies := loadReplies(t, "supervisor.json")
	replies["supervisor.startProcess"] = true
	replies["supervisor.getPID"] = map[string]any{"fault": []any{rpc.Failed, "FAILED"}}
	server := newFake(t, replies)
	for _, line := range []string{"status", "start web", "pid"} {
		runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
		if calls := server.takeCalls(); len(calls) == 0 || slices.Contains(calls, "ops.info []") {
			t.Errorf("%s: got the calls %q, want some, but not ops.info", line, calls)
		}
	}
}
