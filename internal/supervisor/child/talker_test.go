package child

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// talker is a running fake child whose logged output the test can inspect.
type talker struct {
	*stage
	output syncBuffer
	reads  atomic.Int64
}

// withTalker runs a scenario with a child that has just written 100 lines, one each millisecond.
func withTalker(t *testing.T, story func(*talker)) {
	t.Helper()
	k := &talker{}
	onStage(t, func(s *stage, cfg *Config) {
		k.stage = s
		cfg.Crashed = func(Crash) {}
		cfg.Hooks.Log = func(_ Stream, _ int, _ time.Time, data []byte) {
			k.reads.Add(1)
			k.output.Write(data)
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

// A program that does not wait at a full pipe loses its last lines if the daemon pauses between reads. The clock of the
// bubble stands still during say, so any pause fails the test.
func TestOutputIsReadWithoutPause(t *testing.T) {
	withTalker(t, func(k *talker) {
		k.chatter(2000)
		if reads := k.reads.Load(); reads != 2100 {
			k.t.Errorf("2,100 lines took %d reads", reads)
		}
		if !k.say(Stdout, strings.Repeat("x", readSize)) || !k.say(Stdout, "the reason\n") {
			k.t.Error("a burst after steady logging stays in the pipe")
		}
	})
}

func TestAlternatingStreamsKeepTheirOrder(t *testing.T) {
	withTalker(t, func(k *talker) {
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
