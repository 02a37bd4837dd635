package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestCrashLoopOutlastsARestartOfItsNode(t *testing.T) {
	s := newStage(t)
	for _, problems := range []int{0, 0, 1} {
		s.pass(40 * time.Second)
		s.enter(0, "n1", process.Exited)
		stored := CrashLoops(s.logs["n1"].List(s.Now), s.Now)
		s.logs["n1"] = SymptomLog{}
		s.logs["n1"].Restore(stored, s.Now)
		s.enter(0, "n1", process.Starting)
		s.enter(0, "n1", process.Running)
		s.list(problems)
	}
	s.pass(3 * time.Minute)
	s.list(0)
}
