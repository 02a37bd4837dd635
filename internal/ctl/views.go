package ctl

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/view"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// This file fetches the data that package view lays out on a terminal.

// terminalPage returns a page for standard output. ok is false if a program may read that output.
func (c *control) terminalPage() (page view.Page, ok bool) {
	screen := console.ScreenOf(c.out)
	if screen == nil || c.printsJSON {
		return view.Page{}, false
	}
	columns, _ := screen.Size()
	page = view.Page{Out: c.out, Width: columns, Now: time.Now(), Source: c.target.context}
	page.Context = c.suggestedContext()
	return page, true
}

// suggestedContext returns the saved login that a suggested command must name, or "". A rollback for staging must not
// go to the current context, which may be production.
func (c *control) suggestedContext() string {
	if current, _ := currentContext(); current != c.target.context {
		return c.target.context
	}
	return ""
}

// describeApps adds the kinds of the programs and the usage of the replicas to the result of ops.apps.
func (c *control) describeApps(ctx context.Context, list []ops.App, programs operation.Programs) ([]view.App, error) {
	var nodes []string
	apps := make([]view.App, len(list))
	usage := map[string]map[view.Place]ops.ProcessStatus{}
	pausedJobs := sync.OnceValue(func() map[string]bool { return c.fetchPausedJobs(ctx, "") })
	for i, app := range list {
		usage[app.Name] = map[view.Place]ops.ProcessStatus{}
		apps[i] = view.App{App: app, IsJob: map[string]bool{}, IsUneven: map[string]bool{}, Usage: usage[app.Name]}
		for _, p := range programs {
			if p.Group == app.Name {
				apps[i].IsJob[p.Name], apps[i].IsUneven[p.Name] = p.IsJob, p.IsUneven
			}
		}
		for _, p := range app.Programs {
			if p.IsManaged {
				isPaused := p.Health == "stopped" && pausedJobs()[shortName(app.Name, p.Name)]
				apps[i].IsJob[p.Name] = p.NextRun != 0 || isPaused
			}
			for _, r := range p.Replicas {
				if r.PID != 0 && !slices.Contains(nodes, r.Node) && !slices.Contains(app.Unknown, r.Node) {
					nodes = append(nodes, r.Node)
				}
			}
		}
	}
	if nodes == nil {
		return apps, nil
	}
	limited, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	rows, _ := fetchStatusRows(limited, c, listOption("nodes", nodes)) // The page shows missing usage as unknown.
	for _, row := range rows {
		if ofApp := usage[row.Group]; ofApp != nil {
			ofApp[view.Place{Name: row.Name, Node: row.Node}] = row.ProcessStatus
		}
	}
	return apps, ctx.Err()
}

// showWholeApp explains an app or a named application as one subject. It returns false if the word selects neither, or
// if the daemon cannot explain it. The command why then explains each process, and reports any error.
func (c *control) showWholeApp(ctx context.Context, page view.Page, word string) bool {
	name := strings.TrimSuffix(word, ":*")
	if !c.isApp(name) && !c.isNamedApplication(word) {
		return false
	}
	var explanation view.Explanation
	if err := c.call(ctx, "ops.why", &explanation, name); err != nil {
		return false
	}
	list, _ := fetch[[]ops.App](ctx, c, "ops.apps", listOption("names", []string{name})) // It fails without a Master.
	var app *view.App
	if apps, err := c.describeApps(ctx, list, c.replicas); err == nil && len(apps) == 1 {
		app = &apps[0]
	}
	page.Why(name, explanation, app)
	return true
}

// showReplicaRows prints the rows of status in columns that fit the terminal. It returns false, and prints nothing,
// if the output is no terminal or has no replica. The rows then keep Supervisor's layout.
func (s *statusReport) showReplicaRows(ctx context.Context, rows []statusRow) bool {
	page, isTerminal := s.c.terminalPage()
	if !isTerminal {
		return false
	}
	programs := s.replicatedPrograms(ctx)
	if !slices.ContainsFunc(rows, func(r statusRow) bool { return programs.Has(r.namespec()) }) {
		return false
	}
	var table [][]string
	for _, r := range rows {
		state, description := r.StateName, s.describe(r)
		if s.isPausedJob(ctx, r) {
			state = "paused"
		} else if r.isStopped() && r.isIdleJob(programs) {
			state = "scheduled"
			// The next run of a job with one replica need not be on the node that lists the job.
			if jobs, _ := programs.Find(r.namespec()); !jobs[0].Program.IsOnAllNodes {
				description = jobs[0].Description
			}
		}
		table = append(table, []string{r.namespec(), state, description})
	}
	page.Table("", table)
	return true
}
