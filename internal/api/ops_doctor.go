package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/rpc"
)

func (o *operations) doctorMethod() rpc.Method {
	return o.withNodesOption(rpc.Method{
		Name:   "ops.doctor",
		Doc:    "List current and imminent problems, and how to fix them.",
		Access: rpc.Read,
		Params: optionsParam(),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the problems, errors first", Type: []doctor.Problem(nil)},
		Fn: func(ctx context.Context, _ rpc.Args) (any, error) {
			found := append([]doctor.Problem{}, o.examine(ctx)...)
			for i := range found {
				found[i].Node = o.history.Node()
			}
			slices.SortStableFunc(found, doctor.Compare)
			return found, nil
		},
	}, mergeProblems)
}

// mergeProblems removes duplicates of cluster-wide problems that several nodes reported, and sorts errors
// before warnings.
func mergeProblems(list []rpc.Map, _ rpc.Args) []rpc.Map {
	text := func(m rpc.Map, name string) string {
		value, _ := m.Get(name)
		return asText(value)
	}
	type problem struct{ check, name, text string }
	known := map[problem]bool{}
	list = slices.DeleteFunc(list, func(m rpc.Map) bool {
		p := problem{check: text(m, "check"), name: text(m, "name"), text: text(m, "problem")}
		isDuplicate := known[p] && doctor.IsClusterWide(doctor.Check(p.check))
		known[p] = true
		return isDuplicate
	})
	rank := func(m rpc.Map) int {
		return doctor.Rank(doctor.Severity(text(m, "severity")), doctor.Check(text(m, "check")))
	}
	slices.SortStableFunc(list, func(a, b rpc.Map) int { return cmp.Compare(rank(a), rank(b)) })
	return list
}
