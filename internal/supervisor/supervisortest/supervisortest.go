package supervisortest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// waitTimeout limits every wait in this package.
const waitTimeout = 20 * time.Second

// Supervisor is a supervisor.Supervisor together with its test fixtures.
type Supervisor struct {
	*supervisor.Supervisor
	Bus     *event.Bus
	Log     *activitylog.Log
	Started *config.Config // Started is the configuration with which the Supervisor was created.
	Dir     string         // Dir is the test's temporary directory, with symbolic links resolved.

	tb testing.TB
}

// New creates, but does not start, a Supervisor for the given program sections (see Configure). The Supervisor
// is shut down at the end of the test. If change is not nil, it can adjust the dependencies first.
func New(tb testing.TB, programs string, change func(*Supervisor, *supervisor.Deps)) *Supervisor {
	tb.Helper()
	dir, err := filepath.EvalSymlinks(tb.TempDir())
	if err != nil {
		tb.Fatal(err)
	}
	s := &Supervisor{Bus: event.NewBus(), Dir: dir, tb: tb}
	s.Write("logs/.keep", "")
	s.Configure(programs)
	s.Started, err = s.Load()
	if err != nil {
		tb.Fatal(err)
	}
	s.Log, err = activitylog.Open(s.Started.Supervisord, nil)
	if err != nil {
		tb.Fatal(err)
	}
	deps := supervisor.Deps{
		Spawner: Children(tb),
		Log:     s.Log,
		Bus:     s.Bus,
		Env:     os.Environ(),
		Reload: func() (*config.Config, error) {
			return config.LoadPartly(s.Path("supervisord.conf"), config.Flags{}, nil)
		},
	}
	if change != nil {
		change(s, &deps)
	}
	s.Supervisor, err = supervisor.New(s.Started, deps)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(s.end)
	return s
}

func (s *Supervisor) end() {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		s.tb.Errorf("shutdown: %v", err)
	}
	s.Bus.Close()
	s.Log.Close()
}

// Configure writes the configuration file. In programs, PLAY is replaced by the command of the fake child
// program (see Main), and DIR by the test's directory.
func (s *Supervisor) Configure(programs string) {
	s.tb.Helper()
	self, err := os.Executable()
	if err != nil {
		s.tb.Fatal(err)
	}
	text := "[supervisord]\nlogfile=DIR/main.log\nchildlogdir=DIR/logs\nidentifier=tester\n" + programs
	s.Write("supervisord.conf", strings.NewReplacer("PLAY", self+" play", "DIR", s.Dir).Replace(text))
}

// Load reads the configuration file.
func (s *Supervisor) Load() (*config.Config, error) {
	return config.Load(s.Path("supervisord.conf"), config.Flags{}, nil)
}

// Path returns the path of the named file in the test's directory.
func (s *Supervisor) Path(name string) string { return filepath.Join(s.Dir, name) }

// Write writes a file in the test's directory, and creates missing parent directories.
func (s *Supervisor) Write(name, text string) {
	s.tb.Helper()
	if err := os.MkdirAll(filepath.Dir(s.Path(name)), 0o755); err != nil {
		s.tb.Fatal(err)
	}
	if err := os.WriteFile(s.Path(name), []byte(text), 0o644); err != nil {
		s.tb.Fatal(err)
	}
}

// Wait waits until the named process is in the given state, and returns its Info.
func (s *Supervisor) Wait(name string, state process.State) process.Info {
	s.tb.Helper()
	var info process.Info
	Until(s.tb, name+" is "+state.String(), func() bool {
		p, err := s.Process(process.ParseNamespec(name))
		info = p.Info
		return err == nil && info.State == state
	})
	return info
}

// States returns the names and states of all processes, in the form "g:p RUNNING, g:q STOPPED".
func (s *Supervisor) States() string {
	var all []string
	for _, p := range s.Processes() {
		all = append(all, p.Spec.Namespec().String()+" "+p.Info.State.String())
	}
	return strings.Join(all, ", ")
}

// Until polls until met returns true, and fails the test after a timeout.
func Until(tb testing.TB, what string, met func() bool) {
	tb.Helper()
	wait.Until(tb, waitTimeout, what, met)
}
