package child

import (
	"encoding/json"
	"fmt"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// A crash report has the last output lines of that run, with or without logs. The lines survive an upgrade.
func TestCrash(t *testing.T) {
	var told []string
	var cfg Config
	onStage(t, func(s *stage, c *Config) {
		c.Crashed = func(c Crash) {
			told = append(told, fmt.Sprintf("%s %d %v %q", c.Info.State, c.PID, c.Status.Signal(), c.Output))
		}
		cfg = *c
	}, func(s *stage) {
		s.start()
		s.fake.last().say(Stderr, "first\n")
		synctest.Wait()
		s.fake.last().die(syscall.SIGSEGV)
		s.sleep(time.Second) // The process is restarted.
		s.fake.last().say(Stdout, "second")
		synctest.Wait()
		saved, err := s.Freeze(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(saved)
		if err != nil {
			t.Fatal(err)
		}
		cfg.Saved = &Saved{}
		if err := json.Unmarshal(text, cfg.Saved); err != nil {
			t.Fatal(err)
		}
		next, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		next.Begin()
		s.fake.last().say(Stdout, " run")
		s.fake.last().die(syscall.SIGKILL)
		synctest.Wait()
		if lines, err := next.LastLines(t.Context()); err != nil || fmt.Sprint(lines) != "[second run]" {
			t.Errorf("last lines %q, %v", lines, err)
		}
		next.Close()
		<-next.Done()
	})
	want := `[BACKOFF 101 segmentation fault ["first"] BACKOFF 102 killed ["second run"]]`
	if got := fmt.Sprint(told); got != want {
		t.Errorf("told %s\nwant %s", got, want)
	}
}
