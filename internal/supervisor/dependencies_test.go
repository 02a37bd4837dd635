package supervisor_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func ns(name string) process.Namespec { return process.ParseNamespec(name) }

// traced returns the section of a program that records its starts and stops in the file "trace".
func traced(name, pause, more string) string {
	return fmt.Sprintf("[program:%s]\ncommand=PLAY trace DIR/trace %s %s\nstartsecs=0\nautostart=false\n%s\n", name,
		name, pause, more)
}

// notes waits until the trace file has at least count lines, and returns them.
func notes(t *testing.T, s *supervisortest.Supervisor, count int) []string {
	t.Helper()
	var lines []string
	supervisortest.Until(t, fmt.Sprintf("%d notes", count), func() bool {
		data, _ := os.ReadFile(s.Path("trace"))
		lines = slices.Collect(strings.Lines(string(data)))
		return len(lines) >= count
	})
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return lines
}

// waits blocks until the named process is waiting for dependencies with the given description.
func waits(t *testing.T, s *supervisortest.Supervisor, name, text string) {
	t.Helper()
	supervisortest.Until(t, name+" waits for "+text, func() bool {
		p, err := s.Process(ns(name))
		return err == nil && p.Info.State == process.Starting && p.Info.PID == 0 && p.Info.Waiting == text
	})
}

func TestStartWithoutWait(t *testing.T) {
	s := supervisortest.New(t, `[program:db]
command=PLAY idle
autostart=false
ready_check=test -e DIR/ready
[program:web]
command=PLAY idle
autostart=false
startsecs=0
depends_on=db
`, nil)
	s.Start()
	if err := s.StartProcess(t.Context(), intent.Command{}, ns("web"), false); err != nil {
		t.Fatal(err)
	}
	waits(t, s, "web", "db (STARTING)")
	s.Write("ready", "")
	s.Wait("web", process.Running)
}

// TestFewerThatWait checks that processes that wait for a dependency can be removed like stopped processes.
func TestFewerThatWait(t *testing.T) {
	s := supervisortest.New(t, `[program:db]
command=PLAY idle
startsecs=600
[program:web]
command=PLAY idle
numprocs=3
process_name=web%(process_num)d
depends_on=db
`, nil)
	s.Start()
	waits(t, s, "web:web2", "db (STARTING)")
	if _, _, err := s.SetNumprocs(t.Context(), "web", 1); err != nil {
		t.Fatal(err)
	}
	if got := s.States(); got != "db STARTING, web:web0 STARTING" {
		t.Errorf("states %s", got)
	}
}

// TestRemovedWhileOthersWait checks that a process keeps waiting for a removed dependency until it is added
// again, and that the caller gets an error.
func TestRemovedWhileOthersWait(t *testing.T) {
	s := supervisortest.New(t, `[program:db]
command=PLAY idle
startsecs=600
[program:web]
command=PLAY idle
startsecs=0
depends_on=db
`, nil)
	s.Start()
	waits(t, s, "web", "db (STARTING)")
	if err := s.StopProcess(t.Context(), intent.Command{}, ns("db"), true); err != nil {
		t.Fatal(err)
	}
	waits(t, s, "web", "db (STOPPED)")
	if err := s.RemoveGroup(t.Context(), "db"); err != nil {
		t.Fatal(err)
	}
	waits(t, s, "web", "db (unknown)")
	if err := s.StopProcess(t.Context(), intent.Command{}, ns("web"), true); err != nil {
		t.Fatal(err)
	}
	err := s.StartProcess(t.Context(), intent.Command{}, ns("web"), true)
	if !errors.Is(err, supervisor.ErrAbnormalTermination) || !strings.Contains(err.Error(), "db (unknown)") {
		t.Errorf("the start ends with %v", err)
	}
	s.Configure("[program:db]\ncommand=PLAY idle\nstartsecs=0\n[program:web]\ncommand=PLAY idle\nstartsecs=0\ndepends_on=db\n")
	if _, err := s.Reread(); err != nil {
		t.Fatal(err)
	}
	if err := s.AddGroup(t.Context(), "db"); err != nil {
		t.Fatal(err)
	}
	s.Wait("web", process.Running)
}

// TestStopIsHeld checks that a dependent that ignores its stop signal delays the stop of its dependency until
// it exits.
func TestStopIsHeld(t *testing.T) {
	s := supervisortest.New(t, traced("db", "0s", "")+`[program:web]
command=/bin/sh -c "trap '' TERM; touch DIR/deaf; while ! test -e DIR/end; do sleep 0.02; done; exit 3"
startsecs=0
stopwaitsecs=600
autostart=false
depends_on=db
`, nil)
	s.Start()
	if err := s.StartProcess(t.Context(), intent.Command{}, ns("web"), true); err != nil {
		t.Fatal(err)
	}
	supervisortest.Until(t, "web ignores signals", func() bool { _, err := os.Stat(s.Path("deaf")); return err == nil })
	notes(t, s, 1)
	if _, err := s.StopAll(t.Context(), intent.Command{}, false); err != nil {
		t.Fatal(err)
	}
	if got := s.States(); got != "db STOPPING, web STOPPING" {
		t.Errorf("states %s", got)
	}
	if p, _ := s.Process(ns("db")); !p.Info.Needy {
		t.Error("the stop of db is not held")
	}
	s.Write("end", "")
	s.Wait("db", process.Stopped)
	if got, want := notes(t, s, 3), []string{"db starts", "db stops", "db ends"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// Dependents that exit immediately must neither restart too early nor leave the stop of their dependency
// delayed forever.
func TestRestartWithThreeLevels(t *testing.T) {
	s := supervisortest.New(t, traced("db", "-", "")+traced("api", "-", "restart_with=db")+
		traced("web", "-", "restart_with=api")+
		traced("cron", "-", "depends_on=db"), nil)
	s.Start()
	for _, name := range []string{"web", "cron"} {
		if err := s.StartProcess(t.Context(), intent.Command{}, ns(name), true); err != nil {
			t.Fatal(err)
		}
	}
	lives := notes(t, s, 4)
	slices.Sort(lives)
	want := []string{"api starts", "cron starts", "db starts", "web starts"}
	if !slices.Equal(lives, want) {
		t.Fatalf("%q, want %q", lives, want)
	}
	turn := []string{"web stops", "web ends", "api stops", "api ends", "db stops", "db ends", "db starts", "api starts",
		"web starts"}
	for round := range 20 {
		os.Remove(s.Path("trace"))
		if err := s.StopProcess(t.Context(), intent.Command{}, ns("db"), true); err != nil {
			t.Fatal(err)
		}
		waits(t, s, "web", "api (STARTING)")
		waits(t, s, "api", "db (STOPPED)")
		if err := s.StartProcess(t.Context(), intent.Command{}, ns("db"), true); err != nil {
			t.Fatal(err)
		}
		s.Wait("web", process.Running)
		got := notes(t, s, len(turn))
		// With startsecs=0 the programs start at the same time, so the order of their start lines is arbitrary.
		slices.SortStableFunc(got[6:], func(a, b string) int { return slices.Index(turn, a) - slices.Index(turn, b) })
		if !slices.Equal(got, turn) {
			t.Fatalf("round %d: %q, want %q", round, got, turn)
		}
	}
	s.Wait("cron", process.Running)
}

// TestThousandNeedOne checks that a thousand dependents all start after their dependency and stop before it.
func TestThousandNeedOne(t *testing.T) {
	const many = 1000
	s := supervisortest.New(t, fmt.Sprintf(`[program:db]
command=/bin/sleep 1000
ready_check=test -e DIR/ready
priority=999
stdout_logfile=NONE
stderr_logfile=NONE
[program:web]
command=/bin/sleep 1000
startsecs=0
priority=1
numprocs=%d
process_name=web%%(process_num)d
depends_on=db
stdout_logfile=NONE
stderr_logfile=NONE
`, many), nil)
	s.Start()
	if log := read(t, s.Path("main.log")); strings.Contains(log, "spawned: 'web") {
		t.Error("somebody has not waited")
	}
	s.Write("ready", "")
	// On a busy machine, all the starts together can outlast one wait.
	for count := 1; count <= many+1; count += many / 10 {
		supervisortest.Until(t, fmt.Sprint(count, " are RUNNING"), func() bool {
			return strings.Count(s.States(), "RUNNING") >= count
		})
	}
	if _, err := s.StopAll(t.Context(), intent.Command{}, true); err != nil {
		t.Fatal(err)
	}
	log := read(t, s.Path("main.log"))
	first, last := strings.Index(log, "stopped: db "), strings.LastIndex(log, "stopped: web")
	if first < last || strings.Count(log, "spawned: 'web") != many {
		t.Errorf("db stopped at %d, the last of the others at %d; %d spawned", first, last,
			strings.Count(log, "spawned: 'web"))
	}
}
