package logfile

import (
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func markAt(file uint64, offset int64, at time.Time, pid int) Mark {
	return Mark{File: file, Offset: offset, Time: at, PID: pid}
}

func TestMarks(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "a.log")
	if err := os.WriteFile(log, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	begin := time.UnixMicro(1_700_000_000_000_000)
	m := OpenTimeIndex(filepath.Join(dir, "marks"), slog.New(slog.DiscardHandler))
	l := m.ForLog(log)
	for i, after := range []time.Duration{0, 100 * time.Microsecond, 2 * time.Millisecond} {
		l.Add(markAt(7, int64(10*i), begin.Add(after), 42))
	}
	m.Cutoff()
	l.Add(markAt(7, 30, begin.Add(2*time.Millisecond), 42))
	l.Add(markAt(8, 0, begin.Add(3*time.Millisecond), 43))
	m.ForLog(filepath.Join(dir, "gone.log")).Add(markAt(9, 0, begin, 1))
	m.Close()
	l.Add(markAt(8, 5, begin.Add(time.Hour), 43)) // A mark added after Close is ignored.
	m = OpenTimeIndex(m.dir, m.logger)
	got := m.Read(log)
	if len(got) != 2 || len(got[7]) != 3 || got[7][1] != markAt(7, 20, begin.Add(2*time.Millisecond), 42) ||
		got[7][2].Offset != 30 || got[8][0].PID != 43 {
		t.Errorf("got %+v", got)
	}
	if names, err := filepath.Glob(filepath.Join(m.dir, "*")); err != nil || len(names) != 1 {
		t.Errorf("%v, %v: a log that is gone is forgotten", names, err)
	}
	(*LogIndex)(nil).Add(markAt(1, 0, begin, 1))
}

// TestManyMarks checks that old marks are thinned out and the newest marks are all kept.
func TestManyMarks(t *testing.T) {
	dir := t.TempDir()
	m := OpenTimeIndex(dir, slog.New(slog.DiscardHandler))
	defer m.Close()
	l := m.ForLog("/x")
	begin := time.UnixMicro(1_700_000_000_000_000)
	const n = 5 * maxMarks
	for i := range n {
		l.Add(markAt(1, int64(i), begin.Add(time.Duration(i)*time.Second), 1))
		if i%1000 == 0 {
			m.Flush()
		}
	}
	marks := m.Read("/x")[1]
	if len(marks) > maxMarks || len(marks) < maxMarks/2 || marks[0].Offset != 0 || marks[len(marks)-1].Offset != n-1 ||
		marks[len(marks)-100].Offset != n-100 {
		t.Errorf("%d marks, from %+v to %+v", len(marks), marks[0], marks[len(marks)-1])
	}
}

func TestMarksOfRemovedProcesses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir() + "/"
		m := OpenTimeIndex(dir+"marks", slog.New(slog.DiscardHandler))
		defer m.Close()
		want := map[string]int{"released": 1, "discarded": 0, "shared": 2, "gone": 0, "gone-in-use": 1}
		for name := range want {
			m.ForLog(dir + name).Add(markAt(1, 0, time.Now(), 1))
			if strings.HasPrefix(name, "gone") {
				continue
			}
			if err := os.WriteFile(dir+name, nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		otherWriter := m.ForLog(dir + "shared")
		m.Release(dir + "released")
		m.Release(dir + "shared")
		m.Release(dir + "gone")
		m.Discard(dir + "discarded")
		time.Sleep(2 * sweepDelay)
		otherWriter.Add(markAt(1, 10, time.Now(), 2))
		for name, count := range want {
			if got := len(m.Read(dir + name)[1]); got != count {
				t.Errorf("%s has %d marks, want %d", name, got, count)
			}
		}
		if len(m.logs) != 2 {
			t.Errorf("%d logs are in memory, want the 2 in use", len(m.logs))
		}
	})
}

func TestOldestUnusedLogLosesItsMarks(t *testing.T) {
	dir := t.TempDir() + "/"
	m := OpenTimeIndex(dir+"marks", slog.New(slog.DiscardHandler))
	for i := range 10 {
		path := dir + strconv.Itoa(i)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		m.ForLog(path).Add(markAt(1, 0, time.Now(), 1))
	}
	m.Close()
	if err := os.Chtimes(m.name(dir+"7"), time.Time{}, time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	m = OpenTimeIndex(m.dir, m.logger)
	m.maxUnused = 9
	m.Close()
	if got := len(m.listFiles()); got != m.maxUnused || len(m.Read(dir+"7")) > 0 {
		t.Errorf("%d logs have marks, want the newest %d", got, m.maxUnused)
	}
}
