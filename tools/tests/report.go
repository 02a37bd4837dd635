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

// test names a test; that of a package is "".
type test struct{ pkg, name string }

// report collects what tests print until it is known how they end.
type report struct {
	to      io.Writer
	printed map[test]string
	passed  int
	failed  []test
	broken  []string          // packages that failed although none of their tests did
	skipped map[string][]test // by reason
}

func newReport(to io.Writer) *report {
	return &report{to: to, printed: map[test]string{}, skipped: map[string][]test{}}
}

// progress finds the lines that tell only how far a test is.
var progress = regexp.MustCompile(
	`^=== (RUN|PAUSE|CONT|NAME) |^(ok|\?) .*\[no test(s to run| files)\]|^(PASS|FAIL|exit status \d+)\n`)

func (r *report) add(e event) {
	t := test{pkg: strings.TrimPrefix(e.Package, module), name: e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.to, e.Output)
	case "output":
		if !progress.MatchString(e.Output) {
			r.printed[t] += e.Output
		}
	case "skip":
		if reason := reasonOf(r.printed[t]); t.name != "" {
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
			r.unfinished(t.pkg)
			if !slices.ContainsFunc(r.failed, func(failed test) bool { return failed.pkg == t.pkg }) {
				r.broken = append(r.broken, t.pkg)
			}
		}
		fmt.Fprint(r.to, titled(r.printed[t]))
		delete(r.printed, t)
	}
}

// titled moves the line with the name of a failed test before its output.
func titled(printed string) string {
	at := strings.LastIndex("\n"+printed, "\n--- FAIL: ")
	if at < 0 {
		return printed
	}
	title, after, _ := strings.Cut(printed[at:], "\n")
	return title + "\n" + printed[:at] + after
}

// unfinished prints the tests that a panic or the time limit has cut short.
func (r *report) unfinished(pkg string) {
	for t, printed := range r.printed {
		if t.pkg == pkg && t.name != "" {
			fmt.Fprint(r.to, printed)
			delete(r.printed, t)
		}
	}
}

// logged finds the last text that a test has logged. It may have several lines.
var logged = regexp.MustCompile(`(?s)^.*\n? +\w+\.go:\d+: (.*?)\n *--- SKIP`)

// reasonOf returns the text that a test gave to t.Skip.
func reasonOf(printed string) string {
	if found := logged.FindStringSubmatch(printed); found != nil {
		return strings.Join(strings.Fields(found[1]), " ")
	}
	return "no reason given"
}

// end prints the commands for the tests that have failed or were skipped, and then a summary.
func (r *report) end(elapsed time.Duration) {
	if len(r.failed) > 0 {
		fmt.Fprintf(r.to, "\nfailed:\n  %s\n", command("", r.failed))
	}
	if len(r.skipped) > 0 {
		fmt.Fprintln(r.to, "\nskipped:")
	}
	for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
		fmt.Fprintf(r.to, "  %s\n    %s\n", reason, cure(reason, r.skipped[reason]))
	}
	fmt.Fprintf(r.to, "\n%d passed, %d failed, %d skipped in %v\n",
		r.passed, len(r.failed), len(r.allSkipped()), elapsed.Round(time.Second))
	if len(r.broken) > 0 {
		fmt.Fprintf(r.to, "FAIL: these packages did not build or did not finish: %s\n", strings.Join(r.broken, " "))
	}
}

func (r *report) allSkipped() []test {
	return slices.Concat(slices.Collect(maps.Values(r.skipped))...)
}

// install finds the command that installs what a test needs.
var install = regexp.MustCompile(`^needs .*: ((?:sudo|pip) .*)$`)

// cure is the command that runs tests in spite of the reason why they were skipped.
func cure(reason string, tests []test) string {
	if reason == "needs root" {
		return command(` -exec "sudo env PATH=$PATH"`, tests)
	}
	if special, found := strings.CutPrefix(reason, "for "); found {
		return special
	}
	if found := install.FindStringSubmatch(reason); found != nil {
		return found[1] + " && " + command("", tests)
	}
	return command("", tests)
}

// command runs tests again, whatever go test remembers of them.
func command(flags string, tests []test) string {
	pattern, folders := selectTests(tests)
	return fmt.Sprintf("go test -count=1%s -run '%s' %s", flags, pattern, strings.Join(folders, " "))
}
