package pages

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLostPage(t *testing.T) {
	good, missing := steadyPage(200), steadyPage(404)
	for name, test := range map[string]struct {
		old, next pageScript
		// other is another page of the new version. It is nil if no visitor requests one.
		other pageScript
		fails bool
	}{
		"lost":                      {old: good, next: missing, fails: true},
		"all pages are lost":        {old: good, next: missing, other: missing, fails: true},
		"another page answers":      {old: good, next: missing, other: good},
		"another page answers late": {old: good, next: missing, other: changingPage(404, 3, 200)},
		"missing briefly":           {old: good, next: changingPage(404, 3, 200)},
		"missing before":            {old: missing, next: missing},
		"behind a login before":     {old: steadyPage(401), next: missing},
		"lost by both versions":     {old: changingPage(200, 1, 404), next: missing},
		"forbidden":                 {old: good, next: steadyPage(403)},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			c := newScriptedCheck(t.Context(), test.old, test.next)
			c.New = c.New.With(c.askNew(t.Context()))
			err := c.judgeLostPage(t.Context(), func() bool { return test.other != nil && test.other(time.Since(began)) == 200 })
			if (err != nil) != test.fails {
				t.Errorf("%s: got %v", name, err)
			}
		})
	}
}
