package supervisor

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// TestRotations checks which rotations are due at several times of day, including after clock changes.
func TestRotations(t *testing.T) {
	day := time.Date(2026, 12, 18, 0, 0, 0, 0, time.Local)
	hourly, later := &process.LogSpec{RotateAt: "@hourly"}, &process.LogSpec{RotateAt: "30 12 * * *"}
	r := newRotations(day.Add(10 * time.Hour))
	for _, step := range []struct {
		at            string
		hourly, later bool
	}{
		{"10h0m5s", false, false},
		{"11h", true, false},
		{"11h0m5s", false, false},
		{"12h30m", true, true},
		{"12h30m5s", false, false},
		{"11h59m", false, false},
		{"12h", true, false},
		{"12h30m", false, true}, // The clock is set back.
		{"40h", true, true},
		{"40h0m5s", false, false}, // The clock has jumped forward.
	} {
		after, err := time.ParseDuration(step.at)
		if err != nil {
			t.Fatal(err)
		}
		now := day.Add(after)
		r.rotate(now, nil)
		r.lastTick = now.Add(-5 * time.Second)
		for range 2 { // A second program with the same setting must get the same result.
			if a, b, none := r.isDue(hourly, now), r.isDue(later, now), r.isDue(&process.LogSpec{},
				now); a != step.hourly ||
				b != step.later || none {
				t.Errorf("at %s: %v %v %v", step.at, a, b, none)
			}
		}
		r.lastTick = now
	}
}

// The log of a stopped program is rotated too, unless it is empty.
func TestLogsAreRotatedAtTheirTime(t *testing.T) {
	folder := t.TempDir()
	files := func(name string) (string, string) {
		current, _ := os.ReadFile(filepath.Join(folder, name))
		old, _ := os.ReadFile(filepath.Join(folder, name+".1"))
		return string(current), string(old)
	}
	logs := func(s *process.Spec) {
		for name, log := range map[string]*process.LogSpec{"out": &s.Stdout, "err": &s.Stderr} {
			*log = process.LogSpec{File: filepath.Join(folder, name), Backups: 2, RotateAt: "@hourly"}
		}
	}
	inWorld(t, []config.Group{program("a", "run", manual, logs)}, func(t *testing.T, w *world) {
		if err := os.WriteFile(filepath.Join(folder, "out"), []byte("text"), 0o600); err != nil {
			t.Fatal(err)
		}
		w.Start()
		time.Sleep(59 * time.Minute)
		if now, old := files("out"); now != "text" || old != "" {
			t.Errorf("before: %q, %q", now, old)
		}
		time.Sleep(2 * time.Minute)
		if now, old := files("out"); now != "" || old != "text" {
			t.Errorf("after: %q, %q", now, old)
		}
		time.Sleep(time.Hour)
		if _, old := files("out"); old != "text" {
			t.Errorf("an empty file was rotated: %q", old)
		}
	})
}

// A rotation that was missed while the daemon was down happens when the program starts, but not when the log is
// cleared.
func TestLogsAreRotatedLater(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "out")
	logs := func(s *process.Spec) {
		s.Stdout = process.LogSpec{File: path, Backups: 2, RotateAt: "@hourly"}
	}
	inWorld(t, []config.Group{program("a", "run", manual, logs)}, func(t *testing.T, w *world) {
		written := func(age time.Duration) {
			at := time.Now().Add(-age)
			if err := errors.Join(os.WriteFile(path, []byte("text"), 0o600), os.Chtimes(path, at, at)); err != nil {
				t.Fatal(err)
			}
		}
		old := func() string {
			data, _ := os.ReadFile(path + ".1")
			return string(data)
		}
		w.Start()
		time.Sleep(30 * time.Minute)
		written(2 * time.Hour)
		if err := w.ClearLogs(t.Context(), ns("a")); err != nil || old() != "" {
			t.Errorf("cleared: %q, %v", old(), err)
		}
		for _, tt := range []struct {
			age  time.Duration
			want string
		}{{10 * time.Minute, ""}, {2 * time.Hour, "text"}} {
			written(tt.age)
			if err := w.StartProcess(t.Context(), byName, ns("a"), true); err != nil || old() != tt.want {
				t.Errorf("after %s: %q, want %q, %v", tt.age, old(), tt.want, err)
			}
			if err := w.StopProcess(t.Context(), byName, ns("a"), true); err != nil {
				t.Fatal(err)
			}
		}
	})
}
