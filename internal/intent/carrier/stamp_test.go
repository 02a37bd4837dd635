package carrier

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
)

// TestForward checks that a command keeps its age on another node, whatever the clock shows there.
func TestForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cmd := Stamped(intent.Command{IsRestart: true})
		time.Sleep(time.Minute)
		sent := Forward(With(t.Context(), Stamped(cmd)))
		time.Sleep(time.Hour)
		got := Command(WithForwarded(t.Context(), sent))
		if got.Stamp.ID != cmd.Stamp.ID || time.Since(got.Stamp.Began) != time.Minute || !got.IsRestart {
			t.Errorf("%+v has arrived as %+v", cmd, got)
		}
		if got := Command(WithForwarded(t.Context(), Forward(t.Context()))); got != (intent.Command{}) {
			t.Errorf("a call without a stamp has arrived as %+v", got)
		}
	})
}
