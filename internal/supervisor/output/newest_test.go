package output

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// writeLargeLogs gives the lab three logs of perLog lines each, whose times alternate every 100 lines.
func (l *lab) writeLargeLogs(perLog int) {
	l.t.Helper()
	for turn, name := range []string{"a", "b", "c"} {
		path := filepath.Join(l.dir, name)
		file, err := os.Create(path)
		if err != nil {
			l.t.Fatal(err)
		}
		defer file.Close()
		var text strings.Builder
		for i := range perLog {
			if i%100 == 0 {
				at := begin.Add(time.Duration(i+turn) * time.Second)
				l.marks.ForLog(path).Add(logfile.Mark{File: logfile.ID(file), Offset: int64(text.Len()), Time: at, PID: 7})
			}
			fmt.Fprintln(&text, i)
		}
		if _, err := file.WriteString(text.String()); err != nil {
			l.t.Fatal(err)
		}
		l.logs.Sources = append(l.logs.Sources, Source{Name: name, Stream: "stdout", Path: path})
	}
}

func TestNewestLinesAreTheEndOfAllLines(t *testing.T) {
	const perLog = 2 * maxBatch / lineOverhead
	l := newLab(t)
	l.writeLargeLogs(perLog)
	all := strings.Fields(l.read(Query{Limit: -1}))
	for _, limit := range []int{250, perLog / 3, perLog - 1, 2*perLog + 50, 3 * perLog, 99999999} {
		want, announced := all[max(0, len(all)-limit):], 0
		got := strings.Fields(l.read(Query{Limit: limit, OnCount: func(n int) { announced = n }}))
		if !slices.Equal(got, want) || announced != len(want) {
			t.Errorf("limit %d: got %d lines from %s on, announced as %d; want %d from %s on",
				limit, len(got), got[0], announced, len(want), want[0])
		}
	}
}

func TestNewestLinesAreStreamed(t *testing.T) {
	const perLog = 10 * maxBatch / lineOverhead
	l := newLab(t)
	l.writeLargeLogs(perLog)
	heapBytes := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	before, count := heapBytes(), 0
	err := l.logs.Each(t.Context(), Query{Limit: 99999999}, func(*Line) error {
		count++
		if count > 1 {
			return nil
		}
		if grown := heapBytes() - before; grown > maxBuffered {
			t.Errorf("the search holds %d MiB", grown>>20)
		}
		// A line that is written now comes too late for the result.
		log, err := os.OpenFile(l.logs.Sources[0].Path, os.O_APPEND|os.O_WRONLY, 0)
		if err == nil {
			defer log.Close()
			_, err = log.WriteString("late\n")
		}
		return err
	})
	if err != nil || count != 3*perLog {
		t.Errorf("got %d lines and %v, want %d lines", count, err, 3*perLog)
	}
}
