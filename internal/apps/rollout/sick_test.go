package rollout

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSickNodes(t *testing.T) {
	for _, tt := range []struct {
		name      string
		action    Action
		failing   []string
		isSick    bool
		wantState string
		// wantMigrators lists the nodes that run prepare_once.
		wantMigrators []string
	}{
		{"the migrator cannot prepare", Prepare, []string{"n1"}, true, "done", []string{"n2"}},
		{"most nodes cannot prepare", Prepare, []string{"n1", "n2"}, true, "done", []string{"n3"}},
		{"no node can prepare", Prepare, []string{"n1", "n2", "n3"}, true, "back", nil},
		{"a healthy node cannot prepare", Prepare, []string{"n2"}, false, "back", nil},
		{"a node cannot switch", Try, []string{"n2"}, true, "done", []string{"n1"}},
		{"no node can switch", Try, []string{"n1", "n2", "n3"}, true, "back", []string{"n1"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			runScenarios(t, 3, func(s *scenario) {
				var migrators []string
				node := ""
				s.check = func(h *host, _ Task) { node = h.name }
				s.decide = func(task Task, o *Outcome) {
					if task.Action == Migrate {
						migrators = append(migrators, node)
					}
					if task.Action == tt.action && slices.Contains(tt.failing, node) {
						o.Err = errors.New("no space left")
						o.IsSick = tt.isSick
					}
				}
				s.deployApp()
				r := s.want("n1", tt.wantState, "")
				if !slices.Equal(migrators, tt.wantMigrators) {
					t.Errorf("prepare_once ran on %v, want %v", migrators, tt.wantMigrators)
				}
				lines := strings.Join(r.ProgressLines(), "\n")
				if strings.Count(lines, "no space left") != len(tt.failing) || strings.Contains(lines, "lost") {
					t.Errorf("want the reason for each of %v, got:\n%s", tt.failing, lines)
				}
				s.checkIdle()
			})
		})
	}
}

func TestRollbackToVersionOfSickNodeEndsItsCatchUp(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.run()
		node := ""
		s.check = func(h *host, _ Task) { node = h.name }
		s.decide = func(task Task, o *Outcome) {
			if node == "n3" && (task.Action == Prepare || task.Action == Adopt) {
				o.Err = errors.New("no space left")
				o.IsSick = true
			}
		}
		s.deployApp()
		s.run()
		master := s.host("n1")
		if len(master.core.NodesBehind()) == 0 {
			t.Error("n3 is not behind after the deploy")
		}
		all := master.core.Saved().Rollouts
		back := Request{Subject: shopApp, To: all[0].From, Nodes: []string{"n1", "n2"}, ReusesVersion: true}
		if _, err := master.core.Start(back, Epoch(all, shopApp), time.Unix(0, 0).Add(s.now)); err != nil {
			t.Fatal(err)
		}
		s.applyEffects(master)
		s.run()
		if behind := master.core.NodesBehind(); len(behind) > 0 {
			t.Errorf("after the rollback, these nodes are behind: %v", behind)
		}
	})
}
