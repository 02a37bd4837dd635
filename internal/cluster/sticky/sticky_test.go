package sticky

import "testing"

var (
	first    = Claim{Generation: 1, ID: "z", Node: "n1"}
	second   = first.Next("n2", "b")
	released = first.Next("", "c")
)

func liveMark(c Claim) Mark { return Mark{Known: c, Live: c} }

func TestBeats(t *testing.T) {
	ascending := []Claim{
		{},
		{Generation: 1, ID: "y", BeganEmpty: true},
		{Generation: 1, ID: "z", BeganEmpty: true},
		{Generation: 1, ID: "b"},
		{Generation: 1, ID: "c"},
		{Generation: 2, ID: "a", BeganEmpty: true},
	}
	for i, a := range ascending {
		for j, b := range ascending {
			if a.Beats(b) != (i > j) || a.Is(b) != (i == j) {
				t.Errorf("%+v against %+v: Beats = %t, Is = %t", a, b, a.Beats(b), a.Is(b))
			}
		}
	}
}

func TestDecide(t *testing.T) {
	type marks = map[string]Mark
	staged := Mark{Known: first, Staged: second}
	counted := func(count int64) Mark {
		return Mark{Known: first, Live: first, LiveAge: AgeOf(first, Counter{"n2": count})}
	}
	copied := Mark{Known: first, CopyAge: AgeOf(first, Counter{"n2": 2})}
	accepted := Mark{Known: second, Live: second, LiveAge: AgeOf(second, Counter{})}
	for name, tt := range map[string]struct {
		marks marks
		heard Claim
		state State
		node  string
	}{
		"no marks":       {marks: marks{"n1": {}}, state: Free},
		"live":           {marks: marks{"n1": liveMark(first), "n2": {}}, state: Ready, node: "n1"},
		"held":           {marks: marks{"n1": {Known: first, Live: first, IsHeld: true}}, state: Moving, node: "n1"},
		"undecided move": {marks: marks{"n1": liveMark(first), "n2": staged}, state: Ready, node: "n1"},
		"lost source":    {marks: marks{"n2": staged}, state: Lost, node: "n1"},
		"decided move":   {marks: marks{"n1": {Known: second, Live: first}, "n2": staged}, state: Moving, node: "n2"},
		"late target":    {marks: marks{"n1": {Known: second}, "n2": {Known: first}}, state: Moving, node: "n2"},
		"lost target":    {marks: marks{"n1": {Known: second, Live: first}}, state: Lost, node: "n2"},
		"former node":    {marks: marks{"n1": liveMark(first), "n2": liveMark(second)}, state: Ready, node: "n2"},
		"unstored claim": {marks: marks{"n1": liveMark(first)}, heard: second, state: Lost, node: "n2"},
		"lost data":      {marks: marks{"n1": {Known: first}}, state: Lost, node: "n1"},
		"renamed":        {marks: marks{"n3": liveMark(first)}, state: Ready, node: "n3"},
		"released":       {marks: marks{"n1": liveMark(first), "n2": {Known: released}}, state: Free},
		"older data":     {marks: marks{"n1": counted(1), "n2": copied}, state: Lost, node: "n1"},
		"copied data":    {marks: marks{"n1": counted(2), "n2": copied}, state: Ready, node: "n1"},
		"newer data":     {marks: marks{"n1": counted(3), "n2": copied}, state: Ready, node: "n1"},
		"no counter":     {marks: marks{"n1": liveMark(first), "n2": copied}, state: Ready, node: "n1"},
		"older clone":    {marks: marks{"n2": copied, "n3": counted(1)}, state: Lost, node: "n1"},
		"accepted data":  {marks: marks{"n2": accepted, "n3": copied}, state: Ready, node: "n2"},
	} {
		p := Decide(tt.marks, tt.heard)
		if p.State != tt.state || p.Node != tt.node {
			t.Errorf("%s: got %+v, want state %d on %q", name, p, tt.state, tt.node)
		}
		if p.Admits("other") != (tt.state == Free) || p.Admits(tt.node) != (tt.state <= Ready) {
			t.Errorf("%s: %+v admits the wrong nodes", name, p)
		}
	}
}

func TestNextDuty(t *testing.T) {
	renamed := first
	renamed.Node = "n3"
	for name, tt := range map[string]struct {
		mark Mark
		best Claim
		want Duty
	}{
		"at rest":          {mark: liveMark(first), best: first, want: NoDuty},
		"lagging view":     {mark: liveMark(second), best: first, want: NoDuty},
		"better claim":     {mark: liveMark(first), best: second, want: Learn},
		"new nick":         {mark: liveMark(first), best: renamed, want: Learn},
		"outdated data":    {mark: Mark{Known: second, Live: first}, best: second, want: SetAside},
		"restore in place": {mark: Mark{Known: second, Live: first, Staged: second}, best: second, want: SetAside},
		"released":         {mark: Mark{Known: released, Live: first}, best: released, want: Unmark},
		"undecided move":   {mark: Mark{Known: first, Staged: second}, best: first, want: NoDuty},
		"decided move":     {mark: Mark{Known: second, Staged: second}, best: second, want: Install},
		"beaten move":      {mark: Mark{Known: released, Staged: second}, best: released, want: DropStaged},
	} {
		if got := tt.mark.NextDuty(Placement{Claim: tt.best}); got != tt.want {
			t.Errorf("%s: got duty %d, want %d", name, got, tt.want)
		}
	}
}

func TestNextClaimBeatsInterruptedMove(t *testing.T) {
	marks := map[string]Mark{"n2": {Known: first, Staged: second}}
	if next := NextClaim(Decide(marks, Claim{}), marks, "n2", "a"); !next.Beats(second) {
		t.Errorf("%+v loses against %+v", next, second)
	}
}

func TestMayStage(t *testing.T) {
	for _, m := range []Mark{{Known: first, Staged: second}, liveMark(second)} {
		if m.MayStage(first.Next("n2", "z")) || !m.MayStage(second.Next("n2", "a")) {
			t.Errorf("%+v must accept a higher generation, and no other", m)
		}
	}
}
