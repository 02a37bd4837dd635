package history

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestSelectReserved(t *testing.T) {
	l, err := Open(t.TempDir(), Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	const count, textSize = 400, 1000
	for range count {
		l.Add(Record{Kind: Process, Text: strings.Repeat("x", textSize)})
	}
	if err := l.writing.RunNow(t.Context()); err != nil {
		t.Fatal(err)
	}
	errNoRoom := errors.New("no room")
	refuse := func(int64) error { return errNoRoom }

	found, err := l.SelectReserved(t.Context(), Query{Limit: 10}, refuse)
	if err != nil || !reflect.DeepEqual(found, l.Select(Query{Limit: 10})) {
		t.Errorf("a small result: got %d records and %v, want the newest 10 without a reservation", len(found), err)
	}

	found, err = l.SelectReserved(t.Context(), Query{}, refuse)
	if len(found) > 0 || !errors.Is(err, errNoRoom) {
		t.Errorf("a refused result: got %d records and %v, want only the refusal", len(found), err)
	}

	want := l.Select(Query{})
	var reserved int64
	found, err = l.SelectReserved(t.Context(), Query{}, func(size int64) error {
		reserved = size
		l.Add(Record{Kind: Process, Text: "added after the measurement"})
		return l.writing.RunNow(t.Context())
	})
	if err != nil || !reflect.DeepEqual(found, want) || reserved < count*textSize {
		t.Errorf("a large result: got %d records for %d bytes and %v, want the %d that were measured",
			len(found), reserved, err, count)
	}
}

// After the clock was set back, an old record stands between newer ones.
func TestSinceSkipsOldRecords(t *testing.T) {
	since := time.Now().Add(-time.Minute)
	var content []byte
	for i, offset := range []time.Duration{-time.Microsecond, 0, -time.Hour, time.Microsecond} {
		line, err := json.Marshal(Record{ID: i + 1, Time: FormatTime(since.Add(offset)), Kind: Process, Text: `,"time":"1`})
		if err != nil {
			t.Fatal(err)
		}
		content = append(append(content, line...), '\n')
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "process-1.jsonl"), content, 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := Open(dir, Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if found := l.Select(Query{Since: since}); len(found) != 2 || found[0].ID != 2 || found[1].ID != 4 {
		t.Errorf("Select = %+v, want the records 2 and 4", found)
	}
}

// A query for recent records reads only the newest file, which stays small even if the history has no limit.
func TestSinceReadsLittleOfLargeHistory(t *testing.T) {
	l := open(t, t.TempDir(), Limits{})
	defer l.Close()
	const count, textSize = 3000, 1000
	for range count {
		l.Add(Record{Kind: Process, Text: strings.Repeat("x", textSize)})
	}
	written(t, l)
	// The records keep their recent times, so the query returns each one that it reads.
	since := time.Now().Add(-time.Hour)
	for _, entry := range l.files.partitions[processPartition].list {
		if err := os.Chtimes(entry.path, time.Time{}, since.Add(-time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	if all, read := len(l.Select(Query{})), len(l.Select(Query{Since: since})); all != count || read > count/2 {
		t.Errorf("the query read %d of %d records, want at most half of %d", read, all, count)
	}
}
