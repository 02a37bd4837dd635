package supervisor

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

func TestSharedSocketOfFastCGI(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f.sock")
	leftover, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	leftover.SetUnlinkOnClose(false)
	leftover.Close()
	for _, c := range []process.Socket{
		{URL: "unix://" + path, Network: "unix", Address: path, Mode: 0o750, UID: -1, GID: -1, Backlog: 7},
		{URL: "tcp://127.0.0.1:0", Network: "tcp4", Address: "127.0.0.1:0"},
		{URL: "tcp://localhost:0", Network: "tcp4", Address: "localhost:0"},
		{URL: "tcp://*:0", Network: "tcp4", Address: "*:0"},
	} {
		t.Run(c.URL, func(t *testing.T) {
			log := &syncBuffer{}
			s := &sharedSocket{config: c, log: slog.New(activitylog.NewHandler(slog.LevelInfo, log))}
			first, err := s.Acquire()
			if err != nil {
				t.Fatal(err)
			}
			second, err := s.Acquire()
			if err != nil || second != first {
				t.Fatalf("the second user got another socket, %v", err)
			}
			flags, err := unix.FcntlInt(first.Fd(), unix.F_GETFL, 0)
			if err != nil || flags&unix.O_NONBLOCK != 0 {
				t.Errorf("accept would not wait in the children: %v", err)
			}
			s.Release()
			address := localAddress(t, first)
			client, err := net.Dial(c.Network, address)
			if err != nil {
				t.Fatalf("nobody listens after the first Release: %v", err)
			}
			client.Close()
			if c.Network == "unix" {
				info, err := os.Stat(path)
				if err != nil || info.Mode() != fs.ModeSocket|0o750 {
					t.Errorf("mode %v, %v", info.Mode(), err)
				}
			}
			s.Release()
			if _, err := net.Dial(c.Network, address); err == nil {
				t.Error("somebody listens after the last Release")
			}
			expect(t, "log", log.take(""), []string{"INFO Creating socket " + c.URL, "INFO Closing socket " + c.URL})
			if err := s.probe(); err != nil {
				t.Errorf("it cannot be opened again: %v", err)
			}
		})
	}
}

func TestSocketLeavesFilesAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "important.txt")
	if err := os.WriteFile(path, []byte("precious"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := &sharedSocket{
		config: process.Socket{URL: "unix://" + path, Network: "unix", Address: path},
		log:    slog.New(slog.DiscardHandler),
	}
	if err := s.probe(); err == nil || !strings.Contains(err.Error(), path+" exists and is not a socket") {
		t.Errorf("got %v", err)
	}
	if text, err := os.ReadFile(path); string(text) != "precious" {
		t.Errorf("the file has %q, %v", text, err)
	}
}

func localAddress(t *testing.T, f *os.File) string {
	t.Helper()
	name, err := unix.Getsockname(int(f.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	switch name := name.(type) {
	case *unix.SockaddrUnix:
		return name.Name
	case *unix.SockaddrInet4:
		return (&net.TCPAddr{IP: name.Addr[:], Port: name.Port}).String()
	}
	t.Fatalf("address %v", name)
	return ""
}

// TestSocketThatCannotBeMade checks that a socket that cannot be opened affects only the programs that use it.
func TestSocketThatCannotBeMade(t *testing.T) {
	port := porttest.Free(t, 1)[0]
	other, err := net.Listen("tcp4", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	fcgi := "[fcgi-program:f]\ncommand=run\nstdout_logfile=NONE\nstderr_logfile=NONE\nstartretries=0\n" +
		"socket=tcp://127.0.0.1:" + port + "\n"
	inWorldOfFile(t, section("a", "run")+fcgi, func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		expectText(t, "states", w.states(), "a RUNNING, f FATAL")
		if p, err := w.Process(ns("f")); err != nil ||
			!strings.Contains(p.Info.SpawnErr, "EADDRINUSE; create socket tcp://127.0.0.1:"+port) {
			t.Errorf("%q, %v", p.Info.SpawnErr, err)
		}
		other.Close()
		if err := w.StartProcess(t.Context(), byName, ns("f"), true); err != nil {
			t.Error(err)
		}
	})
}

// TestHeldPortAtAnotherAddress checks that a new socket can use the port of a socket that the same change
// removes, even if its program is not running.
func TestHeldPortAtAnotherAddress(t *testing.T) {
	port := porttest.Free(t, 1)[0]
	group := func(address, more string) string {
		return "[group:g]\nprograms=a,b\n" +
			section("a", "run", "autostart=false", "sockets=tcp://"+address+":"+port) + section("b", "run", more)
	}
	one, all := group("127.0.0.1", ""), group("0.0.0.0", "")
	for _, c := range []struct {
		name, after string
		change      func(context.Context, *world) error
	}{
		{"update", all, func(ctx context.Context, w *world) error { return w.UpdateGroup(ctx, "g", func() {}) }},
		{"rolling", all, func(ctx context.Context, w *world) error {
			_, err := w.RollGroup(ctx, ctx, "g")
			return err
		}},
		{"another group", section("c", "run", "autostart=false", "sockets=tcp://0.0.0.0:"+port),
			func(ctx context.Context, w *world) error {
				return errors.Join(w.AddGroup(t.Context(), "c"), w.UpdateGroup(ctx, "g", func() {}))
			}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorldOfFile(t, one, func(t *testing.T, w *world, configure func(string)) {
				w.Start()
				configure(c.after)
				_, err := w.Reread()
				if err == nil {
					err = c.change(t.Context(), w)
				}
				if err != nil {
					t.Fatal(err)
				}
				listens(t, port)
			})
		})
	}
	t.Run("reload", func(t *testing.T) {
		held := NewSockets()
		deps := func(d *Deps) { d.Sockets = held }
		for _, address := range []string{"127.0.0.1", "0.0.0.0"} {
			cfg := &config.Config{Groups: []config.Group{program("a", "run", manual, func(s *process.Spec) {
				s.Sockets = []process.Socket{{
					URL:     "tcp://" + address + ":" + port,
					Network: "tcp4",
					Address: address + ":" + port,
				}}
			})}}
			inWorldOf(t, cfg, deps, func(t *testing.T, w *world) {
				listens(t, port)
				expect(t, "warnings", w.log.take("WARN"), nil)
				w.End(t.Context(), Restarting)
			})
		}
		held.drop(func(string) bool { return false })
	})
}

func listens(t *testing.T, port string) {
	t.Helper()
	conn, err := net.Dial("tcp4", "127.0.0.1:"+port)
	if err != nil {
		t.Error(err)
		return
	}
	conn.Close()
}

func TestHeldSocketGetsItsFolders(t *testing.T) {
	dir := t.TempDir()
	defer unix.Umask(unix.Umask(0o077))
	path := filepath.Join(dir, "a/b/s")
	c := process.Socket{URL: "unix://" + path, Network: "unix", Address: path, Mode: 0o666, UID: -1, GID: -1}
	s := &sharedSocket{config: c, log: slog.New(slog.DiscardHandler), held: true}
	ln, err := s.listen()
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	for _, folder := range []string{"a", "a/b"} {
		info, err := os.Stat(filepath.Join(dir, folder))
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != 0o755 {
			t.Errorf("%s: got mode %o, want 755", folder, got)
		}
	}
}
