package rollout

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

func TestWaitsAreUniqueAndBounded(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.until("n2:1")
		n2 := s.host("n2")
		for i := range 4 * maxWaits {
			n2.core.NoteWait(shopApp, progress.New(progress.KindWait, fmt.Sprint("waiting for web_", i/2)))
		}
		s.applyEffects(n2)
		r := s.want("n3", "done", "n1:1 n2:1 n3:1")
		if lines := strings.Join(r.ProgressLines(), "\n"); strings.Count(lines, "n2: waiting for") != maxWaits {
			t.Errorf("want %d waits of n2, got:\n%s", maxWaits, lines)
		}
		if waits := n2.core.UpdateFor("n1").Waits; len(waits) > 0 {
			t.Errorf("n2 still sends %v after the roll-out", waits)
		}
	})
}
