package appdata

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// A troubledPeer describes the node "peer" in a cluster that also has the nodes "local" and "master". Its times count
// from the start of the survey, and zero means never.
type troubledPeer struct {
	hasData, isBehindCutLink bool
	respondsAfter, lostAfter time.Duration
}

// newSurvey returns a survey that runs on the node "local".
func (p troubledPeer) newSurvey(choosesCopy bool) restoreSurvey {
	begin := time.Now()
	hasPassed := func(d time.Duration) bool { return d > 0 && time.Since(begin) >= d }
	s := restoreSurvey{dataNode: "master", choosesCopy: choosesCopy}
	if p.hasData {
		s.dataNode = "peer"
	}
	s.view = func() *cluster.View {
		v := newRunningView("peer")
		switch peer := v.Instance("peer"); {
		case p.isBehindCutLink:
			peer.State, peer.DownReason.Kind = cluster.InstanceStopped, cluster.IsUnresponsive
			v.Master().Modes.Instances = map[string]cluster.InstanceState{"peer": cluster.InstanceRunning}
		case hasPassed(p.lostAfter):
			peer.State, peer.DownReason.Kind = cluster.InstanceStopped, cluster.WasLost
		}
		return v
	}
	s.survey = func() map[string]status {
		nodes := map[string]status{"local": {}, "master": {}}
		if hasPassed(p.respondsAfter) {
			nodes["peer"] = status{}
		}
		return nodes
	}
	return s
}

func TestRestoreSurvey(t *testing.T) {
	const soon = 3 * time.Second
	for name, tt := range map[string]struct {
		peer     troubledPeer
		wantWait time.Duration
		// These are parts of the refusals. They are empty if the restore is allowed.
		wantForCopy, wantForArchive string
	}{
		"data node is lost": {peer: troubledPeer{hasData: true, lostAfter: soon}, wantWait: soon},
		"data node returns": {
			peer:        troubledPeer{hasData: true, respondsAfter: soon},
			wantWait:    soon,
			wantForCopy: "is running now", wantForArchive: "is running now",
		},
		"data node stays silent": {
			peer:        troubledPeer{hasData: true},
			wantWait:    fullSurvey,
			wantForCopy: "peer does not respond",
		},
		"data node is behind a cut link": {
			peer:        troubledPeer{hasData: true, isBehindCutLink: true},
			wantForCopy: "peer is running, and only its link", wantForArchive: "peer is running, and only its link",
		},
		"other node is silent": {wantForCopy: "peer does not respond"},
		"other node is behind a cut link": {
			peer:        troubledPeer{isBehindCutLink: true},
			wantForCopy: "may have a newer copy, and only its link",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for choosesCopy, want := range map[bool]string{true: tt.wantForCopy, false: tt.wantForArchive} {
					begin := time.Now()
					_, err := tt.peer.newSurvey(choosesCopy).run(t.Context())
					if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
						t.Errorf("choosesCopy=%t: got the error %v, want %q", choosesCopy, err, want)
					}
					if waited := time.Since(begin); waited != tt.wantWait {
						t.Errorf("choosesCopy=%t: waited for %v, want %v", choosesCopy, waited, tt.wantWait)
					}
				}
			})
		})
	}
}

func TestRestoreSurveyEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := troubledPeer{hasData: true}.newSurvey(false).run(ctx)
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got the error %v, want context.DeadlineExceeded", err)
		}
	})
}
