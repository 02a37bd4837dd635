package child

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// TestUpgradeInPlace runs a small daemon (see upgrade) that executes itself again while its children keep
// running.
func TestUpgradeInPlace(t *testing.T) {
	b := newBench(t, nil, "upgrade", t.TempDir())
	b.start()
	info := b.await(process.Exited)
	want := "cat: same pid true, log \"one\\ntwo\\n\", then STOPPING STOPPED\nidle: EXITED\n" +

		"late: STARTING, pid 0, waiting for pre_start, then RUNNING, log \"prepared\\n\"\ngroup: STOPPING, then STOPPED, rest lives false\n"
	if got := b.read("out"); got != want || info.ExitStatus != 0 {
		t.Errorf("exit status %d\n got %q\nwant %q\nstderr %s", info.ExitStatus, got, want, b.read("err"))
	}
}

// image is the test daemon before or after its upgrade. It has the children cat and idle, and a process group
// that is being stopped.
type image struct {
	dir                    string
	system                 *System
	ended                  chan error
	saved                  []Saved // saved is the state that is passed across the upgrade.
	cat, idle, group, late *Actor
}

// upgrade runs the test daemon. It starts the children, kills idle during the upgrade, and executes itself
// again.
func upgrade(role, dir string) {
	d := &image{dir: dir, ended: make(chan error, 1), saved: make([]Saved, 4)}
	var err error
	d.system, err = NewSystem(slog.New(slog.DiscardHandler))
	check(err)
	check(d.system.Subreaper())
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if role == "upgrade" {
		d.cat, d.idle, d.group, d.late = d.actor("cat", nil), d.actor("idle", nil), d.actor("group",
			nil), d.actor("late", nil)
		go func() { d.ended <- d.system.Run() }()
		d.first(ctx)
	}
	text, err := os.ReadFile(filepath.Join(dir, "saved"))
	check(err)
	check(json.Unmarshal(text, &d.saved))
	d.cat, d.idle = d.actor("cat", &d.saved[0]), d.actor("idle", &d.saved[1])
	d.group, d.late = d.actor("group", &d.saved[2]), d.actor("late", &d.saved[3])
	go func() { d.ended <- d.system.Run() }()
	d.second(ctx)
}

func (d *image) actor(name string, saved *Saved) *Actor {
	play := []string{name}
	if name == "group" {
		play = []string{"parent", "stubborn"}
	}
	spec := testSpec(d.dir, play...)
	spec.KillAsGroup, spec.StopWaitSecs = name == "group", 5 // The upgrade must fit into this time.
	// This process is STARTING during the upgrade, because its pre_start command is still running.
	if name == "late" {
		spec.Hooks[process.PreStart], spec.HookTimeout = "/bin/sh -c 'while ! test -e "+d.dir+
			"/go; do sleep 0.05; done; echo prepared'", time.Minute
	}
	spec.Name, spec.Stdout.File, spec.Stderr.File = name, filepath.Join(d.dir, name), ""
	a, err := New(Config{
		Spec:   spec,
		Shared: &Shared{Env: os.Environ(), Spawner: d.system, Logger: slog.New(slog.DiscardHandler)},
		Saved:  saved,
	})
	check(err)
	a.Begin()
	return a
}

// first runs before the upgrade. It ends with an exec and never returns.
func (d *image) first(ctx context.Context) {
	check(d.cat.Start(ctx))
	check(d.idle.Start(ctx))
	d.until("both children exist", func() bool { return d.cat.Info().PID != 0 && d.idle.Info().PID != 0 })
	check(d.cat.WriteStdin(ctx, []byte("one\n")))
	d.awaitLog("one\n")
	check(d.late.Start(ctx))
	check(d.group.Start(ctx))
	d.until("the group is up", func() bool { return strings.Contains(d.read("group"), "up\n") })
	check(d.group.Stop(ctx, intent.Command{}, false))
	d.until("its leader has ended", func() (ended bool) {
		check(d.group.call(ctx, func() error { ended = d.group.survivors != nil; return nil }))
		return ended
	})
	check(d.system.Suspend())
	check(<-d.ended)
	check(syscall.Kill(d.idle.Info().PID, syscall.SIGKILL))
	for i, a := range []*Actor{d.cat, d.idle, d.group, d.late} {
		var err error
		d.saved[i], err = a.Freeze(ctx)
		check(err)
	}
	text, err := json.Marshal(d.saved)
	check(err)
	check(os.WriteFile(filepath.Join(d.dir, "saved"), text, 0o600))
	check(KeepOpen(d.saved))
	self, err := os.Executable()
	check(err)
	check(syscall.Exec(self, []string{self, "play", "upgraded", d.dir}, os.Environ()))
}

// second runs after the upgrade and prints its findings to stdout.
func (d *image) second(ctx context.Context) {
	pid, was := d.cat.Info().PID, d.group.Info().State
	check(d.cat.WriteStdin(ctx, []byte("two\n")))
	d.awaitLog("one\ntwo\n")
	steps := d.cat.Watch()
	check(d.cat.Stop(ctx, intent.Command{}, false))
	stopping, err := steps.Next(ctx)
	check(err)
	stopped, err := steps.Next(ctx)
	check(err)
	text, err := os.ReadFile(filepath.Join(d.dir, "cat"))
	check(err)
	fmt.Printf("cat: same pid %v, log %q, then %s %s\n", pid == d.saved[0].Child.PID, text, stopping.State,
		stopped.State)
	info, err := d.idle.Wait(ctx, func(i process.Info) bool { return i.State == process.Exited })
	check(err)
	fmt.Printf("idle: %s\n", info.State)
	before := d.late.Info()
	check(os.WriteFile(filepath.Join(d.dir, "go"), nil, 0o600))
	info, err = d.late.Wait(ctx, func(i process.Info) bool { return i.State == process.Running })
	check(err)
	fmt.Printf("late: %s, pid %d, waiting for %s, then %s, log %q\n", before.State, before.PID, before.Waiting,
		info.State, d.read("late"))
	info, err = d.group.Wait(ctx, func(i process.Info) bool { return i.State == process.Stopped })
	check(err)
	pid, err = strconv.Atoi(grandchildLine.FindStringSubmatch(d.read("group"))[1])
	check(err)
	fmt.Printf("group: %s, then %s, rest lives %v\n", was, info.State, lives(pid))
}

func (d *image) awaitLog(want string) {
	d.until(fmt.Sprintf("the log is %q", want), func() bool { return d.read("cat") == want })
}

func (d *image) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(d.dir, name))
	return string(text)
}

func (d *image) until(what string, met func() bool) {
	if !wait.Poll(waitTimeout, met) {
		check(fmt.Errorf("timeout: %s", what))
	}
}

// check terminates the test daemon if err is not nil.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
