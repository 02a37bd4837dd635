package child

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// talker is a running fake child whose logged output the test can inspect.
type talker struct {
	*stage
	output syncBuffer
	reads  atomic.Int64
}

// withTalker runs a scenario with a child that has just written 100 lines, one each millisecond.
func withTalker(t *testing.T, change func(*process.Spec), story func(*talker)) {
	t.Helper()
	k := &talker{}
	onStage(t, func(s *stage, cfg *Config) {
		k.stage = s
		cfg.Crashed = func(Crash) {}
		cfg.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) {
			k.reads.Add(1)
			k.output.Write(data)
		}
		if change != nil {
			change(s.spec)
		}
	}, func(s *stage) {
		if err := s.Start(s.t.Context()); err != nil {
			s.t.Fatal(err)
		}
		synctest.Wait()
		k.chatter(100)
		story(k)
	})
}

func (k *talker) chatter(lines int) {
	for range lines {
		time.Sleep(time.Millisecond)
		k.say(Stdout, "line\n")
	}
}

// say writes text, and reports whether it was logged at once.
func (k *talker) say(stream Stream, text string) bool {
	k.fake.last().say(stream, text)
	return k.hasLogged(text)
}

func (k *talker) hasLogged(text string) bool {
	synctest.Wait()
	return strings.HasSuffix(k.output.String(), text)
}

func TestTalkativeStreamIsPaced(t *testing.T) {
	withTalker(t, nil, func(k *talker) {
		k.chatter(900)
		time.Sleep(readPause)
		if !k.hasLogged(strings.Repeat("line\n", 1000)) || k.reads.Load() > 30 {
			k.t.Errorf("1,000 lines took %d reads, and the log has %d bytes", k.reads.Load(), len(k.output.String()))
		}
		time.Sleep(2 * paceWindow)
		if !k.say(Stdout, "a lone line") || !k.say(Stdout, " in two pieces\n") {
			k.t.Error("a lone line was delayed")
		}
	})
}

func TestBurstEndsPacing(t *testing.T) {
	withTalker(t, nil, func(k *talker) {
		burst := strings.Repeat("x", readSize)
		k.say(Stdout, burst)
		time.Sleep(readPause)
		if !k.hasLogged(burst) || !k.say(Stdout, "second\n") || !k.say(Stdout, "third\n") {
			k.t.Error("a burst waited for more than one pause")
		}
		k.chatter(2000)
		if k.say(Stdout, "later\n") {
			k.t.Error("the pacing did not return after the burst")
		}
	})
}

func TestBurstDependsOnPipeSize(t *testing.T) {
	for pipeSize, want := range map[int]bool{4096: false, readSize: true} {
		var rate readRate
		var got bool
		for range talkativeReads {
			got = rate.record(time.Unix(1, 0), 1000, func() int { return pipeSize })
		}
		if got != want {
			t.Errorf("with a pipe of %d bytes, the pause is %t", pipeSize, got)
		}
	}
}

func TestAwaitedOutputIsNotPaced(t *testing.T) {
	for name, change := range map[string]func(*process.Spec){
		"listener": func(s *process.Spec) { s.Listener = true },
		"capture":  func(s *process.Spec) { s.Stdout.CaptureBytes = 100 },
		"events":   func(s *process.Spec) { s.Stdout.EventsEnabled = true },
		"ready check": func(s *process.Spec) {
			s.Ready = process.Check{Kind: process.CheckLog, Target: "ready"}
			s.ReadyTimeout = time.Minute
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTalker(t, change, func(k *talker) {
				if reads := k.reads.Load(); reads != 100 {
					k.t.Errorf("100 lines took %d reads", reads)
				}
			})
		})
	}
}

func TestPausedOutputIsReadFirst(t *testing.T) {
	for name, tt := range map[string]struct {
		act  func(*talker)
		then string
	}{
		"exit":       {act: func(k *talker) { k.fake.last().exit(1) }},
		"rotation":   {act: func(k *talker) { k.RotateLogs() }},
		"clear":      {act: func(k *talker) { k.ClearLogs(k.t.Context()) }},
		"last lines": {act: func(k *talker) { k.LastLines(k.t.Context()) }},
		"close":      {act: func(k *talker) { k.Close() }},
		"stderr":     {act: func(k *talker) { k.say(Stderr, "error\n") }, then: "error\n"},
	} {
		t.Run(name, func(t *testing.T) {
			withTalker(t, nil, func(k *talker) {
				if k.say(Stdout, "last\n") {
					k.t.Fatal("the stream is not paused")
				}
				tt.act(k)
				if !k.hasLogged("last\n" + tt.then) {
					k.t.Errorf("the log is %q", k.output.String())
				}
			})
		})
	}
}

func TestAlternatingStreamsKeepTheirOrder(t *testing.T) {
	withTalker(t, nil, func(k *talker) {
		for range 100 {
			time.Sleep(time.Millisecond)
			k.say(Stderr, "err\n")
			k.say(Stdout, "out\n")
		}
		if !k.hasLogged(strings.Repeat("err\nout\n", 100)) {
			k.t.Errorf("the log is %q", k.output.String())
		}
	})
}
