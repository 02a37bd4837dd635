package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestPlanTakeovers(t *testing.T) {
	webOf := func(option string) process.Web {
		entries, err := domain.ParseList(option)
		if err != nil {
			t.Fatal(err)
		}
		return process.Web{Domains: entries}
	}
	// A bar separates the entries of web from those of api. A question mark stands for MayLackPage.
	for _, test := range []struct{ before, after, want string }{
		{before: "a|a/api", after: "http://a|a/api,b"},
		{before: "a,b|", after: "a|"},
		{before: "a/api|", after: "a/api|a/apis"},
		{before: "a|", after: "a|a/api", want: "a/api? web>api"},
		{before: "a|a/api", after: "a|", want: "a/api? api>web"},
		{before: "a|", after: "a/old|a", want: "a/old? web>web, a web>api"},
		{before: "a|b", after: "b|a", want: "b api>web, a web>api"},
		{before: "*.a|", after: "*.a|b.a", want: "b.a web>api"},
		{before: "*.a|", after: "|*.a", want: "*.a web>api"},
		{before: "*.a|b.a/api", after: "*.a|b.a/api,b.a"},
	} {
		var drafts []*changeDraft
		for i, name := range []string{"shop:web", "shop:api"} {
			d := &changeDraft{web: webOf(strings.Split(test.after, "|")[i])}
			d.Program = process.ParseNamespec(name)
			d.current.Definition.ReplicatedProgram = &process.ReplicatedProgram{Web: webOf(strings.Split(test.before, "|")[i])}
			drafts = append(drafts, d)
		}
		planTakeovers(drafts)
		var moves []string
		for _, d := range drafts {
			for _, takeover := range d.Takeovers {
				url := takeover.Entry.Location()
				if takeover.MayLackPage {
					url += "?"
				}
				moves = append(moves, fmt.Sprintf("%s %s>%s", url, takeover.From.Process, d.Program.Process))
			}
		}
		if got := strings.Join(moves, ", "); got != test.want {
			t.Errorf("from %s to %s: got %q, want %q", test.before, test.after, got, test.want)
		}
	}
}
