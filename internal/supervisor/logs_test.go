package supervisor

import (
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// readPart reads and closes a part of a log. It returns "" if p is nil.
func readPart(t *testing.T, p *logfile.Part) string {
	t.Helper()
	if p == nil {
		return ""
	}
	defer p.Close()
	data, err := io.ReadAll(p)
	if err != nil {
		t.Error(err)
	}
	return string(data)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestProcessLogs writes through fake children to real files.
func TestProcessLogs(t *testing.T) {
	dir := t.TempDir()
	out := filepath.Join(dir, "out")
	cfg := &config.Config{Groups: []config.Group{
		program("cat", "cat", startSecs(0), prio(2), func(s *process.Spec) { s.Stdout.File = out }),
		program("auto", "cat", startSecs(0), prio(1), func(s *process.Spec) { s.Stdout.File = "AUTO" }),
		program("none", "cat", startSecs(0)),
	}}
	cfg.Supervisord.ChildLogDir, cfg.Supervisord.Identifier = dir, "id"
	inWorldOf(t, cfg, nil, func(t *testing.T, w *world) {
		w.Start()
		ctx := t.Context()
		for _, name := range []string{"cat", "auto"} {
			if err := w.WriteStdin(ctx, ns(name), []byte("0123456789")); err != nil {
				t.Fatal(err)
			}
		}
		w.events()
		for _, c := range []struct {
			name           string
			offset, length int64
			want           string
		}{{"cat", 0, 0, "0123456789"}, {"cat", 2, 3, "234"}, {"cat", -4, 0, "6789"}, {"auto", 0, 0, "0123456789"}} {
			part, err := w.ReadLog(ns(c.name), event.Stdout, c.offset, c.length)
			if got := readPart(t, part); err != nil || got != c.want {
				t.Errorf("ReadLog(%s, %d, %d) = %q, %v", c.name, c.offset, c.length, got, err)
			}
		}
		part, next, overflow, err := w.TailLog(ns("cat"), event.Stdout, 0, 4)
		if data := readPart(t, part); data != "6789" || next != 10 || !overflow || err != nil {
			t.Errorf("TailLog = %q, %d, %v, %v", data, next, overflow, err)
		}
		path, err := w.LogPath(ns("auto"), event.Stdout)
		if ok, _ := filepath.Match(filepath.Join(dir, "auto-stdout---id-*.log"), path); !ok || err != nil {
			t.Errorf("LogPath of AUTO = %s, %v", path, err)
		}
		if p, _ := w.Process(ns("auto")); p.Info.StdoutLog != path || p.Spec.Stdout.File != "AUTO" {
			t.Errorf("auto is %+v", p)
		}

		var none *logfile.NoFileError
		if _, err := w.ReadLog(ns("none"), event.Stdout, 0, 0); !errors.As(err, &none) || none.Path != "" {
			t.Errorf("ReadLog without a file: %v", err)
		}
		if _, err := w.ReadLog(ns("cat"), event.Stderr, 0, 0); !errors.As(err, &none) {
			t.Errorf("ReadLog of stderr without a file: %v", err)
		}
		if part, next, overflow, err := w.TailLog(ns("none"), event.Stdout, 5, 10); part != nil || next != 0 ||
			overflow || err != nil {
			t.Errorf("TailLog without a file = %v, %d, %v, %v", part, next, overflow, err)
		}
		if _, _, _, err := w.TailLog(ns("who"), event.Stdout, 0, 0); !errors.Is(err, ErrBadName) {
			t.Errorf("TailLog of nobody: %v", err)
		}

		if err := os.Rename(out, out+".old"); err != nil {
			t.Fatal(err)
		}
		if err := w.ReopenLogs(ctx); err != nil {
			t.Error(err)
		}
		if err := w.WriteStdin(ctx, ns("cat"), []byte("new")); err != nil {
			t.Fatal(err)
		}
		w.events()
		if old, now := readFile(t, out+".old"), readFile(t, out); old != "0123456789" || now != "new" {
			t.Errorf("after ReopenLogs: old %q, new %q", old, now)
		}
		list, err := w.ClearAllLogs(ctx)
		if err != nil || results(list) != "cat:cat, auto:auto, none:none" {
			t.Errorf("ClearAllLogs = %s, %v", results(list), err)
		}
		if now := readFile(t, out) + readFile(t, path); now != "" {
			t.Errorf("after ClearAllLogs: %q", now)
		}
		if err := w.ClearLogs(ctx, ns("cat")); err != nil {
			t.Errorf("ClearLogs: %v", err)
		}
		if err := os.Remove(out); err != nil {
			t.Fatal(err)
		}
		if part, err := w.ReadLog(ns("cat"), event.Stdout, 0, 0); err != nil || readPart(t, part) != "" {
			t.Errorf("ReadLog of a log that was removed: %v", err)
		}
	})
}

func TestProgramThatLogsToSyslog(t *testing.T) {
	p := program("p", "cat", startSecs(0), func(s *process.Spec) { s.Stdout.Syslog = true })
	syslog := &syncBuffer{}
	inWorldOf(t, &config.Config{Groups: []config.Group{p}}, func(d *Deps) { d.Syslog = syslog },
		func(t *testing.T, w *world) {
			w.Start()
			if err := w.WriteStdin(t.Context(), ns("p"), []byte("hello\n")); err != nil {
				t.Fatal(err)
			}
			w.events()
			if got := syslog.buf.String(); got != "p hello\n" {
				t.Errorf("syslog got %q", got)
			}
		})
}

func TestMainLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "d.log")
	a, err := activitylog.Open(config.Supervisord{Logfile: path, LogLevel: slog.LevelInfo}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	s, err := New(&config.Config{}, Deps{Log: a, Bus: event.NewBus()})
	if err != nil {
		t.Fatal(err)
	}
	a.Info("hello")
	part, err := s.ReadMainLog(-6, 0)
	if got := readPart(t, part); err != nil || got != "hello\n" {
		t.Errorf("ReadMainLog = %q, %v", got, err)
	}
	if err := s.ClearMainLog(); err != nil {
		t.Error(err)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	var none *logfile.NoFileError
	if _, err := s.ReadMainLog(0, 0); !errors.As(err, &none) || none.Error() != "no log file "+path {
		t.Errorf("ReadMainLog without the file: %v", err)
	}
	if err := s.ClearMainLog(); !errors.As(err, &none) {
		t.Errorf("ClearMainLog without the file: %v", err)
	}
}
