package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// managedSession returns a session without programs, and the socket of its service manager.
func managedSession(t *testing.T, dir string) (*net.UnixConn, *session) {
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "notify"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { manager.Close() })
	conf := filepath.Join(dir, "conf")
	if err := os.WriteFile(conf, []byte("[supervisord]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(conf, config.Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	log := &activitylog.Log{Logger: slog.New(slog.DiscardHandler)}
	sup, err := supervisor.New(cfg, supervisor.Deps{Log: log, Bus: event.NewBus()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sup.Shutdown(context.Background()) })
	return manager, &session{
		Env:        base.Env{Config: cfg, Log: log, Sockets: listener.NewSockets(nil)},
		Components: Components{Supervisor: sup},
		handovers:  make(chan bool, 2),
		process: &daemonProcess{notify: &notifier{
			socket:  filepath.Join(dir, "notify"),
			changes: make(chan struct{}, 1),
		}},
	}
}

// TestStatusFollowsLateNews checks that a change announced during the pause causes a second STATUS message.
func TestStatusFollowsLateNews(t *testing.T) {
	manager, s := managedSession(t, t.TempDir())
	n := s.process.notify
	go n.run(t.Context(), s)
	n.changes <- struct{}{}
	// This send blocks until the first change has started the pause.
	n.changes <- struct{}{}
	manager.SetReadDeadline(time.Now().Add(time.Minute))
	for i := range 2 {
		if _, err := manager.Read(make([]byte, 1000)); err != nil {
			t.Fatalf("status %d: %v", i+1, err)
		}
	}
}

// TestUpgradeThatCannotBegin makes an upgrade fail for lack of file descriptors. The service manager must then
// learn that the daemon is no longer reloading.
func TestUpgradeThatCannotBegin(t *testing.T) {
	dir := t.TempDir()
	manager, s := managedSession(t, dir)
	for _, name := range []string{"a", "b"} {
		ln, err := listener.Unix{
			Path: filepath.Join(dir, name),
			Mode: 0o700,
			UID:  -1,
			GID:  -1,
		}.Listen(s.Sockets.With(t.Context()), s.Log.Logger)
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
	}

	var usual unix.Rlimit
	next, err := unix.Dup(0)
	if err = errors.Join(err, unix.Close(next), unix.Getrlimit(unix.RLIMIT_NOFILE, &usual)); err != nil {
		t.Fatal(err)
	}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: uint64(next) + 1, Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	yielded := s.handOver(t.Context(), "/new", nil)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	if yielded {
		t.Error("the session has ended")
	}
	manager.SetReadDeadline(time.Now().Add(time.Minute))
	for _, want := range []string{"RELOADING=1\n", "READY=1\n"} {
		text := make([]byte, 1000)
		if n, err := manager.Read(text); err != nil || !strings.HasPrefix(string(text[:n]), want) {
			t.Errorf("got %q, %v, want %q", text[:n], err, want)
		}
	}
}

func TestSummary(t *testing.T) {
	in := func(state process.State, names ...string) (all []process.Info) {
		for _, name := range names {
			all = append(all, process.Info{Group: "web", Name: name, State: state})
		}
		return all
	}
	for want, all := range map[string][]process.Info{
		"0 of 0 processes run": nil,
		"2 of 3 processes run": slices.Concat(in(process.Running,
			"a", "b"), in(process.Stopped, "c")),
		"0 of 2 processes run, 2 are starting": slices.Concat(
			in(process.Starting, "a"), in(process.Backoff, "b")),
		"1 of 2 processes run; FATAL: web": slices.Concat(in(process.Running,
			"a"), in(process.Fatal, "web")),
		"0 of 5 processes run; FATAL: " + "web:a, web:b, web:c, web:d, web:e": in(process.Fatal, "a", "b", "c",
			"d", "e"),
		"0 of 7 processes run; FATAL: " + "web:a, web:b, web:c, web:d, web:e, 2 more": in(process.Fatal, "a", "b", "c",
			"d", "e", "f", "g"),
	} {
		if got := summarize(all); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
