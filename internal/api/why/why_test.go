package why

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

func TestStateSince(t *testing.T) {
	early, late := time.Unix(100, 0), time.Unix(160, 0)
	for name, info := range map[string]process.Info{
		"ready timeout": {State: process.Backoff, Start: early, Stop: late},
		"failed spawn":  {State: process.Fatal, Start: late, Stop: early},
		"exit":          {State: process.Exited, Start: early, Stop: late},
		"restart":       {State: process.Running, Start: late, Stop: early},
	} {
		if got := stateSince(&info); !got.Equal(late) {
			t.Errorf("%s: got %v, want %v", name, got, late)
		}
	}
}

func TestWhyLeadsWithProblems(t *testing.T) {
	problem := doctor.Problem{
		Severity: doctor.Error, Check: doctor.Log, Node: "n2", Name: "web", Problem: "its output is lost",
		Hint: "make room", Impact: "no log", Evidence: []string{"no space"}, Command: "df",
	}
	now := time.Now()
	record := history.Record{Time: history.FormatTime(now), Text: "record"}
	e := explanation{problems: []doctor.Problem{problem}, causes: []history.Record{record}}
	e.setState("RUNNING", "web is RUNNING", "its output is lost")
	e.addUnknown([]string{"n3"})
	e.add(whyNextRun, "its next run is soon")
	why := e.render("web", now)
	summary := []string{"web is RUNNING", "unknown: there may be further problems on n3", "its next run is soon"}
	if !slices.Equal(why.Summary, summary) {
		t.Errorf("got the summary %q, want %q", why.Summary, summary)
	}
	got := why.Text
	want := `web is RUNNING
error (log) n2 web: its output is lost
    make room
    impact: no log
    | no space
    next: df
unknown: there may be further problems on n3

` + formatTime(now, now) + " record"
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestWhyQuotesNoUnrelatedRollout(t *testing.T) {
	records := []history.Record{
		{Kind: history.Config, Name: "shop", Event: history.EventRolloutEnded, Text: "old failure"},
		{Kind: history.Config, Name: "shop", Text: "update"},
		{Kind: history.Config, Name: "shop", Event: history.EventRolloutEnded, Text: "last result"},
	}
	for name, want := range map[string][]string{"shop": {"update", "last result"}, "shop:web": {"update"}} {
		var got []string
		for _, r := range dropUnrelatedRollouts(records, name) {
			got = append(got, r.Text)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
