package eventlog

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// filled returns the path of a closed log with the given number of records, whose IDs start at 1.
func filled(t testing.TB, records int) string {
	t.Helper()
	path := newPath(t)
	l, _ := open(t, path, Limits{})
	for n := range records {
		l.Append(numbered(n))
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

// rewrite changes the bytes of a file.
func rewrite(t testing.TB, path string, change func([]byte) []byte) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, change(data), 0o600); err != nil {
		t.Fatal(err)
	}
}

func damagedFiles(t testing.TB, path string) []string {
	t.Helper()
	kept, err := filepath.Glob(path + ".damaged-*")
	if err != nil {
		t.Fatal(err)
	}
	return kept
}

func TestDamagedFileIsMovedAside(t *testing.T) {
	const records = 1000
	for _, c := range []struct {
		name   string
		change func([]byte) []byte
	}{
		{"garbage", func(d []byte) []byte { return bytes.Repeat([]byte("garbage "), 5000) }},
		{"a few bytes", func(d []byte) []byte { return []byte("x") }},
		{"zeros", func(d []byte) []byte { clear(d); return d }},
		{"lines of others", func(d []byte) []byte { return bytes.ReplaceAll(d, []byte(`"crc"`), []byte(`"sum"`)) }},
		{"another database", func([]byte) []byte {
			return []byte("SQLite format 3\x00" + strings.Repeat("\x00\x01", 9000))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filled(t, records)
			rewrite(t, path, c.change)
			l, w := open(t, path, Limits{})
			kept := damagedFiles(t, path)
			if len(kept) != 1 {
				t.Fatalf("kept: %v", kept)
			}
			if w.count("event log was damaged") != 1 || w.count(kept[0]) != 1 {
				t.Errorf("told: %s", w.all.String())
			}
			id, err := l.AppendSync(t.Context(), numbered(0))
			if err != nil || id != records+2 {
				t.Errorf("the next number is %d (%v), want %d after the one that tells of the damage", id, err,
					records+2)
			}
			got := read(t, l, nil)
			if len(got) != 2 || got[0].Code != CodeDatabaseError || !strings.Contains(got[0].Message, kept[0]) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// TestNumbersWithoutTheFileBeside removes, in turn, each source from which the log learns the last assigned ID.
func TestNumbersWithoutTheFileBeside(t *testing.T) {
	log := func(path string) string { return path }
	spoil := func(name func(string) string) func(*testing.T, string) {
		return func(t *testing.T, path string) {
			if err := os.WriteFile(name(path), []byte("x"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	remove := func(name func(string) string) func(*testing.T, string) {
		return func(t *testing.T, path string) {
			if err := os.Remove(name(path)); err != nil {
				t.Fatal(err)
			}
		}
	}
	clock := uint64(time.Now().UnixMilli())
	for _, c := range []struct {
		name string
		harm []func(*testing.T, string)
		// least is the expected next ID, or its lower bound if the ID comes from the clock.
		least uint64
	}{
		{"nothing is wrong", nil, 11},
		{"no mark", []func(*testing.T, string){remove(markPath)}, 11},
		{"a damaged mark", []func(*testing.T, string){spoil(markPath)}, 11},
		{"no log", []func(*testing.T, string){remove(log)}, 11},
		{"neither", []func(*testing.T, string){remove(log), remove(markPath)}, 1},
		{"no log, a damaged mark", []func(*testing.T, string){remove(log), spoil(markPath)}, clock},
		{"a damaged log, no mark", []func(*testing.T, string){spoil(log), remove(markPath)}, clock},
		{"both damaged", []func(*testing.T, string){spoil(log), spoil(markPath)}, clock},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filled(t, 10)
			for _, harm := range c.harm {
				harm(t, path)
			}
			l, _ := open(t, path, Limits{})
			id := l.Append(numbered(0))
			if id < c.least || c.least < clock && id != c.least {
				t.Errorf("the next number is %d, want %d", id, c.least)
			}
		})
	}
}

// TestDamageAnywhere writes garbage at random offsets and checks that the log still opens, works, and returns
// only records that were written.
func TestDamageAnywhere(t *testing.T) {
	path := filled(t, 500)
	sound, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rounds := 200
	if testing.Short() {
		rounds = 30
	}
	dir, untold := t.TempDir(), 0
	for seed := range rounds {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		data := bytes.Clone(sound)
		for range 1 + rng.IntN(4) {
			at, n := rng.IntN(len(data)), 1+rng.IntN(64)
			for i := at; i < min(at+n, len(data)); i++ {
				data[i] = byte(rng.Uint32())
			}
		}
		path := filepath.Join(dir, fmt.Sprint(seed, ".jsonl"))
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		l, w := open(t, path, Limits{})
		if _, err := l.AppendSync(t.Context(), numbered(500)); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		got := read(t, l, nil)
		for _, r := range got {
			n, ok := r.Source.(Node)
			if ok && r.Message != "event "+n.ID {
				t.Errorf("seed %d: record %d is %+v", seed, r.ID, r)
			}
		}
		// Each corruption affects at most two lines.
		if len(got) < 501-4*3 {
			t.Errorf("seed %d: %d records", seed, len(got))
		}
		if w.count("damaged records were dropped") == 0 {
			untold++
		}
		if err := l.Close(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
	// Damage to only the last line looks like a partial write and is not reported.
	if untold > rounds/10 {
		t.Errorf("%d of %d damages are not told", untold, rounds)
	}
}

// TestTornTail truncates the last record, as a power failure would, and checks that it is dropped and its ID is
// not reused.
func TestTornTail(t *testing.T) {
	path := newPath(t)
	l, _ := open(t, path, Limits{})
	for n := range 10 {
		if _, err := l.AppendSync(t.Context(), numbered(n)); err != nil {
			t.Fatal(err)
		}
	}
	copied := newPath(t)
	for from, to := range map[string]string{path: copied, markPath(path): markPath(copied)} {
		data, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	rewrite(t, copied, func(d []byte) []byte { return d[:len(d)-3] })
	l, w := open(t, copied, Limits{})
	if got := read(t, l, nil); len(got) != 9 || got[8].ID != 9 {
		t.Errorf("got %v", ids(got))
	}
	if w.count("was not closed") != 1 || w.count("last=9") != 1 {
		t.Errorf("told: %s", w.all.String())
	}
	id, err := l.AppendSync(t.Context(), numbered(10))
	if err != nil || id <= 10 {
		t.Errorf("the number %d comes again, %v", id, err)
	}
	if got := read(t, l, nil); len(got) != 10 || got[9].ID != id {
		t.Errorf("got %v", ids(got))
	}
}

func TestUnreadableRecordIsDropped(t *testing.T) {
	path := filled(t, 10)
	rewrite(t, path, func(d []byte) []byte { return bytes.Replace(d, []byte(`{"id":4,`), []byte(`{"id":5,`), 1) })
	l, w := open(t, path, Limits{})
	if got := ids(read(t, l, nil)); fmt.Sprint(got) != "[1 2 3 5 6 7 8 9 10]" {
		t.Errorf("got %v", got)
	}
	if w.count("damaged records were dropped") != 1 || w.count("count=1") != 1 || len(damagedFiles(t, path)) > 0 {
		t.Errorf("told: %s", w.all.String())
	}
	if n, err := l.DeleteSelected(t.Context(), nil); n != 9 || err != nil {
		t.Errorf("deleted %d, %v", n, err)
	}
}

// TestDamageWhileItRuns corrupts the file of an open log and checks that the next batch is saved without a
// crash or a hang.
func TestDamageWhileItRuns(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*testing.T, string)
	}{
		{"truncated to nothing", func(t *testing.T, path string) {
			if err := os.Truncate(path, 0); err != nil {
				t.Fatal(err)
			}
		}},
		{"truncated in a line", func(t *testing.T, path string) {
			if err := os.Truncate(path, 8192); err != nil {
				t.Fatal(err)
			}
		}},
		{"pages of garbage", func(t *testing.T, path string) {
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			if _, err := f.WriteAt(bytes.Repeat([]byte{0xa5}, 400<<10), 8192); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := newPath(t)
			l, w := open(t, path, Limits{})
			for n := range 2000 {
				l.Append(numbered(n))
			}
			flush(t, l)
			c.change(t, path)
			// A reader may hit the damage first, and then gets the records that are still intact.
			for range 10 {
				read(t, l, nil)
			}
			id, err := l.AppendSync(t.Context(), numbered(2000))
			if err != nil || id != 2001 {
				t.Errorf("append: %d, %v", id, err)
			}
			flush(t, l)
			found := false
			for _, r := range read(t, l, nil) {
				found = found || r.ID == id
			}
			if !found {
				t.Errorf("record %d is not there", id)
			}
			if err := l.Close(); err != nil {
				t.Error(err)
			}
			l, _ = open(t, path, Limits{})
			if next := l.Append(numbered(0)); next <= id {
				t.Errorf("the number %d comes again", next)
			}
			if w.count("level=ERROR") == 0 {
				t.Errorf("nothing is told: %s", w.all.String())
			}
		})
	}
}
