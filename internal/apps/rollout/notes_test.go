package rollout

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestFactsReachOtherNodes(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.until("n2:1")
		wait := progress.Note{Text: "web fails", Facts: progress.Facts{Kind: progress.KindFailedCheck, Process: "web"}}
		s.host("n2").core.NoteWait(shopApp, wait)
		s.applyEffects(s.host("n2"))
		r := s.want("n3", "done", "n1:1 n2:1 n3:1")
		notes := r.ProgressNotes()
		if !slices.ContainsFunc(notes, func(n progress.Note) bool { return reflect.DeepEqual(n, wait.On("n2")) }) {
			t.Errorf("the wait is missing from %+v", notes)
		}
		if slices.ContainsFunc(notes, func(n progress.Note) bool { return n.Kind == "" }) {
			t.Errorf("a note has no kind: %+v", notes)
		}
	})
}

func TestReportWithAndWithoutFacts(t *testing.T) {
	checked := progress.Summarize(progress.Action{Verb: progress.Checked, Names: []string{"web"}})
	const facts = `"note_facts": [{"kind": "actions", "actions": [{"verb": "checked", "names": ["web"]}]}]`
	for document, want := range map[string]progress.Note{
		`{"notes": ["judged web"]}`:                {Text: "judged web"},
		`{"notes": ["judged web"], ` + facts + `}`: checked,
	} {
		var report Report
		if err := json.Unmarshal([]byte(document), &report); err != nil {
			t.Fatal(err)
		}
		var r Rollout
		r.addReport("n1", report)
		if !reflect.DeepEqual(r.Notes, []Note{{Note: want.On("n1")}}) {
			t.Errorf("%s: got %+v, want %+v", document, r.Notes, want)
		}
	}
}

func TestPendingWarningKeepsItsWordingForScripts(t *testing.T) {
	change := cluster.ReplicaChange{Pending: []int{1}, After: &process.ReplicaOptions{Count: 2}}
	change.Program = process.Namespec{Group: "shop", Process: "web"}
	request := Request{Replicas: []cluster.ReplicaChange{change}}
	want := progress.Message("already pending, and not judged: shop:web_1").
		DisplayedAs("already pending, and not checked: shop:web_1")
	if got := request.replicaWarnings(""); !reflect.DeepEqual(got, []progress.Note{want}) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
