package child

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// TestSecretThatComesLate reads a secret from a FIFO that has no writer yet. Only this process waits, and it
// can be stopped.
func TestSecretThatComesLate(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "token")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	b := newBench(t, func(c *Config) {
		c.Spec.Command = `/bin/sh -c 'echo "$TOKEN"; exec sleep 1000'`
		c.Spec.Secrets = []process.Secret{{Name: "TOKEN", Path: fifo}}
	})
	for range 2 {
		b.startBlockedOn(fifo)
		if i := b.Info(); i.State != process.Starting || i.PID != 0 {
			t.Fatalf("%s with pid %d waits for %q", i.State, i.PID, i.Waiting)
		}
		if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
			t.Fatal(err)
		}
		if got := b.Info().State; got != process.Stopped {
			t.Fatalf("%s after the stop", got)
		}
	}
	if err := b.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(fifo, []byte("swordfish\n"), 0); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, waitTimeout, "the secret", func() bool { return b.read("out") == "swordfish\n" })
	if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
		t.Error(err)
	}
}

// busyHost delays all background goroutines of an actor until free is closed.
type busyHost struct {
	Spawner
	free chan struct{}
}

func (h busyHost) Go(f func()) { h.Spawner.Go(func() { <-h.free; f() }) }

func TestStartOnABusyHost(t *testing.T) {
	host := busyHost{realSystem(), make(chan struct{})}
	b := newBench(t, func(c *Config) { c.Spec.Command, c.Spawner = "/bin/sleep 1000", host })
	err := b.AutoStart(t.Context())
	info := b.Info()
	close(host.free)
	if err != nil || info.State != process.Starting || info.Waiting != "command" {
		t.Fatalf("%s and waiting for %q, with the error %v", info.State, info.Waiting, err)
	}
	wait.Until(t, waitTimeout, "the child", func() bool { return b.Info().PID != 0 })
}

func TestFreezeKeepsStartInProgress(t *testing.T) {
	host := busyHost{realSystem(), make(chan struct{})}
	b := newBench(t, func(c *Config) { c.Spec.Command, c.Spawner = "/bin/sleep 1000", host })
	if err := b.AutoStart(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.launching.began = time.Now().Add(waitTimeout) // The grace period must not expire on a busy machine.
	close(host.free)
	saved, err := b.Freeze(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if saved.Child == nil || !lives(saved.Child.PID) {
		t.Errorf("Freeze saved the child %+v, want one that runs", saved.Child)
	}
}

// slowFile returns a program whose file blocks all access until release is called, as on a hanging disk.
func slowFile(t *testing.T) (slow string, release func()) {
	slow = filepath.Join(t.TempDir(), "slow")
	text, err := os.ReadFile("/bin/sleep")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(slow, text, 0o755); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(slow)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skip("the file system has no leases:", err)
	}
	return slow, func() {
		if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_UNLCK); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSlowExec(t *testing.T) {
	slow, release := slowFile(t)
	b := newBench(t, func(c *Config) { c.Spec.Command = slow + " 1000" })
	other := newBench(t, func(c *Config) { c.Spec.Autorestart = process.RestartAlways }, "exit", "0")
	b.startBlockedOn(slow)
	other.start()
	other.await(process.Exited)
	if i := b.Info(); i.State != process.Starting || i.Waiting != slow {
		t.Errorf("%s, waits for %q", i.State, i.Waiting)
	}
	release()
	b.await(process.Running)
}

// TestSlowCommandsAround checks that a process can be stopped while the files of its hooks and checks are
// blocked.
func TestSlowCommandsAround(t *testing.T) {
	slow, release := slowFile(t)
	defer release()
	prober := probe.New()
	defer prober.Close()
	secret := filepath.Join(t.TempDir(), "token")
	for name, change := range map[string]func(*process.Spec){
		"hook":  func(s *process.Spec) { s.Hooks[process.PostStart] = slow },
		"check": func(s *process.Spec) { s.Alive = process.Check{Kind: process.CheckCommand, Target: slow} },
		"secret of hook": func(s *process.Spec) {
			s.Hooks[process.PostStart], s.Secrets = "true", []process.Secret{{Name: "TOKEN", Path: secret}}
		},
		"secret of check": func(s *process.Spec) {
			s.Alive, s.Secrets = process.Check{Kind: process.CheckCommand,
				Target: "true"}, []process.Secret{{Name: "TOKEN", Path: secret}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			if err := unix.Mkfifo(secret, 0o600); err != nil {
				t.Fatal(err)
			}
			defer os.Remove(secret)
			b := newBench(t, func(c *Config) {
				c.Spec.AlivePeriod, c.Spec.AliveTimeout, c.Spec.AliveFailures, c.Spec.HookTimeout = time.Millisecond, time.Minute, 1, time.Minute
				c.Prober = prober
				change(c.Spec)
			}, "idle")
			// The timeout must be below the 45 seconds after which the kernel breaks a file lease.
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			if err := b.Start(ctx); err != nil {
				t.Fatal(err)
			}
			// The secret is written only once, for the program itself.
			if b.spec.Secrets != nil {
				if err := os.WriteFile(secret, []byte("swordfish\n"), 0); err != nil {
					t.Fatal(err)
				}
			}
			b.await(process.Running)
			if err := b.Stop(ctx, intent.Command{}, false); err != nil {
				t.Fatal(err)
			}
			b.await(process.Stopped)
		})
	}
}

// startBlockedOn repeats the start until Info names the file. Info shows what the launch waited for when Start
// returned, which is an earlier step on a busy host.
func (b *bench) startBlockedOn(file string) {
	b.t.Helper()
	b.until("a start waits for "+file, func() bool {
		if err := b.Start(b.t.Context()); err != nil {
			b.t.Fatal(err)
		}
		if strings.Contains(b.Info().Waiting, file) {
			return true
		}
		if err := b.Stop(b.t.Context(), intent.Command{}, false); err != nil {
			b.t.Fatal(err)
		}
		b.await(process.Stopped)
		return false
	})
}
