package pages

import (
	"context"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// This file ends the problems that site checks have raised.

// badPagePause is the pause between two requests for a page whose problem stands.
const badPagePause = 2 * time.Second

// FollowBadPages requests each page that has an open problem, and ends the problem when the page serves. No timer runs
// while there is no such page.
func (s SiteCheck) FollowBadPages(ctx context.Context) {
	watch := s.deps.Scheduler.Watch(1)
	defer watch.Close()
	for ctx.Err() == nil {
		records := listFollowedPages(s.deps.Scheduler.View())
		if len(records) == 0 {
			select {
			case <-watch.C:
			case <-ctx.Done():
			}
			continue
		}
		var all sync.WaitGroup
		for _, record := range records {
			all.Go(func() { s.endProblemIfServing(ctx, record) })
		}
		all.Wait()
		wakeup.Sleep(ctx, badPagePause)
	}
}

// listFollowedPages returns the BadPage records whose pages this node must poll. Only the Master polls.
func listFollowedPages(v *cluster.View) (records []settings.Record) {
	if v.Master() != v.Self {
		return nil
	}
	for _, p := range v.Programs {
		if record, stands := v.FindBadPage(p); stands {
			records = append(records, record)
		}
	}
	return records
}

func (s SiteCheck) endProblemIfServing(ctx context.Context, record settings.Record) {
	_, replicas := s.findReplicas(process.Namespec{Group: record.Application, Process: record.Name})
	if replies := s.askReplicas(ctx, replicas); len(replies) > 0 && replies[0].Page.Serves() {
		// With this timestamp, a record from a site check that has failed in the meantime overrides the removal.
		removal := settings.Record{Key: record.Key, IsRemoved: true}
		s.store(ctx, cluster.ChangeSettings{Records: []settings.Record{removal}, Clock: record.Clock + 1})
	}
}
