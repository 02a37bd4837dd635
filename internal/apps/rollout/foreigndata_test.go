package rollout

import (
	"slices"
	"testing"
)

func TestNewcomerDisownsTheDataOfDisplacedApps(t *testing.T) {
	saved := Saved{Inventories: map[Subject]Inventory{
		NewSubject(App, "displaced"):  {Displacement: Displacement{Move: "join"}},
		NewSubject(App, "related"):    {Displacement: Displacement{Move: "join", KeepsData: true}},
		NewSubject(App, "undeployed"): {HasForeignMark: true},
		NewSubject(App, "unique"):     {},
	}}
	if got, want := saved.AppSummary().ForeignData, []string{"displaced", "undeployed"}; !slices.Equal(got, want) {
		t.Errorf("ForeignData = %v, want %v", got, want)
	}
}
