package appdata

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
)

func TestRetention(t *testing.T) {
	// Each word is a deploy: p and m are its snapshots before prepare and the migration, in capitals if it has succeeded.
	// u is like m, but the migration itself has failed.
	// The result has the worth of each snapshot.
	for _, tt := range []struct {
		deploys, want string
		keep          int
		age           time.Duration
	}{
		{deploys: "PM PM PM", keep: 2, age: minRetention, want: "00 22 22"},
		{deploys: "PM PM PM", keep: 2, want: "02 22 22"},
		{deploys: "P P", want: "0 0"},
		{deploys: "P p", want: "0 3"},
		{deploys: "PM pm pm pm", keep: 1, age: minRetention, want: "22 33 00 11"},
		{deploys: "pm pm pm", keep: 1, want: "33 01 11"},
		{deploys: "p pm pm pm", keep: 1, age: minRetention, want: "3 03 00 11"},
		{deploys: "m m m M", keep: 2, age: minRetention, want: "2 0 1 2"},
		{deploys: "m u u u", keep: 2, age: minRetention, want: "3 3 0 1"},
		{deploys: "m m M M", keep: 2, age: minRetention, want: "0 0 2 2"},
	} {
		var all []datadir.Snapshot
		for i, deploy := range strings.Fields(tt.deploys) {
			for _, c := range deploy {
				all = append(all, datadir.Snapshot{
					Deploy: int64(i), PrecedesMigration: unicode.ToLower(c) != 'p', HasSucceeded: unicode.IsUpper(c),
					IsUnfinished: c == 'u',
				})
			}
		}
		got := ""
		for _, w := range rateSnapshots(all, tt.keep, time.Time{}.Add(tt.age)) {
			got += fmt.Sprint(w)
		}
		if got != strings.ReplaceAll(tt.want, " ", "") {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
