package api

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestStateSince(t *testing.T) {
	early, late := time.Unix(100, 0), time.Unix(160, 0)
	for name, info := range map[string]process.Info{
		"ready timeout": {State: process.Backoff, Start: early, Stop: late},
		"failed spawn":  {State: process.Fatal, Start: late, Stop: early},
		"exit":          {State: process.Exited, Start: early, Stop: late},
		"restart":       {State: process.Running, Start: late, Stop: early},
	} {
		if got := stateSince(&info); !got.Equal(late) {
			t.Errorf("%s: got %v, want %v", name, got, late)
		}
	}
}
