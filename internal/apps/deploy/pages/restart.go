package pages

import (
	"context"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// BeginRestartSoak requests the front page of a replica to which a restart has brought changed secrets. findOld returns
// the replicas that serve with older secrets.
//
// At the end of the soak, conclude compares the page with that of an old replica, or else with the first response. It
// returns nil if there was no first response.
func (j *Judge) BeginRestartSoak(
	ctx context.Context, soak cluster.Soak, web process.Web, findOld func() []cluster.ReplicaView,
) (conclude func(context.Context) error) {
	first := j.askFrontPage(ctx, web, soak.Replica)
	if first == nil {
		return func(context.Context) error { return nil }
	}
	c := &pageCheck{PageComparison: rollout.PageComparison{Program: soak.Program, URL: web.MainEntry().URL()}}
	c.Old = rollout.SeriesOfServing(first)
	c.askOld = func(ctx context.Context) rollout.PageSeries {
		if old := findOld(); len(old) > 0 {
			return rollout.SeriesOfServing(j.askFrontPage(ctx, web, old[0]))
		}
		return rollout.SeriesOfServing(first)
	}
	c.askNew = func(ctx context.Context) rollout.PageResponse {
		if response := j.askFrontPage(ctx, web, soak.Replica); response != nil {
			return *response
		}
		return *first // A node that does not answer is no evidence against the secrets.
	}
	return c.conclude
}

// askFrontPage returns nil if the program has no front page, or the node of the replica could not be asked.
func (j *Judge) askFrontPage(ctx context.Context, web process.Web, r cluster.ReplicaView) *rollout.PageResponse {
	page, exists := web.FrontPage()
	if !exists {
		return nil
	}
	return j.old.askNode(ctx, r.Nick, pageQuery{Replica: r.Name, Version: r.Info.Replica.Version, Entry: page})
}
