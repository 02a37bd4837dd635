package history

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

var usual = Limits{Bytes: 10 << 20, Days: 30}

func open(t *testing.T, dir string, limits Limits) *Log {
	t.Helper()
	l, err := Open(dir, limits, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// written waits until all pending records are written or the write has failed.
func written(t testing.TB, l *Log) { _ = l.writing.RunNow(t.Context()) }

func texts(records []Record) string {
	var all []string
	for _, r := range records {
		all = append(all, fmt.Sprint(r.ID, r.Text))
	}
	return strings.Join(all, " ")
}

// TestKeptOverRestarts checks that all partitions read as one list and that IDs continue after a clean shutdown
// or a kill.
func TestKeptOverRestarts(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "history")
	l := open(t, dir, usual)
	l.SetNode("n1")
	l.Add(Record{Kind: Daemon, Text: "a"})
	l.Add(Record{Kind: Process, Name: "p", Text: "b"})
	l.Add(Record{Kind: Command, Text: "c"})
	if got := l.Select(Query{}); texts(got) != "1a 2b 3c" || got[0].Node != "n1" || got[1].Time < got[0].Time {
		t.Fatalf("%+v", got)
	}
	// The first log is not closed, as if its daemon had been killed.
	second := open(t, dir, usual)
	second.Add(Record{Kind: Process, Text: "d"})
	second.Close()
	second.Add(Record{Text: "too late"})
	third := open(t, dir, usual)
	defer third.Close()
	third.Add(Record{Kind: Process, Text: "e"})
	for _, tt := range []struct {
		q    Query
		want string
	}{
		{Query{}, "1a 2b 3c 4d 5e"},
		{Query{Limit: 2}, "4d 5e"},
		{Query{After: 3}, "4d 5e"},
		{Query{Limit: 1, Filter: func(r *Record) bool { return r.Kind == Command }}, "3c"},
		{Query{Since: time.Now().Add(time.Hour)}, ""},
		{Query{Until: time.Now().Add(-time.Hour)}, ""},
	} {
		if got := texts(third.Select(tt.q)); got != tt.want {
			t.Errorf("%+v: %s, want %s", tt.q, got, tt.want)
		}
	}
	l.Close()
}

// TestDamage checks that unreadable lines are skipped and that a partial last line is overwritten.
func TestDamage(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, usual)
	l.Add(Record{Kind: Command, Text: "a"})
	l.Add(Record{Kind: Command, Text: "b"})
	l.Close()
	path := l.files.partitions[otherPartition].list[0].path
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.Replace(string(data), `{"id":1`, `{"id":!`, 1)+`{"id":3,"te`),
		0o600); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir, usual)
	defer l.Close()
	l.Add(Record{Kind: Command, Text: "c"})
	if got := texts(l.Select(Query{})); got != "2b 3c" {
		t.Errorf("found %s", got)
	}
}

// TestBounds checks that flapping programs evict only process records and never user actions, even if the
// cluster restarts them.
func TestBounds(t *testing.T) {
	dir := t.TempDir()
	const least = 64 << 10
	l := open(t, dir, Limits{Bytes: least, Days: 30})
	defer l.Close()
	l.Add(Record{Kind: Command, Text: "who did it"})
	const changes = 5000
	for i := range changes {
		r := Record{Kind: Process, Name: fmt.Sprint("flaps", i%1000), Text: strings.Repeat("x", 100)}
		if i%5 == 0 {
			r.Kind, r.API = Master, string(caller.Repair)
		}
		l.Add(r)
		if i%100 == 0 {
			written(t, l)
		}
	}
	found := l.Select(Query{})
	if len(found) < 50 || len(found) > 1000 || found[0].Text != "who did it" || found[len(found)-1].ID != changes+1 {
		t.Errorf("%d records, from %+v", len(found), found[0])
	}
	if size := folderSize(t, dir); size > least {
		t.Errorf("%d bytes of %d", size, least)
	}
}

func folderSize(t *testing.T, dir string) (size int64) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			size += info.Size()
		}
	}
	return size
}

// expectRun checks that the records have consecutive IDs up to last.
func expectRun(t *testing.T, what string, records []Record, last int) {
	t.Helper()
	for i, r := range records {
		if want := last - len(records) + 1 + i; r.ID != want {
			t.Fatalf("%s: record %d of %d has the ID %d, want %d", what, i, len(records), r.ID, want)
		}
	}
}

func TestBurstKeepsTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, limits := t.TempDir(), Limits{Bytes: 64 << 10}
		share := limits.Bytes / 16 * layout[otherPartition].sixteenths
		l := open(t, dir, limits)
		for _, burst := range []int{3000, 1, 7, 100, 3000, 20} {
			for range burst {
				l.Add(Record{Kind: Command, Text: strings.Repeat("x", 150)})
			}
			found := l.Select(Query{})
			expectRun(t, fmt.Sprint("after a burst of ", burst), found, l.Last())
			if size := folderSize(t, dir); size > share || size < share*3/4 || len(found) == 0 {
				t.Errorf("a burst of %d left %d records in %d bytes, want nearly %d bytes", burst, len(found), size, share)
			}
		}
		l.Close()
		reopened := open(t, dir, limits)
		defer reopened.Close()
		if reopened.Last() != l.Last() {
			t.Errorf("the last ID is %d after a restart, want %d", reopened.Last(), l.Last())
		}
	})
}

func TestRecordAboveTheLimitIsKept(t *testing.T) {
	l := open(t, t.TempDir(), Limits{Bytes: 64 << 10})
	defer l.Close()
	long := strings.Repeat("x", maxText)
	for range 3 {
		l.Add(Record{Kind: Refused, Name: long, User: long, Text: long})
	}
	if found := l.Select(Query{}); len(found) != 1 || found[0].ID != 3 {
		t.Errorf("got %d records, want only the newest", len(found))
	}
}

func TestFollowerMissesNothingOfABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := open(t, t.TempDir(), Limits{Bytes: 64 << 10})
		defer l.Close()
		seen := l.Add(Record{Kind: Daemon}).ID
		for _, burst := range []int{50, 3000, 200, 200} {
			for i := range burst {
				l.Add(Record{Kind: []Kind{Command, Process}[i%2], Text: strings.Repeat("x", 150)})
			}
			written(t, l)
		}
		found := l.Select(Query{After: seen})
		expectRun(t, "the follower", found, l.Last())
		if len(found) != l.Last()-seen {
			t.Errorf("the follower got %d records, want %d", len(found), l.Last()-seen)
		}
		time.Sleep(followerGrace + time.Second)
		if late, stored := len(l.Select(Query{After: seen})), len(l.Select(Query{})); late != stored {
			t.Errorf("a late follower got %d records, want the %d in the files", late, stored)
		}
	})
}

func TestFollowerKeepsUpWithAWriter(t *testing.T) {
	// The synctest clock does not advance here, so no record expires on a slow machine.
	synctest.Test(t, func(t *testing.T) {
		const total = 2000
		l := open(t, t.TempDir(), Limits{Bytes: 64 << 10})
		defer l.Close()
		seen := l.Add(Record{Kind: Daemon}).ID
		var writer sync.WaitGroup
		defer writer.Wait()
		writer.Go(func() {
			for i := range total - 1 {
				l.Add(Record{Kind: []Kind{Command, Process}[i%2], Text: strings.Repeat("x", 150)})
				if i%300 == 0 {
					written(t, l)
				}
			}
		})
		for seen < total && l.Wait(t.Context(), seen) == nil {
			found := l.Select(Query{After: seen})
			seen += len(found)
			expectRun(t, "the follower", found, seen)
		}
	})
}

// TestFullDisk checks that a write failure is logged once, and that the records stay readable and are written
// with the next successful write.
func TestFullDisk(t *testing.T) {
	var said strings.Builder
	dir := filepath.Join(t.TempDir(), "h")
	l, err := Open(dir, usual, slog.New(slog.NewTextHandler(&said, nil)))
	if err != nil {
		t.Fatal(err)
	}
	l.Add(Record{Kind: Command, Text: "removed"})
	written(t, l)
	l.Add(Record{Kind: Process, Text: "before"})
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		l.Add(Record{Kind: Command, Text: "held"})
		written(t, l)
	}
	if n := strings.Count(said.String(), "cannot write the history, so it will be incomplete"); n != 1 {
		t.Errorf("told %d times: %s", n, said.String())
	}
	if got := texts(l.Select(Query{})); got != "2before 3held 4held" {
		t.Errorf("found %s while the disk takes nothing", got)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	l.Add(Record{Kind: Command, Text: "new"})
	l.Close()
	l = open(t, dir, usual)
	defer l.Close()
	if got := texts(l.Select(Query{})); got != "2before 3held 4held 5new" {
		t.Errorf("the disk has %s", got)
	}
}

// TestMemory checks that a log without a directory keeps the newest records, and that a flapping program does
// not evict other records.
func TestMemory(t *testing.T) {
	l := open(t, "", usual)
	defer l.Close()
	l.Add(Record{Kind: Command, Text: "stop"})
	for range 3 * maxBuffered {
		l.Add(Record{Kind: Process})
		written(t, l)
	}
	if got := l.Select(Query{}); len(got) != maxBuffered+1 || got[0].Text != "stop" ||
		got[maxBuffered].ID != 3*maxBuffered+1 {
		t.Errorf("%d records, from %+v to %+v", len(got), got[0], got[len(got)-1])
	}
}

func TestWait(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := open(t, dir, usual)
		defer l.Close()
		begun := time.Now()
		time.AfterFunc(time.Minute, func() { l.Add(Record{Text: "a"}) })
		if err := l.Wait(t.Context(), 0); err != nil || time.Since(begun) != time.Minute {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
		if err := l.Wait(t.Context(), 0); err != nil {
			t.Errorf("it is there, and %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := l.Wait(ctx, 1); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("nothing came, and %v", err)
		}
	})
}

func BenchmarkAdd(b *testing.B) {
	l, err := Open(b.TempDir(), usual, slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		l.Add(Record{Kind: Process, Name: "shop:web_01", State: "RUNNING", Text: "shop:web_01 is RUNNING: pid 4711"})
		if i%1000 == 0 {
			written(b, l)
		}
	}
}

// TestLongPast checks that Open reads only the end of the history, regardless of its length.
func TestLongPast(t *testing.T) {
	dir := t.TempDir()
	const size = 32 << 20
	line := `{"id":1,"time":"2000-01-01T00:00:00.000000Z","kind":"command","text":"` + strings.Repeat("x", 1000) +
		"\"}\n"
	for _, name := range []string{"process-000000000001.jsonl", "other-000000000001.jsonl"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Repeat(line, size/len(line))),
			0o600); err != nil {
			t.Fatal(err)
		}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	l := open(t, dir, Limits{Bytes: 1 << 30, Days: 10_000})
	l.Add(Record{Kind: Process, Text: "new"})
	l.Add(Record{Kind: Command, Text: "new"})
	found := l.Select(Query{Limit: 3})
	l.Close()
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; len(found) != 3 || used > size/8 {
		t.Errorf("%d records, %d bytes for a past of %d", len(found), used, 2*size)
	}
}

// TestLongTextIsCutBetweenCharacters adds a text whose last character straddles the size limit.
func TestLongTextIsCutBetweenCharacters(t *testing.T) {
	l := open(t, t.TempDir(), usual)
	defer l.Close()
	prefix := strings.Repeat("a", maxText-1)
	l.Add(Record{Kind: Daemon, Text: prefix + "€"})
	written(t, l)
	if end := strings.TrimPrefix(l.Select(Query{})[0].Text, prefix); end != "…" {
		t.Errorf("the text ends with %q, want only an ellipsis", end)
	}
}
