package child

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// stallingSpawner returns from Spawn some time after the exec, like a daemon that is starved of CPU.
type stallingSpawner struct {
	*fakeSpawner
	stall time.Duration
}

type timedChild struct {
	Child
	execAt time.Time
}

func (c timedChild) execTime() time.Time { return c.execAt }

func (s stallingSpawner) Spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	c, err := s.fakeSpawner.Spawn(ctx, cmd, sink)
	timed := timedChild{Child: c, execAt: time.Now()}
	time.Sleep(s.stall)
	return timed, err
}

// TestRunIsMeasuredDespiteStall checks that a run lasts from its exec to its exit, whenever the actor learns of them.
func TestRunIsMeasuredDespiteStall(t *testing.T) {
	for name, c := range map[string]struct {
		slowExec, run time.Duration
		want          []string
	}{
		"good run":   {run: 1200 * time.Millisecond, want: []string{"0s STARTING", "1.1s RUNNING", "1.2s EXITED"}},
		"early exit": {run: 200 * time.Millisecond, want: []string{"0s STARTING", "1.1s BACKOFF", "1.1s FATAL"}},
		"slow exec": {slowExec: 5 * time.Second, run: 200 * time.Millisecond,
			want: []string{"0s STARTING", "6.1s BACKOFF", "6.1s FATAL"}},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage, cfg *Config) {
				s.spec.StartRetries = 0
				cfg.Spawner = stallingSpawner{fakeSpawner: s.fake, stall: 1100 * time.Millisecond}
				s.fake.script = func(_ int, child *fakeChild) error {
					time.Sleep(c.slowExec)
					time.AfterFunc(c.run, func() { child.end(syscall.WaitStatus(0)) })
					return nil
				}
			}, func(s *stage) {
				s.start()
				s.sleep(time.Minute)
				s.expect(c.want...)
				if info := s.Info(); info.Stop.Sub(info.Start) != c.run {
					t.Errorf("the run took %v, want %v", info.Stop.Sub(info.Start), c.run)
				}
			})
		})
	}
}

// groupSpawner counts how often it is asked for the process group of a child that has ended.
type groupSpawner struct {
	Spawner
	asked atomic.Int32
}

func (g *groupSpawner) Outlived(int, bool, func()) bool {
	g.asked.Add(1)
	return false
}

func (g *groupSpawner) KillSurvivors(int, syscall.Signal) error { return ErrGone }

// TestCalledOffStartReleasesGroup checks that the spawner can drop the record of a child whose start was
// cancelled.
func TestCalledOffStartReleasesGroup(t *testing.T) {
	groups := &groupSpawner{}
	onStage(t, func(s *stage, cfg *Config) {
		s.spec.KillAsGroup = true
		groups.Spawner = stallingSpawner{fakeSpawner: s.fake, stall: time.Second}
		cfg.Spawner = groups
	}, func(s *stage) {
		s.start()
		if err := s.Stop(t.Context(), intent.Command{}, false); err != nil {
			t.Error(err)
		}
		s.sleep(time.Minute)
		if got := groups.asked.Load(); got != 1 {
			t.Errorf("the group was looked for %d times, want 1", got)
		}
	})
}

// slowLogs is a spawner whose writes to log files take half a minute.
type slowLogs struct{ *fakeSpawner }

func (slowLogs) WriteLog(f *os.File, data []byte) (int, error) {
	time.Sleep(30 * time.Second)
	return f.Write(data)
}

// TestEnvFilesAreReadAfterSlowLog checks that a start which has waited for its log gets the present variables.
func TestEnvFilesAreReadAfterSlowLog(t *testing.T) {
	dir := t.TempDir()
	envFile := filepath.Join(dir, "env")
	setVersion := func(version string) {
		if err := os.WriteFile(envFile, []byte("VERSION="+version), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setVersion("1")
	onStage(t, func(s *stage, cfg *Config) {
		s.spec.Stdout.File, s.spec.Autorestart = filepath.Join(dir, "log"), process.RestartAlways
		s.spec.EnvFiles = []process.EnvFile{{Path: envFile}}
		cfg.Spawner = slowLogs{fakeSpawner: s.fake}
	}, func(s *stage) {
		s.start()
		s.fake.last().say(Stdout, "output")
		s.sleep(5 * time.Second)
		s.fake.last().exit(1)
		s.sleep(5 * time.Second)
		setVersion("2")
		s.sleep(time.Minute)
		if env := s.fake.last().Env; !slices.Contains(env, "VERSION=2") {
			t.Errorf("the second run has %q, want VERSION=2", env)
		}
	})
}
