package child

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// TestLines feeds chunks one second apart and checks that each line has the time of its first chunk.
func TestLines(t *testing.T) {
	long := strings.Repeat("x", logfile.MaxLine)
	for _, tt := range []struct {
		pieces []string
		want   string
	}{
		{[]string{"a\n\nb\r\n"}, "0 a|0 |0 b"},
		{[]string{"a", "b", "\nc\nd", "", "e"}, "0 ab|2 c|2 de"},
		{[]string{"a\r", "\n", "\n"}, "0 a|2 "},
		{[]string{"a\n", "b\n"}, "0 a|1 b"},
		{[]string{long, "\n" + long, "yz\nb"}, "0 " + long + "|1 " + long + "|1 yz|2 b"},
		{[]string{long + long + "y"}, "0 " + long + "|0 " + long + "|0 y"},
		{nil, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got []string
			begin := time.Now()
			l := &lineSplitter{emit: func(at time.Time, line []byte) {
				got = append(got, fmt.Sprintf("%.0f %s", at.Sub(begin).Seconds(), line))
			}}
			for _, piece := range tt.pieces {
				l.consume([]byte(piece))
				time.Sleep(time.Second)
			}
			l.end()
			l.end()
			if text := strings.Join(got, "|"); text != tt.want {
				t.Errorf("%.50q: got %.200q, want %.200q", tt.pieces, text, tt.want)
			}
		})
	}
}

// Log files get complete, timestamped lines, while events get the raw chunks.
func TestFormattedLog(t *testing.T) {
	raw := make(chan string, 10)
	var pid int // The program may have exited before start returns.
	b := newBench(t, func(c *Config) {
		c.Notify = func(change process.Change) {
			if change.Info.State == process.Running {
				pid = change.Info.PID
			}
		}
		c.Node, c.Spec.Command = "n1", `/bin/sh -c "printf 'one\ntwo'; printf bye >&2"`
		c.Spec.Stdout.Format, c.Spec.Stderr.Format = process.FormatJSON, process.FormatTime
		c.Spec.Stdout.Copies = []string{filepath.Join(filepath.Dir(c.Spec.Stdout.File), "copy")}
		c.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) { raw <- string(data) }
		c.Spec.Hooks[process.PostStop], c.Spec.HookTimeout = "/bin/echo after", time.Minute
	})
	b.start()
	b.await(process.Exited)
	wait.Until(t, waitTimeout, "the output of the program and its hook in all three files", func() bool {
		return strings.Count(b.read("out"), "\n") == 3 && strings.Count(b.read("copy"), "\n") == 3 && b.read("err") != ""
	})
	var texts []string
	for line := range strings.Lines(b.read("out")) {
		var e logfile.Entry
		if err := json.Unmarshal([]byte(line), &e); err != nil || time.Since(e.Time) > time.Minute || e.Node != "n1" ||
			e.Name != "g:p" || e.Stream != "stdout" {
			t.Errorf("%s: %v", line, err)
		}
		texts = append(texts, fmt.Sprint(e.Text, " ", e.PID == pid))
	}
	if got := strings.Join(texts, ", "); got != "one true, two true, after false" {
		t.Error(got)
	}
	if b.read("copy") != b.read("out") {
		t.Errorf("the copy has %q", b.read("copy"))
	}
	if got := b.read("err"); !regexp.MustCompile(`^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z bye\n$`).MatchString(got) {
		t.Errorf("%q", got)
	}
	if a, b := <-raw, <-raw; a+b != "one\ntwobye" && a+b != "byeone\ntwo" {
		t.Errorf("events have %q, %q", a, b)
	}
}
