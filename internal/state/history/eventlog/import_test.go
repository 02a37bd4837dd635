package eventlog

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// unpacked returns the content of a file in testdata.
func unpacked(t testing.TB, name string) []byte {
	t.Helper()
	file, err := os.Open(filepath.Join("testdata", name+".gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	packed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// inherited installs the database of an earlier release. It returns the path of the log and the records as that
// release reported them.
func inherited(t testing.TB, release string) (path string, told []json.RawMessage) {
	t.Helper()
	path = newPath(t)
	put(t, strings.TrimSuffix(path, ".jsonl")+".db", string(unpacked(t, "events-"+release+".db")))
	put(t, markPath(path), `{"version":1,"reserved":44}`)
	if err := json.Unmarshal(unpacked(t, "events-"+release+".json"), &told); err != nil {
		t.Fatal(err)
	}
	return path, told
}

// checkImported checks that a log starts with the records that an earlier release reported, and returns the
// remaining records.
func checkImported(t testing.TB, l *Log, told []json.RawMessage) []Record {
	t.Helper()
	all := read(t, l, nil)
	for i, want := range told {
		if i == len(all) {
			t.Fatalf("%d of %d records are there", i, len(told))
		}
		if got, err := json.Marshal(all[i]); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("record %d is %s, %v, and was %s", i, got, err, want)
		}
	}
	return all[len(told):]
}

var forever = Limits{Age: 100 * 365 * 24 * time.Hour}

// TestTakenOver checks that the database of an earlier release is imported, also after failed starts.
func TestTakenOver(t *testing.T) {
	for _, release := range []string{"03eda14", "acf45e1"} {
		path, told := inherited(t, release)
		database := strings.TrimSuffix(path, ".jsonl") + ".db"
		var last uint64
		for start := range 4 {
			l, w := open(t, path, forever)
			if more := checkImported(t, l, told); last > 0 && more[len(more)-1].ID != last {
				t.Errorf("%s, start %d: the last record is %d, and was %d", release, start, more[len(more)-1].ID, last)
			}
			id, err := l.AppendSync(t.Context(), numbered(start))
			if err != nil || id != uint64(45+start) {
				t.Errorf("%s, start %d: the next number is %d, %v", release, start, id, err)
			}
			last = id
			if start == 2 {
				l.RemoveLegacyDB()
			}
			if _, err := os.Stat(database); (err == nil) != (start < 2) {
				t.Errorf("%s, start %d: %v", release, start, err)
			}
			if err := l.Close(); err != nil || w.all.Len() > 0 {
				t.Errorf("%s, start %d: %v, told: %s", release, start, err, &w.all)
			}
		}
	}
}

// TestTakenOverDamaged checks that the readable part of a damaged database is imported and that the database is
// preserved.
func TestTakenOverDamaged(t *testing.T) {
	for name, c := range map[string]struct {
		change func([]byte) []byte
		whole  bool
	}{
		"empty":    {func([]byte) []byte { return nil }, false},
		"garbage":  {func([]byte) []byte { return bytes.Repeat([]byte("garbage "), 5000) }, false},
		"one meta": {func(d []byte) []byte { clear(d[:4096]); return d }, true},
		"half":     {func(d []byte) []byte { return d[:len(d)/2] }, false},
	} {
		t.Run(name, func(t *testing.T) {
			path, told := inherited(t, "acf45e1")
			database := strings.TrimSuffix(path, ".jsonl") + ".db"
			rewrite(t, database, c.change)
			l, w := open(t, path, forever)
			if c.whole {
				checkImported(t, l, told)
			}
			if id := l.Append(numbered(0)); id < 45 {
				t.Errorf("the number %d comes again", id)
			}
			l.RemoveLegacyDB()
			if kept := damagedFiles(t, database); !c.whole &&
				(len(kept) != 1 || w.count(kept[0]) != 1 || w.count("level=ERROR") != 1) {
				t.Errorf("kept %v, told: %s", kept, &w.all)
			}
		})
	}
}

// TestTakenOverWithoutRoom checks that imported records stay in memory and the database is preserved while
// writes fail.
func TestTakenOverWithoutRoom(t *testing.T) {
	path, told := inherited(t, "acf45e1")
	full := lines.File{Path: "/dev/full", MaxBuffered: DefaultCount, Log: slog.New(slog.DiscardHandler)}
	if err := findLegacyDB(path).importInto(&full, fromDatabase(0)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v", err)
	}
	if err := os.MkdirAll(markPath(path)+".tmp/in the way", 0o700); err != nil {
		t.Fatal(err)
	}
	n := 0
	for range full.Backward() {
		n++
	}
	// The extra lines record the later exits of the programs and the closing of the log.
	if n != len(told)+4 {
		t.Errorf("%d lines are held", n)
	}
	l, w := open(t, path, forever)
	checkImported(t, l, told)
	l.RemoveLegacyDB()
	l.Close()
	if _, err := os.Stat(strings.TrimSuffix(path, ".jsonl") + ".db"); err != nil || w.count("kept in memory") != 1 {
		t.Errorf("%v, told: %s", err, &w.all)
	}
	l, _ = open(t, path, forever)
	checkImported(t, l, told)
}
