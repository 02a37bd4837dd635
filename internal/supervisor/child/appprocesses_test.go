package child

import (
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyUnusedAppsAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s System
		s.App("deployed")
		s.App("undeployed")
		s.App("preparing").trees = []appTree{{hasExited: new(atomic.Bool)}}
		time.Sleep(2 * appGrace)
		s.App("new")
		s.ForgetApps(func(name string) bool { return name != "deployed" })
		if got, want := slices.Sorted(maps.Keys(s.apps)), []string{"deployed", "new", "preparing"}; !slices.Equal(got, want) {
			t.Errorf("apps = %q, want %q", got, want)
		}
	})
}
