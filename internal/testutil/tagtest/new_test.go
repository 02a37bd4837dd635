package tagtest

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// endingVariable makes TestNoProcessSurvives the inner test, and says how that test ends.
const endingVariable = "TAGTEST_ENDING"

// TestNoProcessSurvives runs an inner test binary that leaves a process behind and ends in various ways.
func TestNoProcessSurvives(t *testing.T) {
	if ending := os.Getenv(endingVariable); ending != "" {
		leaveProcessBehind(t, ending)
		return
	}
	for ending, want := range map[string]string{
		"return":  "was left behind: sleep 1000",
		"failure": "failed on purpose",
		"panic":   "panic: on purpose",
		"timeout": "test timed out",
		"kill":    "signal: killed",
	} {
		t.Run(ending, func(t *testing.T) {
			t.Parallel()
			marker := fmt.Sprintf("TAGTEST_MARKER=%d-%s", os.Getpid(), ending)
			defer Kill(t, marker, killTimeout)
			cmd := exec.Command(os.Args[0], "-test.run=^TestNoProcessSurvives$")
			if ending == "timeout" {
				cmd.Args = append(cmd.Args, "-test.timeout=2s")
			}
			cmd.Env = append(os.Environ(), endingVariable+"="+ending, marker)
			out, err := cmd.CombinedOutput()
			if got := fmt.Sprint(string(out), err); err == nil || !strings.Contains(got, want) {
				t.Errorf("got %s, want a failure with %q", got, want)
			}
			wait.Until(t, killTimeout, "no process is left", func() bool { return len(Find(marker)) == 0 })
		})
	}
}

func leaveProcessBehind(t *testing.T, ending string) {
	tag := New(t)
	cmd := exec.Command("sleep", "1000")
	cmd.Env = append(os.Environ(), tag)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, killTimeout, "the process has its environment", func() bool { return len(Find(tag)) == 1 })
	switch ending {
	case "return":
		return
	case "failure":
		t.Fatal("failed on purpose")
	case "panic":
		go panic("on purpose") // No cleanup function runs after a panic in another goroutine.
	case "kill":
		syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	<-time.After(time.Minute)
}
