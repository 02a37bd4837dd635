package api

import (
	"context"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// defaultRecords is the number of history records returned if the request has neither a count nor a range.
const defaultRecords = 100

// maxWait is the maximum number of seconds that ops.history waits for a new record.
const maxWait = 60

// These options are shared by the ops.* methods that filter by process name and by time.
var (
	namesMember = rpc.Param{
		Name: "names",
		Kind: rpc.Array,
		Doc:  "names of processes as status shows them, or name patterns",
	}
	sinceMember = rpc.Param{
		Name: "since",
		Kind: rpc.String,
		Doc:  "the start of the time range, as an age (90s, 1h30m, 2d) or a time",
	}
	untilMember = rpc.Param{
		Name: "until",
		Kind: rpc.String,
		Doc:  "the end of the time range, in the same formats as since",
	}
)

// selectNames converts the option names to a list of patterns. A literal name that matches no local process
// causes a BAD_NAME fault, unless known reports true for it.
func (o *operations) selectNames(a rpc.Args, known func(name string) bool) (list pattern.List, err error) {
	for _, value := range param.Option[[]any](a, "names") {
		name, ok := value.(string)
		if !ok {
			return nil, rpc.NewFault(rpc.IncorrectParameters, "names must be a list of strings")
		}
		out := ""
		if _, err := o.sup.Process(process.ParseNamespec(name)); err != nil && strings.HasPrefix(name, "!") {
			out = "!"
			name = name[1:]
		}
		name = listing.ExpandAppName(o.scheduler.View(), name)
		if forms := o.replicaPatterns(process.ParseNamespec(name)); forms != nil {
			for _, form := range forms {
				list = append(list, out+form)
			}
			continue
		}
		p, err := o.sup.Process(process.ParseNamespec(name))
		switch {
		case err == nil:
			// An existing process name is matched literally, even if it contains pattern characters.
			name = pattern.Quote(p.Info.Namespec().String())
		case !pattern.Is(name) && !known(name):
			return nil, rpc.NewFault(rpc.BadName, out+name)
		}
		for _, form := range pattern.ExpandGroup(name) {
			list = append(list, out+form)
		}
	}
	return list, nil
}

// parseTimeRange parses the options since and until. A zero time means that the range is unbounded on that
// side.
func parseTimeRange(a rpc.Args) (since, until time.Time, err error) {
	now, ends := time.Now(), [2]time.Time{}
	for i, name := range []string{"since", "until"} {
		if text := param.Option[string](a, name); text != "" {
			ends[i], err = timespec.ParseEnd(text, ends[0], now)
			if err != nil {
				return since, until, rpc.NewFault(rpc.IncorrectParameters, name+": "+err.Error())
			}
		}
	}
	return ends[0], ends[1], nil
}

func (o *operations) historyMethod() rpc.Method {
	return o.withFormerNames(o.withNodesOption(rpc.Method{
		Name:   "ops.history",
		Doc:    "Return past events and user actions, oldest first.",
		Access: rpc.Read,
		Params: param.Options(namesMember, sinceMember, untilMember,
			rpc.Param{
				Name: "n",
				Kind: rpc.Int,
				Doc:  "how many of the newest records to return; 0 means 100, or all with since or until",
			},
			rpc.Param{Name: "by", Kind: rpc.String, Doc: "return only the actions of this user or token"},
			rpc.Param{Name: "after", Kind: rpc.Int, Doc: "return only records after the record with this number"},
			rpc.Param{
				Name: "wait",
				Kind: rpc.Int,
				Doc:  "how many seconds to wait for a record when there is none",
			}),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the records", Type: []history.Record(nil)},
		Fn:     func(ctx context.Context, a rpc.Args) (any, error) { return o.queryHistory(ctx, a) },
	}, mergeRecords))
}

func (o *operations) queryHistory(ctx context.Context, a rpc.Args) ([]history.Record, error) {
	since, until, err := parseTimeRange(a)
	if err != nil {
		return nil, err
	}
	names, err := o.selectNames(a, func(name string) bool {
		return len(o.history.Select(history.Query{
			Limit: 1,
			Filter: func(r *history.Record) bool {
				// A record of a call that failed with BAD_NAME does not prove that the name ever existed.
				return r.Name == name && !strings.HasPrefix(r.Result, rpc.FaultName(rpc.BadName))
			},
		})) > 0
	})
	if err != nil {
		return nil, err
	}
	by := param.Option[string](a, "by")
	client := caller.From(ctx)
	q := history.Query{
		Limit: param.Option[int](a, "n"),
		After: param.Option[int](a, "after"),
		Since: since,
		Until: until,
		Filter: func(r *history.Record) bool {
			return (by == "" || caller.HasName(r.User, by)) && (len(names) == 0 || names.Has(r.Name)) &&
				(client.Programs == "" || r.Name != "" && client.MayAccess(r.Name))
		},
	}
	if q.Limit < 0 {
		return nil, rpc.NewFault(rpc.IncorrectParameters, "n must not be negative: it is the number of history "+
			"records to return")
	}
	if q.Limit == 0 && q.After == 0 && since.IsZero() && until.IsZero() {
		q.Limit = defaultRecords
	}
	waiting, end := context.WithTimeout(ctx, time.Duration(min(param.Option[int](a, "wait"), maxWait))*time.Second)
	defer end()
	reserve := func(size int64) error { return o.table.ReserveResult(ctx, size) }
	for {
		last := o.history.Last()
		found, err := o.history.SelectReserved(ctx, q, reserve)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 || o.history.Wait(waiting, last) != nil {
			return found, ctx.Err()
		}
	}
}
