package dashboard

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	records "github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/testutil/handlertest"
)

// Two rollbacks to one version count twice, although a second node has recorded a copy of each.
func TestActivityCountsEachDeployOnce(t *testing.T) {
	all := story("n1 in use", "n2 in use", "n2 in use", "n1 in use")
	for i, r := range all {
		r.Kind, r.Event, r.Alarm = records.Config, records.EventRolloutEnded, config.NotifyRolloutDone
		if r.Node == "the-n2" {
			r = r.CopyForApp()
		}
		all[i] = r
	}
	l := newLab(t, "", "job")
	l.cfg.Table = rows(func(string, []any) (any, error) { return all, nil })
	d := &desk{Dashboard: l.Dashboard, t: t, site: handlertest.Serve(t, l)}
	var got Activity
	d.get("/ui/api/activity", &got)
	if len(got.Events) != 2 {
		t.Errorf("got %+v, want two deploys", got.Events)
	}
}

// The first roll-out has lost its Master, the second has not, and release 0.4 has stored the records of the third.
func TestActivityCountsReportedDeploys(t *testing.T) {
	all := story("n2 a", "n3 a", "n2 b", "n1 b", "n3 b", "n1 c", "n2 c")
	for i := range all {
		r := &all[i]
		r.Kind, r.Event, r.Span = records.Config, records.EventRolloutReported, &records.RolloutSpan{ID: r.State}
		r.Outcome = "version 1 is in use"
		if r.Node == "the-n1" {
			r.Event = records.EventRolloutEnded
		}
		if r.State == "c" {
			r.Outcome = "version 2 is in use"
		}
	}
	all[5].Span = nil
	l := newLab(t, "", "job")
	l.cfg.Table = rows(func(string, []any) (any, error) { return all, nil })
	d := &desk{Dashboard: l.Dashboard, t: t, site: handlertest.Serve(t, l)}
	var got Activity
	d.get("/ui/api/activity", &got)
	var ids []uint64
	for _, e := range got.Events {
		ids = append(ids, e.ID)
	}
	if want := []uint64{1, 4, 6}; !slices.Equal(ids, want) {
		t.Errorf("got the records %v, want %v", ids, want)
	}
}

func TestClassify(t *testing.T) {
	deploy := records.Record{Kind: records.Config, Event: records.EventRolloutEnded, Alarm: config.NotifyRolloutDone}
	for _, tt := range []struct {
		name   string
		record records.Record
		want   string
	}{
		{"deploy", deploy, "deploy"},
		{"memory", records.Record{Kind: records.Process, State: "STOPPING", Event: records.EventMemoryRestart}, "memory"},
		{"text alone", records.Record{Kind: records.Process, State: "STOPPING", Text: "by memory_restart: x"}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			e := recordEntry(&cluster.View{}, &tt.record)
			if got := classify(&e); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
