package cluster

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestListChange(t *testing.T) {
	for _, tt := range []struct{ before, after, want string }{
		{before: "abc", after: "", want: `null`},
		{before: "", after: "ab", want: `[{"added":["a","b"]}]`},
		{before: "abcdef", after: "abcdef", want: `[{"count":6}]`},
		{before: "abcdef", after: "bcdef", want: `[{"from":1,"count":5}]`},
		{before: "abcdef", after: "abxef", want: `[{"count":2,"added":["x"]},{"from":4,"count":2}]`},
		{before: "abcdef", after: "fabcde", want: `[{"from":5,"count":1},{"count":5}]`},
		{before: "aab", after: "xaab", want: `[{"added":["x"]},{"count":3}]`},
	} {
		before, after := strings.Split(tt.before, ""), strings.Split(tt.after, "")
		change := diffLists(before, after)
		if got, _ := json.Marshal(change); string(got) != tt.want {
			t.Errorf("%q to %q is sent as %s, want %s", tt.before, tt.after, got, tt.want)
		}
		list := before
		if !change.applyTo(&list) || !slices.Equal(list, after) || strings.Join(before, "") != tt.before {
			t.Errorf("%q to %q results in %q, and leaves the old list as %q", tt.before, tt.after, list, before)
		}
	}
}

// checkModesChange checks that the difference between a and b is noticed, and that a peer with a arrives at b.
func checkModesChange(t *testing.T, a, b Modes) {
	t.Helper()
	if a.hasDecisionsOf(&b) && a.hasObservationsOf(&b) {
		t.Error("the change is not noticed")
	}
	if !b.hasDecisionsOf(&b) || !b.hasObservationsOf(&b) {
		t.Error("equal Modes count as changed")
	}
	d := Delta{ModesChange: diffModes(&a, &b)}
	if got, ok := d.ModesAfter(a); !ok || !reflect.DeepEqual(got, b) {
		t.Errorf("the peer has %+v, want %+v", got, b)
	}
}

// TestModesChangeHasEveryField fails if a field is added to Modes and not to ModesChange.
func TestModesChangeHasEveryField(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Modes]()) {
		var changed Modes
		switch v := reflect.ValueOf(&changed).Elem().FieldByIndex(field.Index); v.Kind() {
		case reflect.Bool:
			v.SetBool(true)
		case reflect.String:
			v.SetString("n1")
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		case reflect.Map:
			v.Set(reflect.ValueOf(map[string]InstanceState{"n1": InstanceRunning}))
		default:
			v.Set(reflect.ValueOf(1).Convert(v.Type()))
		}
		t.Run(field.Name, func(t *testing.T) { checkModesChange(t, Modes{}, changed) })
	}
}

func TestUnfitChangeRequestsReport(t *testing.T) {
	for _, piece := range []ListPiece[string]{{Count: 1}, {From: 1}, {From: -1, Count: 1}, {Count: -1}} {
		l := operation(t, "", nil)
		effects := l.delta("n2", Delta{ModesChange: &ModesChange{Left: ListChange[string]{piece}}})
		if len(matching(effects, func(e Effect) bool { _, is := e.(Resync); return is })) != 1 {
			t.Errorf("%+v causes %v, want a Resync", piece, effects)
		}
	}
}

func TestLargeClusterSendsHandshakesTogether(t *testing.T) {
	const size = 30
	l := newLab(t, "", withNodes(size))
	before := l.c.seq
	l.join("n2")
	l.join("n3")
	if state := l.c.View().Self.Modes.Instances["n3"]; state != InstanceRunning || l.c.seq != before {
		t.Fatalf("n3 is %s after %d changes, want RUNNING after none", state, l.c.seq-before)
	}
	l.wait(time.Second)
	if state := l.c.Report().Modes.Instances["n3"]; state != InstanceRunning || l.c.seq != before+1 {
		t.Errorf("peers see n3 as %s after %d changes, want RUNNING after one", state, l.c.seq-before)
	}
}
