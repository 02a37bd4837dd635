package deploy

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/appdir"
)

func TestWatchSeesCommandThatRunsDuringSurvey(t *testing.T) {
	var all observations
	earlier, running, later := &appdir.Observation{}, &appdir.Observation{}, &appdir.Observation{}
	all.add("shop", earlier, func() {})()
	endRunning := all.add("shop", running, func() {})

	list := all.watch("shop")
	endRunning()
	all.add("blog", &appdir.Observation{}, func() {})()
	all.add("shop", later, func() {})()
	if got, want := list(), []*appdir.Observation{running, later}; !slices.Equal(got, want) {
		t.Errorf("the survey sees %v, want %v", got, want)
	}
	if got := all.watch("shop")(); len(got) > 0 {
		t.Errorf("a later survey sees %d finished commands, want none", len(got))
	}
}
