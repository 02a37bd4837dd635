package probe

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// program simulates the check commands of a program and records when they run.
type program struct {
	took   time.Duration // took is the duration of each check. A negative value means forever.
	status syscall.WaitStatus

	mu      sync.Mutex
	begun   time.Time
	asked   []time.Duration // The times are relative to begun.
	running int
	killed  int
	told    []string // Each entry holds a time and a result.
}

// ask begins a check of the program.
func (g *program) ask(p *Prober, period, timeout time.Duration) *Task {
	g.begun = time.Now()
	return p.Start(Request{
		Check:   process.Check{Kind: process.CheckCommand},
		Run:     g.run,
		Period:  period,
		Timeout: timeout,
	}, func(err error) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.told = append(g.told, fmt.Sprintf("%s %v", time.Since(g.begun), err))
	})
}

func (g *program) run(_ context.Context, ended func(syscall.WaitStatus)) (kill func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.asked = append(g.asked, time.Since(g.begun))
	if g.running++; g.running > 1 {
		g.told = append(g.told, "asked twice at once")
	}
	once := sync.OnceFunc(func() {
		g.mu.Lock()
		g.running--
		status := g.status
		g.mu.Unlock()
		ended(status)
	})
	switch {
	case g.took == 0:
		go once()
	case g.took > 0:
		time.AfterFunc(g.took, once)
	}
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.killed++
		time.AfterFunc(500*time.Millisecond, once) // The command exits only some time after the kill.
	}, nil
}

func (g *program) set(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}

// sleep advances the time and waits for everything that is due.
func sleep(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func exit(code int) syscall.WaitStatus { return syscall.WaitStatus(code << 8) }

func expect[T comparable](t *testing.T, what string, got []T, want ...T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// Readiness is detected soon after it occurs, and a program that never gets ready is checked once per second.
func TestReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		defer p.Close()
		g := &program{status: exit(1)}
		g.ask(p, 0, time.Second)
		sleep(time.Minute)
		g.set(func() { g.status = 0 })
		sleep(time.Minute)

		const ms = time.Millisecond
		expect(t, "asked first", g.asked[:10], 0, 50*ms, 100*ms, 150*ms, 200*ms, 250*ms, 320*ms, 400*ms, 500*ms, 630*ms)
		for i, at := range g.asked[1:] {
			if pause := at - g.asked[i]; pause > time.Second || pause > max(50*ms, at/4+minGranularity) {
				t.Errorf("not asked for %s after %s", pause, g.asked[i])
			}
		}
		if n := len(g.asked); n != len(g.told) || n > 80 || g.told[n-2] != "59.2s exit status 1" ||
			g.told[n-1] != "1m0.19s <nil>" {
			t.Errorf("asked %d times and told %d, at last %s", n, len(g.told), g.told[len(g.told)-2:])
		}
	})
}

// An alive check first runs after one period and then once per period, even after a slow check. Only changes
// and errors are reported.
func TestAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		defer p.Close()
		g := &program{}
		defer g.ask(p, 10*time.Second, 30*time.Second).Stop()
		sleep(60 * time.Second)
		second := g.asked[1]
		if g.asked[0] != 10*time.Second || second < 20*time.Second-minGranularity ||
			second > 20*time.Second+10*minGranularity {
			t.Errorf("asked first at %s", g.asked[:2])
		}
		for i, at := range g.asked[1:] {
			if at != second+time.Duration(i)*10*time.Second {
				t.Errorf("asked at %s, not once in a period", g.asked)
			}
		}
		expect(t, "told", g.told, "10s <nil>")

		g.set(func() { g.asked, g.told, g.took, g.status = nil, nil, 25*time.Second, exit(2) })
		sleep(80 * time.Second)
		expect(t, "pauses of a slow one", []time.Duration{g.asked[1] - g.asked[0], g.asked[2] - g.asked[1]},
			30*time.Second, 30*time.Second)
		if len(g.told) < 2 {
			t.Errorf("told only %s", g.told)
		}
	})
}

// The checks of thousands of programs that start together are soon spread over the period.
func TestSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		defer p.Close()
		const programs, periods = 1000, 10
		all := make([]program, programs)
		for i := range all {
			all[i].ask(p, 10*time.Second, time.Second)
		}
		sleep(periods * 10 * time.Second)
		inSecond := make([]int, 10*periods+1)
		for i := range all {
			for _, at := range all[i].asked {
				inSecond[at/time.Second]++
			}
		}
		for second, n := range inSecond[30 : 10*periods] {
			if n < programs/20 || n > programs/5 {
				t.Errorf("%d of %d programs are asked in second %d", n, programs, 30+second)
			}
		}
	})
}

// A command that does not answer in time is killed, and has ended before it is run again.
func TestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		defer p.Close()
		g := &program{took: -1}
		g.ask(p, 0, 1500*time.Millisecond)
		sleep(4 * time.Second)
		expect(t, "told", g.told, "1.5s no response within 1.5 s", "3.38s no response within 1.5 s")
		expect(t, "asked", g.asked, 0, 2*time.Second)
		expect(t, "killed", []int{g.killed}, 2)
	})
}

// After Stop or Close, no more checks run and a running command is killed.
func TestStop(t *testing.T) {
	for _, end := range []string{"Stop", "Close"} {
		synctest.Test(t, func(t *testing.T) {
			p := New()
			defer p.Close()
			slow, quick, last := &program{took: -1}, &program{status: exit(1)}, &program{}
			tasks := []*Task{slow.ask(p, 0, time.Minute), quick.ask(p, 0, time.Minute),
				last.ask(p, time.Minute, time.Minute)}
			sleep(10 * time.Millisecond)
			if end == "Close" {
				p.Close()
				tasks = append(tasks, last.ask(p, 0, time.Minute))
			}
			for _, task := range tasks {
				task.Stop()
				task.Stop()
			}
			sleep(time.Hour)
			expect(t, end+": told", slices.Concat(slow.told, quick.told, last.told), "0s exit status 1")
			expect(t, end+": asked, killed", []int{len(slow.asked), slow.killed, len(quick.asked), len(last.asked)}, 1,
				1, 1, 0)
			expect(t, end+": left", []int{len(p.queue), len(p.waiting), p.workers}, 0, 0, 0)
		})
	}
}

// The result callback may stop its own task.
func TestStopWhenTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		defer p.Close()
		tasks := make(chan *Task, 1)
		var told []error
		check, _ := process.ParseCheck("unix:///nowhere/at/all")
		tasks <- p.Start(Request{Check: check, Period: time.Second}, func(err error) {
			told = append(told, err)
			(<-tasks).Stop()
		})
		sleep(time.Minute)
		if len(told) != 1 || told[0] == nil || told[0].Error() != "no such file or directory" {
			t.Errorf("told %v", told)
		}
	})
}

// At most maxWorkers goroutines wait for hanging programs. Every check still runs and gets its full timeout.
func TestWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New()
		defer p.Close()
		all := make([]program, 2*maxWorkers)
		for i := range all {
			all[i].took = 2 * time.Second
			all[i].ask(p, 0, 3*time.Second)
		}
		sleep(time.Second)
		p.mu.Lock()
		expect(t, "workers, waiting", []int{p.workers, len(p.waiting)}, maxWorkers, maxWorkers)
		p.mu.Unlock()
		sleep(4 * time.Second)
		for i := range all {
			if len(all[i].told) != 1 || all[i].asked[0]+all[i].took > 4*time.Second {
				t.Fatalf("program %d was asked at %s and told %s", i, all[i].asked, all[i].told)
			}
		}
	})
}
