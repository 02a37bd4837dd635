package supervisor

import (
	"testing"
	"testing/synctest"
)

func TestStartWithheld(t *testing.T) {
	before := grouped("done exit 0 0.5;startsecs=0;autorestart=false")
	after := grouped("done exit 0 0.5;startsecs=0;autorestart=false", "added run", "manual run;autostart=false",
		"stopped run", "needy run;depends_on=stopped")
	changeTo(t, before, after, func(t *testing.T, w *world) {
		w.spawned()
		w.trial(t.Context(), TrialConfig{Drained: isDrained}).Update(allGroups)
		_ = w.StopProcess(t.Context(), byName, ns("g:stopped"), true) // The error says that it is not running.
		expectText(t, "spawned during the drain", w.spawned(), "")
		w.StartWithheld()
		synctest.Wait()
		expectText(t, "spawned", w.spawned(), "added")
	})
}
