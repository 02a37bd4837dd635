package child

import (
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
)

// A process becomes RUNNING when an output line matches, however that line is split into chunks.
func TestReadyByLog(t *testing.T) {
	onStage(t, func(s *stage, _ *Config) {
		s.spec.StartSecs, s.spec.Ready, s.spec.ReadyTimeout = 0, process.Check{Kind: process.CheckLog,
			Target: "^ready in [0-9]+ ms$"}, time.Minute
	}, func(s *stage) {
		s.start()
		c := s.fake.last()
		c.say(Stdout, "not ready in 5 ms\nread")
		c.say(Stderr, "y in 5 ms\n")
		c.say(Stdout, strings.Repeat("x", maxReadyLine+10)+"\nready in ")
		synctest.Wait()
		if got := s.Info().State; got != process.Starting {
			t.Errorf("%s too early", got)
		}
		c.say(Stdout, "12 ms\r\n")
		s.expect("0s STARTING", "0s RUNNING")
	})
}

// checked runs a scenario with a process whose health checks are fake commands.
func checked(t *testing.T, change func(*process.Spec), story func(s *stage)) {
	onStage(t, func(s *stage, cfg *Config) {
		s.spec.StartSecs, s.spec.ReadyTimeout, s.spec.AliveTimeout, s.spec.AliveFailures = 0, time.Minute, time.Second, 2
		change(s.spec)
		cfg.Prober = probe.New()
	}, func(s *stage) {
		defer s.cfg.Prober.Close()
		story(s)
	})
}

func TestReadyCheck(t *testing.T) {
	ready := process.Check{Kind: process.CheckCommand, Target: "check"}
	checked(t, func(s *process.Spec) { s.Ready = ready }, func(s *stage) {
		s.start()
		for range 3 {
			s.next("check").exit(1)
			if s.sleep(time.Second); s.Info().State != process.Starting {
				t.Fatalf("%s in spite of the check", s.Info().State)
			}
		}
		s.next("check").exit(0)
		synctest.Wait()
		if s.Info().State != process.Running {
			t.Errorf("%s when it is ready", s.Info().State)
		}
		if before := s.fake.attempts(); s.fake.children[0].Args[0] != "p" || !s.fake.last().has("SUPERVISOR_PID=101") {
			t.Errorf("%d children", before)
		} else if s.sleep(time.Hour); s.fake.attempts() != before {
			t.Error("it is asked though it is ready")
		}
	})
	checked(t, func(s *process.Spec) { s.Ready, s.StartRetries = ready, 0 }, func(s *stage) {
		s.fake.script = func(_ int, c *fakeChild) error {
			if c.Args[0] == "check" {
				c.exit(3)
			}
			return nil
		}
		s.start()
		s.sleep(time.Minute)
		if info := s.Info(); info.State != process.Fatal ||
			info.SpawnErrKind != process.SpawnErrNotReady ||
			info.SpawnErr != "not ready after 60 seconds: check: exit status 3" {
			t.Errorf("%s: %s", info.State, info.SpawnErr)
		}
	})
}

// The watchdog timeout restarts with each new child.
func TestWatchdogOfTheNextChild(t *testing.T) {
	checked(t, func(s *process.Spec) {
		s.Watchdog, s.Autorestart = 3*time.Second, process.RestartAlways
	}, func(s *stage) {
		s.start()
		s.sleep(2 * time.Second)
		s.fake.last().exit(1)
		s.sleep(3 * time.Second)
		s.expect("0s STARTING", "0s RUNNING", "2s EXITED", "2s STARTING", "2s RUNNING", "5s STOPPING", "5s STOPPED",
			"5s STARTING", "5s RUNNING")
	})
}

func TestAliveCheck(t *testing.T) {
	checked(t, func(s *process.Spec) {
		s.Alive, s.AlivePeriod = process.Check{Kind: process.CheckCommand, Target: "check"}, 10*time.Second
	}, func(s *stage) {
		var bad atomic.Bool
		s.fake.script = func(_ int, c *fakeChild) error {
			switch {
			case c.Args[0] != "check":
				bad.Store(false) // The process is healthy again after a restart.
			case bad.Load():
				c.exit(1)
			default:
				c.exit(0)
			}
			return nil
		}
		s.start()
		s.sleep(5 * time.Minute)
		s.expect("0s STARTING", "0s RUNNING")
		bad.Store(true)
		s.sleep(5 * time.Minute)
		s.mu.Lock()
		defer s.mu.Unlock()
		var states []string
		for _, line := range s.history {
			_, state, _ := strings.Cut(line, " ")
			states = append(states, state)
		}
		if got := strings.Join(states, " "); got != "STARTING RUNNING STOPPING STOPPED STARTING RUNNING" {
			t.Errorf("went through %s", got)
		}
		if c := s.Counts(); c.Hung != 1 || c.Silent {
			t.Errorf("counted %+v", c)
		}
	})
}

// A process that keeps running after failed checks is unhealthy until a check passes, even across an upgrade.
func TestUnhealthy(t *testing.T) {
	checked(t, func(s *process.Spec) {
		s.Alive, s.AlivePeriod, s.AliveAction = process.Check{Kind: process.CheckCommand,
			Target: "check"}, 10*time.Second, process.AliveNone
	}, func(s *stage) {
		var well atomic.Bool
		s.fake.script = func(_ int, c *fakeChild) error {
			if c.Args[0] == "check" && well.Load() {
				c.exit(0)
			} else if c.Args[0] == "check" {
				c.exit(1)
			}
			return nil
		}
		var told []string
		s.cfg.Health = func(i process.Info) { told = append(told, i.Unhealthy.Reason) }
		s.start()
		s.sleep(time.Hour)
		saved, err := s.Freeze(s.t.Context())
		if err != nil {
			t.Fatal(err)
		}
		cfg := s.cfg
		cfg.Saved = &saved
		next, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		next.Begin()
		defer next.Close()
		s.sleep(time.Hour)
		if info := next.Info(); info.Unhealthy.Reason != "check: exit status 1" ||
			time.Since(info.Unhealthy.Since) < 2*time.Hour-time.Minute || !next.Counts().Silent {
			t.Errorf("%s, %+v", info.State, info.Unhealthy)
		}
		well.Store(true)
		s.sleep(time.Minute)
		if info := next.Info(); info.Unhealthy != (process.Unhealthy{}) || info.State != process.Running {
			t.Errorf("%s, %+v", info.State, info.Unhealthy)
		}
		if got := strings.Join(told, "|"); got != "check: exit status 1|" {
			t.Errorf("told %q", got)
		}
	})
}

// sd_notify messages have the same meaning as under systemd.
func TestNotices(t *testing.T) {
	onStage(t, func(s *stage, _ *Config) {
		s.spec.Ready, s.spec.ReadyTimeout, s.spec.AliveAction = process.Check{Kind: process.CheckNotify}, time.Minute, process.AliveNone
	}, func(s *stage) {
		say := func(line string) {
			if err := s.call(s.t.Context(), func() error { s.handleNotification(line); return nil }); err != nil {
				t.Fatal(err)
			}
		}
		s.start()
		say("EXTEND_TIMEOUT_USEC=7200000000")
		s.sleep(time.Hour)
		say("READY=1")
		s.expect("0s STARTING", "1h0m0s RUNNING")
		say("WATCHDOG=trigger")
		if !strings.Contains(s.Info().Unhealthy.Reason, "WATCHDOG=trigger") {
			t.Errorf("it has found an error, and is %+v", s.Info().Unhealthy)
		}
		say("WATCHDOG_USEC=5000000") // Without watchdog_secs, the request is ignored.
		if say("WATCHDOG=1"); s.Info().Unhealthy != (process.Unhealthy{}) {
			t.Errorf("it is well again, and is %+v", s.Info().Unhealthy)
		}
	})
}

func TestCheckThatCannotStartStopsNothing(t *testing.T) {
	check := process.Check{Kind: process.CheckCommand, Target: "check"}
	checked(t, func(s *process.Spec) { s.Ready, s.Alive, s.AlivePeriod = check, check, time.Second }, func(s *stage) {
		var isShort atomic.Bool
		s.fake.script = func(_ int, c *fakeChild) error {
			switch {
			case c.Args[0] != "check":
			case isShort.Load():
				return os.NewSyscallError("fork", syscall.EAGAIN)
			default:
				c.exit(0)
			}
			return nil
		}
		isShort.Store(true)
		s.start()
		pid := s.Info().PID
		for _, want := range []process.State{process.Starting, process.Running, process.Running} {
			s.sleep(2 * time.Minute)
			if info := s.Info(); info.State != want || info.PID != pid {
				t.Fatalf("got %s with pid %d, want %s with pid %d", info.State, info.PID, want, pid)
			}
			isShort.Store(!isShort.Load())
		}
	})
}
