package datadir

import (
	"maps"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

func TestFormerDataNodeKeepsItsSettings(t *testing.T) {
	items := []string{"config/master.key", "db/", "app.db", "app.db-wal"}
	settings := map[string]string{".env": "A=1", "config/master.key": "key", "db/.env.local": "B=2"}
	for steps, hasFinished := 1, false; !hasFinished; steps++ {
		l, moved := newLab(t), first.Next("n2", "moved")
		shared := l.folders[Shared]
		writeFiles(t, shared, settings)
		writeFiles(t, shared, map[string]string{"app.db": survey.SQLiteHeader, "app.db-wal": "rows", "config/other": "x"})
		all := readFiles(shared)
		must(t, l.HandOver(first, moved))
		hasFinished = l.interrupt(steps, func() { must(t, l.SetAside(false, items, nil)) })
		if !l.Mark().Live.IsZero() {
			must(t, l.SetAside(false, items, nil))
		}
		if got := readFiles(shared); !maps.Equal(got, settings) {
			t.Fatalf("after %d steps, the shared folder has %v, want %v", steps, got, settings)
		}
		if got := readFiles(l.Record().Asides[0].Paths[0] + "/shared"); hasFinished && !maps.Equal(got, all) {
			t.Errorf("%v was set aside, want %v", got, all)
		}
		must(t, l.stage(moved.Next("n1", "back"), decideNow))
		l.finish()
		if got := readFiles(shared); !maps.Equal(got, newFiles) {
			t.Fatalf("after the move back, the data is %v, want %v", got, newFiles)
		}
	}
}
