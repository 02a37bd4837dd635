package child

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config/envfile"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// withHooks configures one command for each kind of hook, named after that hook.
func withHooks(s *stage, _ *Config) {
	s.spec.StartSecs, s.spec.HookTimeout = 0, 30*time.Second
	for h := range process.HookKinds {
		s.spec.Hooks[h] = h.String()
	}
}

// next returns the most recently started command and checks its name.
func (s *stage) next(name string) *fakeChild {
	s.t.Helper()
	synctest.Wait()
	c := s.fake.last()
	if c.Args[0] != name {
		s.t.Fatalf("%s was started, wanted %s", c.Args[0], name)
	}
	return c
}

// has reports whether a command got a variable.
func (c *fakeChild) has(variable string) bool { return slices.Contains(c.Env, variable) }

// The hook commands run in order and get the pid and the exit status of the process in their environment.
func TestCommandsAround(t *testing.T) {
	onStage(t, withHooks, func(s *stage) {
		s.start()
		pre := s.next("pre_start")
		if s.Info().State != process.Starting || s.Info().PID != 0 || slices.ContainsFunc(pre.Env, func(v string) bool {
			return strings.HasPrefix(v, "SUPERVISOR_PID=")
		}) {
			t.Errorf("before the spawn: %+v", s.Info())
		}
		pre.exit(0)
		s.next("post_start").exit(1) // A failure of post_start does not affect the process.
		program := s.fake.children[1]
		if s.Info().PID != program.pid {
			t.Errorf("the pid is %d", s.Info().PID)
		}
		if err := s.Stop(s.t.Context(), intent.Command{}, false); err != nil {
			t.Fatal(err)
		}
		stop := s.next("pre_stop")
		if got := program.got(); got != "[]" || !stop.has("SUPERVISOR_PID=102") {
			t.Errorf("signals before pre_stop has ended: %s", got)
		}
		stop.exit(0)
		s.next("stop_command").exit(0)
		synctest.Wait()
		if got := program.got(); got != "[]" {
			t.Errorf("signals in spite of stop_command: %s", got)
		}
		program.die(syscall.SIGTERM)
		after := s.next("post_stop")
		if !after.has("SUPERVISOR_EXIT_STATUS=143") || !after.has("SUPERVISOR_EXPECTED=1") {
			t.Errorf("post_stop got %q", after.Env)
		}
		s.start() // The start waits for post_stop.
		if got := new(s.Info()).Description(time.Now(), time.UTC); got != "waiting for post_stop" {
			t.Errorf("the start says %q", got)
		}
		after.exit(0)
		s.next("pre_start")
	})
}

// A hanging hook command is killed with its process group. A hanging pre_start prevents the start of the
// program.
func TestHookThatHangs(t *testing.T) {
	onStage(t, withHooks, func(s *stage) {
		s.start()
		pre := s.next("pre_start")
		s.sleep(30 * time.Second)
		if got := pre.got(); got != "[group SIGKILL]" {
			t.Errorf("it got %s", got)
		}
		if info := s.Info(); info.State != process.Backoff ||
			info.SpawnErr != "pre_start failed: timed out after 30 seconds" {
			t.Errorf("%s: %s", info.State, info.SpawnErr)
		}
	})
}

// TestHookWhoseFileHangs checks that a blocked hook start is abandoned at its timeout, and that a late child is
// killed.
func TestHookWhoseFileHangs(t *testing.T) {
	onStage(t, withHooks, func(s *stage) {
		answers := make(chan struct{})
		s.fake.script = func(n int, _ *fakeChild) error {
			if n == 1 {
				<-answers
			}
			return nil
		}
		s.start()
		pre := s.next("pre_start")
		s.sleep(30 * time.Second)
		if info := s.Info(); info.State != process.Backoff ||
			info.SpawnErr != "pre_start failed: one of its files does not respond within 30 seconds" {
			t.Errorf("%s: %s", info.State, info.SpawnErr)
		}
		close(answers)
		synctest.Wait()
		if got := pre.got(); got != "[group SIGKILL]" {
			t.Errorf("it got %s", got)
		}
	})
}

// TestUpgradeWhileHookStarts checks that a starting hook continues after an upgrade. If its file was slow, the
// start is cancelled and repeated after the upgrade.
func TestUpgradeWhileHookStarts(t *testing.T) {
	for slow, signals := range map[time.Duration]string{
		inlineWait + inlineWait/2: "[]",
		time.Second:               "[group SIGKILL]",
	} {
		onStage(t, withHooks, func(s *stage) {
			s.fake.script = func(n int, _ *fakeChild) error {
				if n == 1 {
					time.Sleep(slow)
				}
				return nil
			}
			s.start()
			saved, err := s.Freeze(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			<-s.Done()
			if got := s.fake.last().got(); got != signals {
				t.Errorf("with a start that takes %v, the command got %s", slow, got)
			}
			cfg := s.cfg
			cfg.Saved = &saved
			next, err := New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			next.Begin()
			synctest.Wait()
			s.fake.last().exit(0)
			synctest.Wait()
			if info := next.Info(); info.State != process.Running {
				t.Errorf("with a start that takes %v, the program is %s: %s", slow, info.State, info.SpawnErr)
			}
			next.Close()
			<-next.Done()
		})
	}
}

// A stopwaitsecs value that overflows time.Duration gives the stop command unlimited time.
func TestStopCommandForEver(t *testing.T) {
	onStage(t, func(s *stage, _ *Config) {
		s.spec.StartSecs, s.spec.StopWaitSecs, s.spec.Hooks[process.StopCommand] = 0, 9_999_999_999, "quit"
	}, func(s *stage) {
		s.start()
		if err := s.Stop(s.t.Context(), intent.Command{}, false); err != nil {
			t.Fatal(err)
		}
		quit := s.next("quit")
		s.sleep(24 * time.Hour)
		if got := quit.got(); got != "[]" {
			t.Errorf("it got %s", got)
		}
		s.fake.children[0].exit(0)
		quit.exit(0)
	})
}

// A stop_command that fails is followed by the signal.
func TestStopCommandThatFails(t *testing.T) {
	onStage(t, func(s *stage, _ *Config) {
		s.spec.StartSecs, s.spec.Hooks[process.StopCommand] = 0, "quit"
	}, func(s *stage) {
		s.start()
		program := s.fake.last()
		if err := s.Stop(s.t.Context(), intent.Command{}, false); err != nil {
			t.Fatal(err)
		}
		s.next("quit").exit(1)
		synctest.Wait()
		if got := program.got(); got != "[SIGTERM]" || s.Info().State != process.Stopped {
			t.Errorf("%s after %s", s.Info().State, got)
		}
	})
}

func TestVariables(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	one := file("one", "\ufeff# A=comment\r\n\r\nA=1\r\nB=\"two words\"\n\ufeffexport\tE=e=e\nnothing\n =x\nQ='\n")
	two := file("two", "\xff\xfe"+strings.Join(strings.Split("A='$HOME'", ""), "\x00")+"\x00")
	secret := file("secret", "swordfish \n")
	spec := &process.Spec{
		Name:        "p",
		Group:       "g",
		Environment: []process.EnvVar{{Name: "B", Value: "own"}},
		Lifecycle: process.Lifecycle{
			EnvFiles: []process.EnvFile{
				{Path: one},
				{Path: filepath.Join(dir, "missing"), Optional: true},
				{Path: two},
			},
			Secrets: []process.Secret{{Name: "KEY", Path: secret}},
		},
	}
	var warnings []string
	warn := func(message string) { warnings = append(warnings, message) }
	files, secrets, err := readEnvFiles(t.Context(), spec, func(string) {}, warn)
	if err != nil {
		t.Fatal(err)
	}
	got := buildEnvironment([]string{"A=daemon", "PATH=/bin"}, spec, files, secrets)
	want := []string{"A=$HOME", "PATH=/bin", "SUPERVISOR_ENABLED=1", "SUPERVISOR_PROCESS_NAME=p",
		"SUPERVISOR_GROUP_NAME=g", "B=own", "E=e=e", "Q='", "KEY=swordfish "}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], one+":6: ") {
		t.Errorf("warnings = %q, want one about line 6 of the first file", warnings)
	}
	warnings = nil
	marked := &process.Spec{Lifecycle: process.Lifecycle{
		Secrets: []process.Secret{{Name: "KEY", Path: file("marked", "\ufeffkey\xff")}},
	}}
	_, secrets, err = readEnvFiles(t.Context(), marked, func(string) {}, warn)
	if !slices.Equal(secrets, []string{"KEY=\ufeffkey\xff"}) || len(warnings) != 1 || err != nil {
		t.Errorf("a secret with a mark: got %q, the warnings %q and %v", secrets, warnings, err)
	}
	for text, want := range map[string]string{
		"\xff\xfeA":                            "bad:1: the file begins as UTF-16",
		"\x00":                                 "zero byte",
		strings.Repeat("x", envfile.MaxSize+1): "more than",
	} {
		spec.EnvFiles = []process.EnvFile{{Path: file("bad", text)}}
		if _, _, err := readEnvFiles(t.Context(), spec, func(string) {}, warn); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("a bad file: %v", err)
		}
	}
	spec.EnvFiles = []process.EnvFile{{Path: filepath.Join(dir, "missing")}}
	if _, _, err := readEnvFiles(t.Context(), spec, func(string) {}, warn); err == nil ||
		!strings.Contains(err.Error(), "missing") {
		t.Errorf("a missing file: %v", err)
	}
}
