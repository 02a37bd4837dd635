package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

const probe = `package probe
import "testing"
func TestGood(t *testing.T) { t.Log("not to be seen") }
func TestBad(t *testing.T) { t.Run("part", func(t *testing.T) { t.Error("wrong") }) }
func TestRoot(t *testing.T) { t.Log("a log"); t.Skip("needs root") }
func TestParts(t *testing.T) { t.Run("one", func(t *testing.T) { t.Skip("needs root") }) }
func TestTool(t *testing.T) { t.Skip("needs a tool: sudo apt-get install tool") }
func TestLong(t *testing.T) { t.Skip("for make nightly ONLY=faults") }
func TestKernel(t *testing.T) { t.Skip("the kernel cannot:\nENOSYS") }
func TestZ(t *testing.T) { panic("the end") }
`

const wanted = `--- FAIL: TestBad/part (0.00s)
    probe_test.go:4: wrong
--- FAIL: TestBad (0.00s)
--- FAIL: TestZ (0.00s)
panic: the end
FAIL	probe

failed:
  go test -count=1 -run '^(TestBad|TestZ)$' ./probe

skipped:
  for make nightly ONLY=faults
    make nightly ONLY=faults
  needs a tool: sudo apt-get install tool
    sudo apt-get install tool && go test -count=1 -run '^(TestTool)$' ./probe
  needs root
    go test -count=1 -exec "sudo env PATH=$PATH" -run '^(TestParts|TestRoot)$' ./probe
  the kernel cannot: ENOSYS
    go test -count=1 -run '^(TestKernel)$' ./probe

2 passed, 3 failed, 5 skipped in 1m30s
`

func TestReport(t *testing.T) {
	dir := t.TempDir()
	err := errors.Join(os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module probe\n"), 0o644),
		os.WriteFile(filepath.Join(dir, "probe_test.go"), []byte(probe), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	r := newReport(&got)
	cmd := exec.Command("go", "test", "-json")
	cmd.Dir = dir
	out, _ := cmd.Output() // The error is expected, because one of the tests fails on purpose.
	if err := r.read(strings.NewReader(string(out))); err != nil {
		t.Fatal(err)
	}
	r.printSummary(90 * time.Second)
	text := regexp.MustCompile(`(?s) \[recovered.*?(\nFAIL\tprobe)\t\S+`).ReplaceAllString(got.String(), "$1")
	if text != wanted {
		t.Errorf("got\n%s\nwanted\n%s", text, wanted)
	}
}

func TestSummaryNamesBrokenPackage(t *testing.T) {
	var got strings.Builder
	r := newReport(&got)
	r.add(event{Action: "fail", Package: module + "rpc"})
	r.printSummary(time.Second)
	want := "\n0 passed, 0 failed, 0 skipped in 1s\nFAIL: these packages did not build or did not finish: rpc\n"
	if got.String() != want {
		t.Errorf("got %q, want %q", got.String(), want)
	}
}

func TestSummaryHidesSkippedTests(t *testing.T) {
	var got strings.Builder
	r := newReport(&got)
	r.hidesSkipped = true
	r.add(event{Action: "skip", Package: module + "rpc", Test: "TestSlow"})
	r.printSummary(time.Second)
	lines := strings.Split(strings.TrimSpace(got.String()), "\n")
	if len(lines) != 2 || lines[0] != "0 passed, 0 failed, 1 skipped in 1s" || !strings.Contains(lines[1], "test-system") {
		t.Errorf("got %q, want the counts and one line about the skipped tests", lines)
	}
}
