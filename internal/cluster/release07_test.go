package cluster

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/process"
)

// release07Flags is how release 0.7 encodes the flags of a BudgetReport.
const release07Flags = `{"knows_calls":true,"knows_spares":true,"knows_data_marks":true,"protocol":6}`

func encodeJSON(t *testing.T, value any) string {
	t.Helper()
	data, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func decodeDelta(t *testing.T, text string) (d Delta) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestReportHasFlagsForRelease07(t *testing.T) {
	l := newLab(t, "", nil)
	l.step(LocalAppSummary{AppSummary: identity.AppSummary{}})
	got := encodeJSON(t, l.c.Report().Replicas)
	for _, want := range []string{`"budget":` + release07Flags, `"knows_changes":true`} {
		if !strings.Contains(got, want) {
			t.Errorf("the report %s lacks %s", got, want)
		}
	}
}

func TestHandoverHasFlagsOfPeersForRelease07(t *testing.T) {
	l := operation(t, "", nil)
	l.delta("n2", decodeDelta(t, `{"replicas":{"budget":`+release07Flags+`}}`))
	saved := l.c.Save(l.now).Replicas
	for _, nick := range []string{"n1", "n2"} {
		if got := encodeJSON(t, saved.Nodes[nick].Budget); got != release07Flags {
			t.Errorf("%s has the saved budget %s, want %s", nick, got, release07Flags)
		}
	}
}

func TestStopInShutdownOfRelease07IsSeen(t *testing.T) {
	l := operation(t, "", nil, "shop:db")
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.delta("n2", decodeDelta(t, `{"ended":`+encodeJSON(t, stopped("shop:db"))+`}`))
	if got := l.proc("shop:db").infos[l.c.byID["n2"]].State; got != process.Stopped {
		t.Errorf("the process is %s on n2, want STOPPED", got)
	}
}

func TestReportsAreRepeatedForRelease07(t *testing.T) {
	l, domains, mark := operation(t, "", nil), shopIngress("a", 2), liveOn("n1", 1)
	l.step(LocalIngress{Report: domains})
	l.step(LocalAppSummary{AppSummary: identity.AppSummary{}})
	l.step(LocalDataMark{App: "shop", Mark: mark})
	effects := slices.Clone(l.delta("n2", decodeDelta(t, `{"replicas":{"wants_repeat":true}}`)))
	effects = append(effects, l.step(Timer{})...)
	for name, matches := range map[string]func(*ReplicaReport) bool{
		"budget":  func(r *ReplicaReport) bool { return r.Budget != nil },
		"summary": func(r *ReplicaReport) bool { return r.AppSummary != nil },
		"domains": func(r *ReplicaReport) bool { return reflect.DeepEqual(r.Ingress, &domains) },
		"marks":   func(r *ReplicaReport) bool { return r.DataMarks["shop"] == mark },
	} {
		if findShared(effects, matches) == nil {
			t.Errorf("the node does not repeat its %s", name)
		}
	}
}

func TestNoSpareOf07ClaimsNoMove(t *testing.T) {
	change := ReplicaChange{NoSpare: "the app stops while its files move to shared"}
	if got := change.DescribeNoSpare(); !strings.Contains(got, "the app's data needs the old process to stop first") {
		t.Errorf("got the warning %q", got)
	}
}
