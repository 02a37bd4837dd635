package rolling

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example, and then checks that ten more rolling restarts lose no request.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/rolling")
	s.Play(t, "Start")
	s.Play(t, "Restart under load")
	const control = "bin/supervisorctl -c examples/rolling/etc/supervisord.conf"
	out, err := s.Run("bin/plant visit http://127.0.0.1:" + s.Port("61712") +
		"/ 40 sh -ec 'for i in 0 1 2 3 4 5 6 7 8 9; do " + control + " restart --rolling all; done'")
	if err != nil || strings.Count(out, "started") != 20 || !strings.Contains(out, "\n0 refused, 0 reset, 0 failed\n") {
		t.Errorf("%v\n%s", err, out)
	}
	s.Play(t, "Stop")
	s.End(t)
}
