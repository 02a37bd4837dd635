package ctl

import (
	goflag "flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var updateTranscripts = goflag.Bool("update", false, "rewrite the transcripts in testdata")

// TestTranscripts compares this client with transcripts that were recorded with supervisorctl of Supervisor
// 4.2.5 and supvisorsctl of Supvisors 0.19. They cover a busy server, a busy cluster, and servers that are
// shutting down, empty or failing.
//
// This client differs from the recordings in these points:
//
//   - A start that ends with FAILED is printed like other faults.
//   - "help x" reports an unknown command only once.
//   - A statistics period of 0 is an invalid argument.
//   - forget_instance, reread_rules and --rolling are additions.
//   - help and unknown commands print additional text on standard error.
//
// In a transcript, "$ ARGUMENTS < INPUT" starts a run, where | separates the input lines. The output follows:
// "! " marks standard error, and a backslash marks a missing final newline. Last come the exit status and the
// calls that the server received, except those in unrecorded.
func TestTranscripts(t *testing.T) {
	for _, name := range []string{"supervisor", "cluster", "closing", "empty", "failing"} {
		server := newFake(t, loadReplies(t, name+".json"))
		path := filepath.Join("testdata", name+".txt")
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var all strings.Builder
		for _, want := range splitRuns(string(text)) {
			line, _, _ := strings.Cut(want, "\n")
			got := transcribe(t, server, line)
			all.WriteString(got)
			if got != want && !*updateTranscripts {
				t.Errorf("%s: got\n%swant\n%s", name, got, want)
			}
		}
		if *updateTranscripts {
			if err := os.WriteFile(path, []byte(all.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// splitRuns cuts a transcript before each line that starts with "$ ".
func splitRuns(text string) []string {
	var runs []string
	for _, line := range strings.SplitAfter(text, "\n") {
		if strings.HasPrefix(line, "$ ") {
			runs = append(runs, "")
		}
		if len(runs) > 0 {
			runs[len(runs)-1] += line
		}
	}
	return runs
}

// probes lists the methods that the client tries with any arguments, and that Supervisor lacks.
var probes = []string{
	"ops.replicas", "ops.start", "ops.stop", "ops.restart", "ops.progress", "ops.apps", "ops.why",
	"ops.getSequenceResult", "ops.unsaved", "ops.start_application",
}

// unrecorded lists the calls that transcripts omit: the version checks, and the methods that the original
// servers lack.
var unrecorded = []string{"supervisor.getVersion []", "supvisors.get_api_version []", "supvisors.get_rules_problems []",
	`ops.updateGroup ["changed"]`, `ops.updateGroup ["gone"]`, `ops.updateGroup ["stuck"]`,
	"ops.info []", "ops.locate []", "ops.getJobs []", "ops.plan [[{loaded true}]]", "supvisors.get_process_reasons []",
	"supvisors.get_instance_reasons []", "ops.doctor [[{merged true}]]", "ops.fleet []"}

// transcribe runs the command from a line of a transcript, and returns the result in the format of a
// transcript.
func transcribe(t *testing.T, server *fake, line string) string {
	t.Helper()
	command, input, _ := strings.Cut(line[1:], " < ")
	r := runWith(t, strings.ReplaceAll(input, "|", "\n"),
		append([]string{"-s", server.url}, strings.Fields(command)...)...)
	var b strings.Builder
	b.WriteString(line + "\n" + r.out)
	if r.out != "" && !strings.HasSuffix(r.out, "\n") {
		b.WriteString("\\\n")
	}
	for l := range strings.Lines(r.errOut) {
		b.WriteString("! " + l)
	}
	fmt.Fprintf(&b, "(exit %d)\n", r.exit)
	for _, call := range server.takeCalls() {
		isProbe := slices.Contains(probes, strings.Fields(call)[0]) || strings.Contains(call, `"ops.unsaved", []`)
		if !slices.Contains(unrecorded, call) && !isProbe {
			fmt.Fprintf(&b, "(%s)\n", call)
		}
	}
	b.WriteString("\n")
	return strings.NewReplacer(server.url, "URL", strconv.Itoa(server.port), "PORT").Replace(b.String())
}
