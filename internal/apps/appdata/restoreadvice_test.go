package appdata

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
)

func TestSnapshotsToAdvise(t *testing.T) {
	// Each letter is a deploy with a migration. The versions and the start times count from 1.
	kinds := map[rune]datadir.Snapshot{
		'S': {HasSucceeded: true},
		'U': {HasSucceeded: true, UndoneBy: 8},
		't': {}, // The migration has succeeded or never begun, and the deploy has failed.
		'f': {IsUnfinished: true},
		'h': {IsUnfinished: true, WasHarmless: true},
	}
	for name, tt := range map[string]struct {
		deploys string
		ended   endedRollout
		want    []int
	}{
		"typo":                 {deploys: "St", ended: endedRollout{Deploy: 2, HasMigrated: true}},
		"failure after a typo": {deploys: "tf", ended: endedRollout{Deploy: 2}, want: []int{2}},
		"unchanged data":       {deploys: "h", ended: endedRollout{Deploy: 1}},
		"retries":              {deploys: "hffh", ended: endedRollout{Deploy: 4}, want: []int{2, 3}},
		"failed build":         {deploys: "f", ended: endedRollout{Deploy: 2}},
		"never begun":          {deploys: "ft", ended: endedRollout{Deploy: 2, HasMigrated: true}},
		"forced retry":         {deploys: "f", ended: endedRollout{Deploy: 2, HasMigrated: true}, want: []int{1}},
		"rollback": {deploys: "StUS", ended: endedRollout{Deploy: 8, To: 1, IsRollback: true},
			want: []int{3, 4}},
		"second rollback": {deploys: "SUS", ended: endedRollout{Deploy: 9, To: 1, IsRollback: true}, want: []int{3}},
	} {
		var all []datadir.Snapshot
		for i, letter := range tt.deploys {
			s := kinds[letter]
			s.Deploy, s.Version, s.PrecedesMigration = int64(i+1), i+1, true
			all = append(all, s)
		}
		list := tt.ended.listFailedMigrations
		if tt.ended.IsRollback {
			list = tt.ended.listUndoneMigrations
		}
		var got []int
		for _, s := range list(all) {
			got = append(got, s.Version)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got the snapshots of the versions %v, want %v", name, got, tt.want)
		}
	}
}
