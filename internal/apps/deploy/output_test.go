package deploy

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestLineSplitter(t *testing.T) {
	long := strings.Repeat("x", maxLine-1) + "ä"
	for _, tc := range []struct {
		name         string
		writes, want []string
	}{
		{"lines in pieces", []string{"a", "b\n\nc"}, []string{"ab", "", "c"}},
		{"CRLF", []string{"a\r", "\nb\r\n"}, []string{"a", "b"}},
		{"a progress bar", []string{"\r10%\r20%\n"}, []string{"10%", "20%"}},
		{"control characters", []string{"\x1b[2J\xff\u202e\n"}, []string{`\x1b[2J?\u202e`}},
		{"a long line", []string{long + "y\n"}, []string{long, "y"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var got []string
			s := lineSplitter{emit: func(lines []string) { got = append(got, lines...) }}
			for _, data := range tc.writes {
				s.write([]byte(data))
			}
			s.flush()
			if !slices.Equal(got, tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestLogKeepsBeginningAndEnd(t *testing.T) {
	log := outputLog{path: filepath.Join(t.TempDir(), "logs", "1.prepare.log")}
	log.add([]string{"first"})
	log.add(slices.Repeat([]string{strings.Repeat("x", 999)}, 5000))
	log.add([]string{"last"})
	if err := log.close(); err != nil {
		t.Fatal(err)
	}
	data, _ := os.ReadFile(log.path)
	got := string(data)
	if !strings.HasPrefix(got, "first\n") || !strings.HasSuffix(got, "\nlast\n") || !strings.Contains(got, "left out") {
		t.Errorf("got %.20q and %d more bytes, want the first line, a remark and the last line", got, len(got))
	}
	if limit := maxLogHead + maxTail + maxLine; len(got) > limit {
		t.Errorf("got %d bytes, want at most %d", len(got), limit)
	}
}

func TestOldLogsAreRemoved(t *testing.T) {
	dir := t.TempDir()
	for number := 1; number <= maxRetainedLogs+2; number++ {
		file, err := createLog(filepath.Join(dir, fmt.Sprintf("%d.prepare.log", number)))
		if err != nil {
			t.Fatal(err)
		}
		file.Close()
	}
	entries, _ := os.ReadDir(dir)
	if len(entries) != maxRetainedLogs || slices.ContainsFunc(entries,
		func(e os.DirEntry) bool { return logNumber(e) < 3 }) {
		t.Errorf("got %v, want the last %d logs", entries, maxRetainedLogs)
	}
}

func TestLiveOutput(t *testing.T) {
	var o liveOutput
	q := outputRequest{Subject: rollout.NewSubject(rollout.Release, "shop"), Number: 2}
	expect := func(want ...string) {
		t.Helper()
		got, _ := o.read(q)
		if !slices.Equal(got.Lines, want) {
			t.Fatalf("got %q, want %q", got.Lines, want)
		}
		q.After = got.Next
	}
	o.add(q.Subject, rollout.Version{Number: 1}, []string{"of another release"})
	expect()
	o.add(q.Subject, rollout.Version{Number: 2}, []string{"a", "b"})
	expect("a", "b")
	expect()
	o.add(q.Subject, rollout.Version{Number: 2}, []string{strings.Repeat("x", maxTail), "c"})
	expect("[1 lines are left out]", "c")
	o.streams = nil // The daemon has restarted.
	o.add(q.Subject, rollout.Version{Number: 2}, []string{"again"})
	expect("again")
}

func TestRollbackHasOutputAtItsEnd(t *testing.T) {
	r := rollout.Rollout{Phase: rollout.RollingBack, StartedNodes: 1}
	r.Nodes = []string{"n1", "n2"}
	r.To.Number = 1
	r.ReusesVersion = true
	if got := nodesWithOutput(r); got != nil {
		t.Errorf("before the end: got %q, want no nodes", got)
	}
	r.Phase = rollout.RolledBack
	if got := nodesWithOutput(r); !slices.Equal(got, []string{"n1"}) {
		t.Errorf("at the end: got %q, want the node that has had its turn", got)
	}
}
