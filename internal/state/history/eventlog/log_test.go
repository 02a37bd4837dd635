package eventlog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// logCapture collects log output, one line per message.
type logCapture struct {
	mu  sync.Mutex
	all strings.Builder
}

func (w *logCapture) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.all.Write(p)
}

func (w *logCapture) count(text string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.all.String(), text)
}

// open opens a log that is closed at the end of the test, and also returns its captured log output.
func open(t testing.TB, path string, limits Limits) (*Log, *logCapture) {
	t.Helper()
	var w logCapture
	l := Open(path, limits, slog.New(slog.NewTextHandler(&w, nil)))
	t.Cleanup(func() { l.Close() })
	return l, &w
}

func newPath(t testing.TB) string { return filepath.Join(t.TempDir(), "journal.jsonl") }

// numbered returns a record that is unique for n, so that it never counts as flapping.
func numbered(n int) Record {
	return Record{Code: "code", Message: fmt.Sprintf("event %d", n), Source: Node{ID: fmt.Sprint(n)}}
}

// read returns the selected records and checks that they are in order.
func read(t testing.TB, l *Log, sel *Selection) []Record {
	t.Helper()
	var out []Record
	for r := range l.Select(sel, time.Time{}) {
		if n := len(out); n > 0 && out[n-1].ID >= r.ID {
			t.Fatalf("record %d comes after %d", r.ID, out[n-1].ID)
		}
		out = append(out, r)
	}
	return out
}

func ids(records []Record) []uint64 {
	out := make([]uint64, len(records))
	for i, r := range records {
		out[i] = r.ID
	}
	return out
}

func flush(t testing.TB, l *Log) {
	t.Helper()
	if err := l.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// blockDisk simulates a hung disk until release is called. The log must have a record.
func blockDisk(l *Log) (release func()) {
	answer, stands := make(chan struct{}), make(chan struct{})
	go l.file.Compact(func([]byte) bool {
		select {
		case <-stands:
		default:
			close(stands)
			<-answer
		}
		return true
	})
	<-stands
	return func() { close(answer) }
}

func TestNumbersGoOnAfterClose(t *testing.T) {
	path := newPath(t)
	var want []uint64
	for range 3 {
		l, w := open(t, path, Limits{})
		for range 5 {
			want = append(want, l.Append(numbered(len(want))))
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		if err := l.Close(); err != nil {
			t.Errorf("closed again: %v", err)
		}
		if n := w.count("msg"); n > 0 {
			t.Errorf("an orderly life is talked about: %s", w.all.String())
		}
	}
	l, _ := open(t, path, Limits{})
	if got := ids(read(t, l, nil)); !slices.Equal(got, want) || want[0] != 1 || want[14] != 15 {
		t.Errorf("got %v, given were %v, want 1 to 15", got, want)
	}
	for i, r := range read(t, l, nil) {
		if r.Message != numbered(i).Message || r.Source != numbered(i).Source || time.Since(r.Time) > time.Minute {
			t.Errorf("record %d is %+v", i, r)
		}
	}
}

func TestNumbersGoOnAfterEverythingIsGone(t *testing.T) {
	for _, c := range []struct {
		name  string
		empty func(t *testing.T, l *Log)
	}{
		{"deleted", func(t *testing.T, l *Log) {
			if n, err := l.DeleteSelected(t.Context(), nil); n != 20 || err != nil {
				t.Errorf("deleted %d, %v", n, err)
			}
		}},
		{"pruned", func(t *testing.T, l *Log) {
			if n, err := l.Prune(t.Context(), time.Now()); n != 20 || err != nil {
				t.Errorf("pruned %d, %v", n, err)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := newPath(t)
			l, _ := open(t, path, Limits{})
			for n := range 20 {
				l.Append(numbered(n))
			}
			c.empty(t, l)
			if got := read(t, l, nil); len(got) > 0 {
				t.Errorf("there still is %v", ids(got))
			}
			l.Close()
			l, _ = open(t, path, Limits{})
			if id := l.Append(numbered(0)); id != 21 {
				t.Errorf("the next number is %d, want 21", id)
			}
		})
	}
}

func TestAppendSyncIsOnDisk(t *testing.T) {
	l, _ := open(t, newPath(t), Limits{})
	for n := range 20 {
		id, err := l.AppendSync(t.Context(), numbered(n))
		if err != nil {
			t.Fatal(err)
		}
		if got := read(t, l, nil); len(got) != n+1 || got[n].ID != id {
			t.Fatalf("after %d there are %v", id, ids(got))
		}
	}
}

func TestAppendSyncOfMany(t *testing.T) {
	l, _ := open(t, newPath(t), Limits{})
	var all sync.WaitGroup
	for g := range 8 {
		all.Go(func() {
			for n := range 20 {
				if _, err := l.AppendSync(t.Context(), numbered(g*20+n)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	if got := read(t, l, nil); len(got) != 160 || got[0].ID != 1 || got[159].ID != 160 {
		t.Errorf("got %v", ids(got))
	}
}

func TestAppendSyncGivesUp(t *testing.T) {
	l, _ := open(t, filled(t, 1), Limits{})
	release := blockDisk(l)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if _, err := l.AppendSync(ctx, numbered(1)); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
	if err := l.Flush(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("flush: got %v", err)
	}
	release()
	flush(t, l)
	if got := read(t, l, nil); len(got) != 2 {
		t.Errorf("got %v", ids(got))
	}
}

func TestClosedLog(t *testing.T) {
	l, _ := open(t, newPath(t), Limits{})
	l.Close()
	if id := l.Append(numbered(1)); id != 0 || l.Lost() != 1 {
		t.Errorf("append gave %d, %d lost", id, l.Lost())
	}
	if _, err := l.AppendSync(t.Context(), numbered(1)); !errors.Is(err, ErrClosed) {
		t.Errorf("append: %v", err)
	}
	if err := l.Flush(t.Context()); !errors.Is(err, ErrClosed) {
		t.Errorf("flush: %v", err)
	}
	if _, err := l.DeleteSelected(t.Context(), nil); !errors.Is(err, ErrClosed) {
		t.Errorf("delete: %v", err)
	}
}

// TestBatches asserts when records reach the disk.
func TestBatches(t *testing.T) {
	path := newPath(t)
	synctest.Test(t, func(t *testing.T) {
		l, _ := open(t, path, Limits{})
		defer l.Close()
		expect := func(when string, records int) {
			t.Helper()
			synctest.Wait()
			if n := len(read(t, l, nil)); n != records {
				t.Errorf("%s: %d records are on disk, want %d", when, n, records)
			}
		}
		l.Append(numbered(0))
		time.Sleep(60 * time.Millisecond)
		l.Append(numbered(1))
		l.Append(numbered(2))
		time.Sleep(39 * time.Millisecond)
		expect("99 ms after the first", 0)
		time.Sleep(2 * time.Millisecond)
		expect("101 ms after the first", 3)
		time.Sleep(time.Hour)
		expect("long after", 3)
		for n := range batchSize - 1 {
			l.Append(numbered(n))
		}
		expect("one less than a batch", 3)
		l.Append(numbered(batchSize))
		expect("a batch", 3+batchSize)
		l.Append(numbered(0))
		if _, err := l.AppendSync(t.Context(), numbered(1)); err != nil {
			t.Fatal(err)
		}
		expect("one that is waited for", 5+batchSize)
		l.Append(numbered(0))
		l.Close()
		l, _ = open(t, path, Limits{})
		if n := len(read(t, l, nil)); n != 6+batchSize {
			t.Errorf("%d records after closing", n)
		}
		l.Close()
	})
}

func TestOverflowIsCountedAndToldOnce(t *testing.T) {
	l, w := open(t, filled(t, 1), Limits{Count: 3 * maxPending})
	release := blockDisk(l)
	lastID, refused := 0, 0
	for n := 0; refused < 1000; n++ {
		if l.Append(numbered(n)) != 0 {
			lastID++
		} else {
			refused++
		}
	}
	if lastID < maxPending || lastID > 2*maxPending {
		t.Errorf("%d were taken while the disk stood still, want %d and a batch", lastID, maxPending)
	}
	if _, err := l.AppendSync(t.Context(), numbered(0)); !errors.Is(err, ErrOverflow) {
		t.Errorf("append while there is no room: %v", err)
	}
	if l.Lost() != 1000 {
		t.Errorf("%d are counted as lost, want 1000", l.Lost())
	}
	release()
	flush(t, l)
	if n := len(read(t, l, parse(t, "event_code=code"))); n != lastID+1 {
		t.Errorf("%d are on disk, %d were taken", n, lastID)
	}
	// The next batch detects that the losses have ended, and the batch after it contains the report.
	for range 3 {
		if _, err := l.AppendSync(t.Context(), numbered(0)); err != nil {
			t.Fatal(err)
		}
	}
	got := read(t, l, &Selection{conditions: map[string][]condition{"event_code": {parseCondition(CodeDatabaseError)}}})
	if len(got) != 1 || got[0].Message != "1000 events could not be logged" || got[0].Severity != Error {
		t.Errorf("the log tells %+v", got)
	}
	if a, b := w.count("is dropping events"), w.count("has lost events"); a != 1 || b != 1 {
		t.Errorf("told %d and %d times, want once each:\n%s", a, b, w.all.String())
	}
}

// TestFullDisk temporarily replaces the log file with /dev/full.
func TestFullDisk(t *testing.T) {
	l, w := open(t, newPath(t), Limits{})
	before, err := l.AppendSync(t.Context(), numbered(0))
	if err != nil {
		t.Fatal(err)
	}
	swap := func(do ...error) {
		t.Helper()
		if err := errors.Join(append(do, l.file.Close())...); err != nil {
			t.Fatal(err)
		}
	}
	swap(os.Rename(l.path, l.path+".aside"), os.Symlink("/dev/full", l.path))
	failures := 0
	for range 3 {
		if _, err := l.AppendSync(t.Context(), numbered(1)); errors.Is(err, syscall.ENOSPC) {
			failures++
		}
	}
	if failures != 3 || l.Lost() != 3 {
		t.Fatalf("%d appends failed, %d are counted as lost", failures, l.Lost())
	}
	swap(os.Remove(l.path), os.Rename(l.path+".aside", l.path))
	after, err := l.AppendSync(t.Context(), numbered(1))
	if err != nil || after <= before {
		t.Fatalf("with space again: %d, %v", after, err)
	}
	for range 2 {
		if _, err := l.AppendSync(t.Context(), numbered(2)); err != nil {
			t.Fatal(err)
		}
	}
	if w.count("is dropping events") != 1 || w.count("has lost events") != 1 || w.count("count=3") != 1 {
		t.Errorf("told:\n%s", w.all.String())
	}
	if got := read(t, l, nil); len(got) != 5 || got[0].ID != before {
		t.Errorf("got %v", ids(got))
	}
}

// TestNumbersRunOut makes the mark file unwritable. It checks that no unreserved ID is assigned, and that the
// log recovers once the file is writable again.
func TestNumbersRunOut(t *testing.T) {
	path := newPath(t)
	inTheWay := markPath(path) + ".tmp"
	synctest.Test(t, func(t *testing.T) {
		l, w := open(t, path, Limits{Count: 1 << 30})
		if err := os.MkdirAll(filepath.Join(inTheWay, "x"), 0o700); err != nil {
			t.Fatal(err)
		}
		var last uint64
		for n := range 2 * reserveStep {
			if id := l.Append(numbered(n)); id != 0 {
				last = id
			}
			if n%1000 == 0 {
				flush(t, l)
			}
		}
		if last != reserveStep || l.Lost() != reserveStep {
			t.Errorf("the last number is %d, %d lost; %d were reserved", last, l.Lost(), reserveStep)
		}
		if err := os.RemoveAll(inTheWay); err != nil {
			t.Fatal(err)
		}
		time.Sleep(retryDelay)
		synctest.Wait()
		if id := l.Append(numbered(0)); id <= reserveStep {
			t.Errorf("once there is a way again: %d", id)
		}
		time.Sleep(retryDelay)
		synctest.Wait()
		// The count includes one record that reports the losses.
		if n := len(read(t, l, nil)); n != reserveStep+2 {
			t.Errorf("%d records", n)
		}
		for _, text := range []string{"cannot reserve record IDs", "is dropping events", "has lost events"} {
			if w.count(text) != 1 {
				t.Errorf("told:\n%s", w.all.String())
			}
		}
		l.Close()
	})
}

func TestFilesAreTheOwners(t *testing.T) {
	path := filled(t, 1)
	for _, name := range []string{path, markPath(path)} {
		if got := mode(t, name); got != 0o600 {
			t.Errorf("%s has mode %v", name, got)
		}
	}
}

func TestRecordsThatAreRefused(t *testing.T) {
	l, _ := open(t, newPath(t), Limits{})
	for n, r := range []Record{{Severity: 9, Source: Node{}}, {Source: Node{ID: strings.Repeat("x", maxRecord)}}} {
		if id := l.Append(r); id != 0 || l.Lost() != uint64(2*n+1) {
			t.Errorf("record %d: number %d, %d lost", n, id, l.Lost())
		}
		if _, err := l.AppendSync(t.Context(), r); err == nil {
			t.Errorf("record %d is logged", n)
		}
		l.Append(Record{Severity: -1})
	}
	flush(t, l)
	if got := read(t, l, nil); len(got) > 0 && got[0].Code != CodeDatabaseError {
		t.Errorf("got %+v", got)
	}
}

// TestWithheld checks that a log that is inaccessible or locked by another process works in memory and logs the
// reason.
func TestWithheld(t *testing.T) {
	for _, c := range []struct {
		name  string
		harm  func(t *testing.T, path string)
		says  string
		there int // there is the expected number of earlier records.
	}{
		{"in use", func(t *testing.T, path string) { open(t, path, Limits{}) }, "in use by another process", 0},
		{"no directory", func(t *testing.T, path string) {
			if err := os.RemoveAll(filepath.Dir(path)); err != nil {
				t.Fatal(err)
			}
		}, "no such file or directory", 0},
		{"a directory that others may write", func(t *testing.T, path string) {
			if err := os.Chmod(filepath.Dir(path), 0o777); err != nil {
				t.Fatal(err)
			}
		}, "is writable by other users", 0},
		{"the mark cannot be written", func(t *testing.T, path string) {
			if err := errors.Join(os.Remove(markPath(path)),
				os.MkdirAll(markPath(path)+".tmp/in the way", 0o700)); err != nil {
				t.Fatal(err)
			}
		}, "directory not empty", 10},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filled(t, 10)
			c.harm(t, path)
			begin := time.Now()
			l, w := open(t, path, Limits{})
			if d := time.Since(begin); d > 5*time.Second {
				t.Errorf("it took %v", d)
			}
			if w.count("kept in memory until the daemon ends") != 1 || w.count(c.says) == 0 {
				t.Errorf("told: %s", w.all.String())
			}
			id, err := l.AppendSync(t.Context(), numbered(10))
			if err != nil || id < 1e12 {
				t.Errorf("append: %d, %v", id, err)
			}
			if got := read(t, l, nil); len(got) != c.there+1 {
				t.Errorf("got %v", ids(got))
			}
			if err := l.Close(); err != nil {
				t.Error(err)
			}
			if kept := damagedFiles(t, path); len(kept) > 0 {
				t.Errorf("this is no damage: %v", kept)
			}
		})
	}
}

// TestBroughtToDisk checks that Close writes an in-memory log to a disk that has recovered.
func TestBroughtToDisk(t *testing.T) {
	path := filled(t, 10)
	in := markPath(path) + ".tmp/in the way"
	if err := os.MkdirAll(in, 0o700); err != nil {
		t.Fatal(err)
	}
	l, _ := open(t, path, Limits{})
	last := l.Append(numbered(10))
	if err := os.RemoveAll(filepath.Dir(in)); err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l, w := open(t, path, Limits{})
	if got := read(t, l, nil); len(got) != 11 || got[10].ID != last || w.all.Len() > 0 {
		t.Errorf("got %v, told: %s", ids(got), w.all.String())
	}
	if next := l.Append(numbered(11)); next != last+1 {
		t.Errorf("%d comes after %d", next, last)
	}
}
