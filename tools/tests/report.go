package main

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

const module = "github.com/supvisors/supvisors/"

// test identifies a test. An empty name stands for the package as a whole.
type test struct{ pkg, name string }

// report buffers the output of each test until its result is known, and collects the results.
type report struct {
	to      io.Writer
	printed map[test]string
	passed  int
	failed  []test
	broken  []string          // broken lists the packages that failed although none of their tests did.
	skipped map[string][]test // skipped groups the skipped tests by the reason given to t.Skip.
	// hidesSkipped replaces the list of skipped tests with one line, because a later command runs them.
	hidesSkipped bool
}

func newReport(to io.Writer) *report {
	return &report{to: to, printed: map[test]string{}, skipped: map[string][]test{}}
}

// progressPattern matches the status lines of go test, which the report leaves out.
var progressPattern = regexp.MustCompile(
	`^=== (RUN|PAUSE|CONT|NAME) |^(ok|\?) .*\[no test(s to run| files)\]|^(PASS|FAIL|exit status \d+)\n`)

func (r *report) add(e event) {
	t := test{pkg: strings.TrimPrefix(e.Package, module), name: e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.to, e.Output)
	case "output":
		if !progressPattern.MatchString(e.Output) {
			r.printed[t] += e.Output
		}
	case "skip":
		if reason := skipReason(r.printed[t]); t.name != "" {
			r.skipped[reason] = append(r.skipped[reason], t)
		}
		delete(r.printed, t)
	case "pass":
		if t.name == "" {
			fmt.Fprint(r.to, r.printed[t])
		} else {
			r.passed++
		}
		delete(r.printed, t)
	case "fail":
		if t.name != "" {
			r.failed = append(r.failed, t)
		} else {
			r.printUnfinished(t.pkg)
			if !slices.ContainsFunc(r.failed, func(failed test) bool { return failed.pkg == t.pkg }) {
				r.broken = append(r.broken, t.pkg)
			}
		}
		fmt.Fprint(r.to, moveTitleFirst(r.printed[t]))
		delete(r.printed, t)
	}
}

// moveTitleFirst moves the "--- FAIL" line of a test in front of the test's output.
func moveTitleFirst(printed string) string {
	at := strings.LastIndex("\n"+printed, "\n--- FAIL: ")
	if at < 0 {
		return printed
	}
	title, after, _ := strings.Cut(printed[at:], "\n")
	return title + "\n" + printed[:at] + after
}

// printUnfinished prints the output of the tests that a panic or a timeout interrupted.
func (r *report) printUnfinished(pkg string) {
	for t, printed := range r.printed {
		if t.pkg == pkg && t.name != "" {
			fmt.Fprint(r.to, printed)
			delete(r.printed, t)
		}
	}
}

// skipMessagePattern captures the last message that a skipped test logged, which may span several lines.
var skipMessagePattern = regexp.MustCompile(`(?s)^.*\n? +\w+\.go:\d+: (.*?)\n *--- SKIP`)

// skipReason returns the message that a test passed to t.Skip.
func skipReason(printed string) string {
	if found := skipMessagePattern.FindStringSubmatch(printed); found != nil {
		return strings.Join(strings.Fields(found[1]), " ")
	}
	return "no reason given"
}

// printSummary prints the commands that rerun the failed and the skipped tests, followed by the totals.
func (r *report) printSummary(elapsed time.Duration) {
	if len(r.failed) > 0 {
		fmt.Fprintf(r.to, "\nfailed:\n  %s\n", rerunCommand("", r.failed))
	}
	if len(r.skipped) > 0 && !r.hidesSkipped {
		fmt.Fprintln(r.to, "\nskipped:")
		for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
			fmt.Fprintf(r.to, "  %s\n    %s\n", reason, commandForSkipped(reason, r.skipped[reason]))
		}
	}
	fmt.Fprintf(r.to, "\n%d passed, %d failed, %d skipped in %v\n",
		r.passed, len(r.failed), len(r.allSkipped()), elapsed.Round(time.Second))
	if len(r.skipped) > 0 && r.hidesSkipped {
		fmt.Fprintln(r.to, "The skipped tests are slow, or need root or other tools. "+
			"make test-system and make nightly run them.")
	}
	if len(r.broken) > 0 {
		fmt.Fprintf(r.to, "FAIL: these packages did not build or did not finish: %s\n", strings.Join(r.broken, " "))
	}
}

func (r *report) allSkipped() []test {
	return slices.Concat(slices.Collect(maps.Values(r.skipped))...)
}

// skippedForSystemRun returns the skipped tests, without those whose reason names another command than make test-system.
func (r *report) skippedForSystemRun() []test {
	var tests []test
	for reason, skipped := range r.skipped {
		if command, found := strings.CutPrefix(reason, "for "); !found || command == "make test-system" {
			tests = append(tests, skipped...)
		}
	}
	return tests
}

// installPattern captures the installation command in a skip reason.
var installPattern = regexp.MustCompile(`^needs .*: ((?:sudo|pip) .*)$`)

// commandForSkipped returns a shell command that removes the cause of a skip and runs the tests.
func commandForSkipped(reason string, tests []test) string {
	if reason == "needs root" {
		return rerunCommand(` -exec "sudo env PATH=$PATH"`, tests)
	}
	if special, found := strings.CutPrefix(reason, "for "); found {
		return special
	}
	if found := installPattern.FindStringSubmatch(reason); found != nil {
		return found[1] + " && " + rerunCommand("", tests)
	}
	return rerunCommand("", tests)
}

// rerunCommand returns a go test command that runs the tests again, bypassing the test cache.
func rerunCommand(flags string, tests []test) string {
	pattern, folders := selectTests(tests)
	return fmt.Sprintf("go test -count=1%s -run '%s' %s", flags, pattern, strings.Join(folders, " "))
}
