package fleet

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// TestReadme runs the example, and checks that the faulty change restarts nothing on the web nodes.
func TestReadme(t *testing.T) {
	s := story.Open(t, "examples/fleet")
	for _, title := range []string{"Start", "A merge request", "The merge", "A bad change"} {
		s.Play(t, title)
	}
	s.AwaitInOrder(t, "run/back.log", 0, "the trial of set 2 begins", "success: mailer entered RUNNING",
		"rolled back to set 1")
	for _, node := range []string{"web1", "web2"} {
		if starts := strings.Count(s.Read("run/"+node+".log"), "spawned: 'web'"); starts != 1 {
			t.Errorf("%s has started web %d times", node, starts)
		}
	}
	s.Play(t, "Stop")
	s.End(t)
}
