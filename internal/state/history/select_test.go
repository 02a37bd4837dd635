package history

import (
	"errors"
	"log/slog"
	"reflect"
	"strings"
	"testing"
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
