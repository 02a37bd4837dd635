package child

import (
	"errors"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestJobReadsEndOfFile(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Spec.Schedule = "@every 100d" }, "cat")
	b.start()
	b.await(process.Exited)
}

func TestWriteToNullStdin(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Spec.Command, c.Spec.Stdin = "sleep 1000", process.StdinNull })
	b.start()
	b.await(process.Running)
	if err := b.WriteStdin(t.Context(), []byte("x")); !errors.Is(err, ErrNullStdin) {
		t.Errorf("WriteStdin: %v, want %v", err, ErrNullStdin)
	}
}
