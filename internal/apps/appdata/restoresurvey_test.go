package appdata

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
)

// surveyWithSilentPeer returns a survey on n1, whose peer n2 responds after respondsAfter, and counts as lost after
// lostAfter.
func surveyWithSilentPeer(source string, respondsAfter, lostAfter time.Duration) restoreSurvey {
	begin := time.Now()
	return restoreSurvey{
		restore: ops.DataRestore{App: "shop", Source: source},
		view: func() *cluster.View {
			self := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n1", Nick: "n1"}}
			peer := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n2", Nick: "n2"}, KnowsDataMarks: true}
			if time.Since(begin) < lostAfter {
				peer.State = cluster.InstanceRunning
			}
			return &cluster.View{Self: self, Instances: []*cluster.InstanceView{self, peer}}
		},
		survey: func() map[string]status {
			if time.Since(begin) < respondsAfter {
				return map[string]status{"n1": {}}
			}
			return map[string]status{"n1": {}, "n2": {}}
		},
	}
}

func TestRestoreWaitsForSilentNode(t *testing.T) {
	const soon, late = 3 * time.Second, time.Hour
	for name, tt := range map[string]struct {
		source                   string
		respondsAfter, lostAfter time.Duration
		wantWait                 time.Duration
		wantNodes                []string
		wantErr                  string
	}{
		"all respond":         {ops.FromNewestCopy, 0, late, 0, []string{"n1", "n2"}, ""},
		"responds soon":       {ops.FromNewestCopy, soon, late, soon, []string{"n1", "n2"}, ""},
		"lost soon":           {ops.FromNewestCopy, late, soon, soon, []string{"n1"}, ""},
		"lost soon, archive":  {ops.FromArchive, late, soon, soon, []string{"n1"}, ""},
		"stays silent":        {ops.FromOlderCopy, late, late, fullSurvey, nil, "n2 does not respond"},
		"stays silent, empty": {ops.FromNothing, late, late, fullSurvey, []string{"n1"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				begin := time.Now()
				nodes, err := surveyWithSilentPeer(tt.source, tt.respondsAfter, tt.lostAfter).run(t.Context())
				if (err == nil) != (tt.wantErr == "") || err != nil && !strings.Contains(err.Error(), tt.wantErr) {
					t.Errorf("got the error %v, want %q", err, tt.wantErr)
				}
				if got := slices.Sorted(maps.Keys(nodes)); !slices.Equal(got, tt.wantNodes) {
					t.Errorf("got the nodes %v, want %v", got, tt.wantNodes)
				}
				if waited := time.Since(begin); waited != tt.wantWait {
					t.Errorf("waited for %v, want %v", waited, tt.wantWait)
				}
			})
		})
	}
}

func TestRestoreStopsWaitingWhenCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := surveyWithSilentPeer(ops.FromArchive, time.Hour, time.Hour).run(ctx)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got the error %v, want that of the context", err)
		}
	})
}
