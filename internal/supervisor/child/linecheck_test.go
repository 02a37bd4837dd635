package child

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestReadyLineMayHaveColours(t *testing.T) {
	for _, pattern := range []string{"^ready in 3 ms$", `\[32mready`} {
		c := newLineCheck(process.Check{Kind: process.CheckLog, Target: pattern})
		c.consume(Stdout, []byte("\x1b[32mready\x1b["))
		c.consume(Stdout, []byte("0m in 3 ms\r\n"))
		if !c.found {
			t.Errorf("%q does not match", pattern)
		}
	}
}
