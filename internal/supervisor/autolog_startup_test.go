package supervisor

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// A logHost runs daemons one after the other, with one folder for their AUTO logs.
type logHost struct {
	t     *testing.T
	dir   string
	state string
	marks *logfile.TimeIndex
	// options holds further lines for [supervisord].
	options string
	// lastingDir becomes config.Supervisord.LastingLogDir.
	lastingDir string
}

func newLogHost(t *testing.T, options string) *logHost {
	return &logHost{t: t, dir: t.TempDir(), state: "/state", options: options}
}

// run starts a daemon with the given sections, calls f, and shuts the daemon down.
func (h *logHost) run(sections string, f func(*replicaWorld)) {
	h.t.Helper()
	change := func(cfg *config.Config, d *Deps) {
		cfg.Supervisord.ChildLogDir = h.dir
		cfg.Supervisord.LastingLogDir = h.lastingDir
		d.StateDir = h.state
		d.InheritsLogs = true
		d.Marks = h.marks
	}
	sections = strings.ReplaceAll(sections, "stdout_logfile=NONE", "stdout_logfile=AUTO")
	withReplicas(h.t, h.options+"\n"+sections, change, func(_ *testing.T, w *replicaWorld) { f(w) })
}

// boot runs a daemon, and returns the stdout log of a process in the group g. It adds a replica of that name first.
func (h *logHost) boot(sections, name string) (path string) {
	h.t.Helper()
	h.run(sections, func(w *replicaWorld) {
		if name == "web_7" {
			w.must(w.AddReplica(w.t.Context(), ns("g:web"), 7, 0))
		}
		path = w.stdoutLog(name)
	})
	return path
}

func (w *replicaWorld) stdoutLog(name string) string {
	w.t.Helper()
	p, err := w.Process(ns("g:" + name))
	if err != nil || p.Info.StdoutLog == "" {
		w.t.Fatalf("%s has no log: %v", name, err)
	}
	return p.Info.StdoutLog
}

func (h *logHost) write(path string) string {
	h.t.Helper()
	if err := os.WriteFile(path, []byte("line\n"), 0o600); err != nil {
		h.t.Fatal(err)
	}
	return path
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

func TestAutoLogsAcrossRestarts(t *testing.T) {
	for _, tt := range []struct {
		name, options, program, process string
		isKept, isContinued             bool
	}{
		{name: "plain", program: "web run", process: "web"},
		{name: "plain with nocleanup", options: "nocleanup=true", program: "web run", process: "web", isKept: true},
		{name: "fleet", options: "fleet=true", program: "web run", process: "web", isKept: true, isContinued: true},
		{name: "job", program: "web run;schedule=@every 1h", process: "web", isKept: true, isContinued: true},
		{name: "replica beyond the count", program: "web run;replicas=1", process: "web_7", isKept: true, isContinued: true},
		{
			name: "replica with nocleanup", options: "nocleanup=true", program: "web run;replicas=0", process: "web_7",
			isKept: true, isContinued: true,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := newLogHost(t, tt.options)
			first := h.boot(grouped(tt.program), tt.process)
			if !regexp.MustCompile(`^` + tt.process + `-stdout---supervisor-\w+\.log$`).MatchString(filepath.Base(first)) {
				t.Errorf("the log is %s", first)
			}
			files := []string{first, h.write(first + ".1"), h.write(first + ".2.gz")}
			h.run(grouped(tt.program), func(*replicaWorld) {}) // This daemon holds no replica.
			if second := h.boot(grouped(tt.program), tt.process); (second == first) != tt.isContinued {
				t.Errorf("the log was %s, and is %s", first, second)
			}
			for _, path := range files {
				if exists(path) != tt.isKept {
					t.Errorf("%s exists: %v, want %v", path, exists(path), tt.isKept)
				}
			}
			h.boot(grouped("other run"), "other")
			if want := tt.options == "nocleanup=true"; slices.ContainsFunc(files, exists) != want {
				t.Errorf("the logs of the removed program exist: %v, want %v", !want, want)
			}
		})
	}
}

func TestAutoLogsAcrossUpdates(t *testing.T) {
	h := newLogHost(t, "")
	h.run(grouped("web run"), func(w *replicaWorld) {
		ctx, first := w.t.Context(), w.stdoutLog("web")
		w.write(w.t, "[group:g]\nprograms=web\n[program:web]\ncommand=run 2\n")
		_, err := w.Reread()
		w.must(err)
		w.must(w.UpdateGroup(ctx, "g", func() {}))
		expectText(w.t, "after update", w.stdoutLog("web"), first)

		// Supervisor's client updates a group in this way.
		w.must(w.StopProcess(ctx, byName, ns("g:web"), true))
		w.must(w.RemoveGroup(ctx, "g"))
		w.must(w.AddGroup(ctx, "g"))
		expectText(w.t, "after remove and add", w.stdoutLog("web"), first)
	})
}

func TestLastingLogsOutliveClearedTemporaryFolder(t *testing.T) {
	h := newLogHost(t, "")
	h.lastingDir = t.TempDir()
	sections := grouped("web run;schedule=@every 1h", "plain run")
	foreign := h.write(filepath.Join(h.lastingDir, "plain-stdout---supervisor-abc.log"))
	first := h.boot(sections, "web")
	h.dir = t.TempDir()
	expectText(t, "the job's log", h.boot(sections, "web"), first)
	expectText(t, "the folder of the plain log", filepath.Dir(h.boot(sections, "plain")), h.dir)
	if !exists(foreign) {
		t.Error("the log of a daemon with that folder as its childlogdir was deleted")
	}
}

func TestDaemonsShareLogFolder(t *testing.T) {
	one := newLogHost(t, "fleet=true")
	other := *one
	other.state = "/other"
	first := one.boot(grouped("web run"), "web")
	if other.boot(grouped("web run"), "web") == first {
		t.Error("both daemons write to one file")
	}
	other.options = ""
	other.boot(grouped("mail run"), "mail")
	if !exists(first) {
		t.Error("the other daemon has deleted the log")
	}
	expectText(t, "the log", one.boot(grouped("web run"), "web"), first)
}

// TestMarksIdentifyOwnLogs covers the logs that began without fleet=true or with another state folder.
func TestMarksIdentifyOwnLogs(t *testing.T) {
	for _, options := range []string{"", "fleet=true"} {
		h := newLogHost(t, options)
		first := h.boot(grouped("web run"), "web")
		marksDir, logger := t.TempDir(), slog.New(slog.DiscardHandler)
		marks := logfile.OpenTimeIndex(marksDir, logger)
		marks.ForLog(first).Add(logfile.Mark{File: 1, Time: time.Now()})
		marks.Close()
		foreign := h.write(filepath.Join(h.dir, "web-stdout---supervisor-abc.log"))
		h.marks = logfile.OpenTimeIndex(marksDir, logger)
		h.state, h.options = "/moved", "fleet=true"
		cfg := &config.Config{Groups: []config.Group{groupOf("g", 999, member1("web", "run"))}}
		cfg.Supervisord = config.Supervisord{Fleet: true, ChildLogDir: h.dir, Identifier: "supervisor"}
		review := newLogReview(cfg, h.state, h.marks)
		if failed := review.run(t.Context()); failed != nil || exists(foreign) {
			t.Errorf("%q: errors %v, and the log without marks exists: %v", options, failed, exists(foreign))
		}
		expectText(t, "the log", review.paths["g:web stdout"], first)
		h.marks.Close()
	}
}

func TestAutoLogIgnoresPlantedFiles(t *testing.T) {
	for name, plant := range map[string]func(t *testing.T, path string) error{
		"link": func(t *testing.T, path string) error { return os.Symlink(filepath.Join(t.TempDir(), "target"), path) },
		"file of another user": func(t *testing.T, path string) error {
			err := os.WriteFile(path, nil, 0o666)
			if os.Chown(path, 1, 1) != nil {
				t.Skip("needs root")
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newLogHost(t, "")
			sections := grouped("web run;replicas=1")
			first := h.boot(sections, "web_7")
			h.write(first + ".1") // The rotated file leads the next daemon to that name.
			if err := errors.Join(os.Remove(first), plant(t, first)); err != nil {
				t.Fatal(err)
			}
			file, err := os.Lstat(h.boot(sections, "web_7"))
			if err != nil || !file.Mode().IsRegular() || ownerOf(file) != os.Geteuid() {
				t.Errorf("the replica writes to the planted file: %v, %v", file, err)
			}
		})
	}
}

func TestCleanupMatchesNamesAndOwners(t *testing.T) {
	h := newLogHost(t, "identifier=my.id")
	var kept []string
	for _, name := range []string{"---my.id-abc.log", "p-stdout---myxid-abc.log", "p-stdout---other-abc.log", "p.log"} {
		kept = append(kept, h.write(filepath.Join(h.dir, name)))
	}
	old := h.write(filepath.Join(h.dir, "p_00-stderr---my.id-abc.log.1"))
	h.boot(grouped("web run"), "web")
	if exists(old) || slices.ContainsFunc(kept, func(path string) bool { return !exists(path) }) {
		t.Errorf("want only %s deleted", old)
	}

	// By default, the daemons of all users share one folder and one naming scheme.
	if os.Chown(h.write(old), 1, 1) != nil {
		t.Skip("needs root")
	}
	h.boot(grouped("web run"), "web")
	if !exists(old) {
		t.Error("the log of another user was deleted")
	}
	h.boot(grouped("web run;log_owner=1"), "web")
	if exists(old) {
		t.Error("a log stays that log_owner had given away")
	}
}

func TestCleanupReportsFailures(t *testing.T) {
	dir := t.TempDir()
	// A folder that is not empty cannot be removed.
	if err := os.MkdirAll(filepath.Join(dir, "p-stdout---id-x.log", "full"), 0o700); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]string{filepath.Join(dir, "none"): "clear childlog dir", dir: "clean up childlog"} {
		cfg := &config.Config{Supervisord: config.Supervisord{ChildLogDir: dir, Identifier: "id"}}
		if failed := newLogReview(cfg, "", nil).run(t.Context()); len(failed) != 1 || !strings.Contains(failed[0].Error(), want) {
			t.Errorf("%s: got %v, want one error with %q", dir, failed, want)
		}
	}
}
