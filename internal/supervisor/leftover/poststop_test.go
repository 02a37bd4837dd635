package leftover

import (
	"log/slog"
	"path/filepath"
	"testing"
)

func TestPostStopStaysDue(t *testing.T) {
	path := filepath.Join(t.TempDir(), "children")
	for round := range 3 { // The later rounds read what Open has rewritten.
		f, _, err := Open(path, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if round == 0 {
			f.SetPostStopDue("a:due", true)
			f.SetPostStopDue("a:done", true)
			f.SetPostStopDue("a:done", false)
		}
		for name, want := range map[string]bool{"a:due": true, "a:done": false} {
			if got := f.IsPostStopDue(name); got != want {
				t.Errorf("round %d, %s: got %v, want %v", round, name, got, want)
			}
		}
		f.Close()
	}
}

func TestDamagedRecordMakesNoPostStopDue(t *testing.T) {
	due := readPostStops([]byte(`{"id":"-1","post_stop_due":"a:damaged"}
{"id":-1,"post_stop_due":"a:due"}
{"id":-1,"post_stop_done":"a:due`))
	if len(due) != 1 || !due["a:due"] {
		t.Errorf("got %v, want only a:due", due)
	}
}
