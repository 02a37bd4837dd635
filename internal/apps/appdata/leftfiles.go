package appdata

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// This file reports the data that a single-node app has left behind, as in a failover before the app became sticky.

// A leftFinder looks for written data on this node that no claim protects. It tells the other nodes whether there is
// any, so that they can report the loss while this node is down.
type leftFinder struct {
	*keeper
	searchPace
	// lastSent maps each reachable node to the last search result that was sent to it.
	lastSent map[string]bool
}

// needsOneCopy reports whether an app has data, and is not meant to have separate data on several nodes.
func needsOneCopy(app config.App) bool {
	return app.HasDataFolders() && app.Sticky != config.StickyNever && !app.IsSpread
}

func (l *leftFinder) step(ctx context.Context, isActive bool) time.Duration {
	if isActive {
		l.lastActivity = time.Now()
	}
	v := l.Scheduler.View()
	app, _ := l.Supervisor.Loaded().App(l.app)
	if !needsOneCopy(app) || !hasOtherMembers(v) || l.isAccountedFor() || !l.hasRun() {
		l.note(func(f *findings) { f.unmarked = nil })
		if len(l.lastSent) > 0 {
			l.notifyPeers(ctx, false)
		}
		return never
	}
	if wait := time.Until(l.notBefore); wait > 0 {
		return wait
	}
	begin := time.Now()
	files := l.findWrittenData(ctx)
	l.restAfter(begin)
	l.note(func(f *findings) { f.unmarked = files })
	l.notifyPeers(ctx, len(files) > 0)
	if len(files) > 0 && findSoleNode(v, l.app) != l.NodeName {
		return min(l.nextDelay(), checkInterval)
	}
	return l.nextDelay()
}

// isAccountedFor reports whether this node's data is marked, or is what remains after the data was set aside.
func (k *keeper) isAccountedFor() bool {
	r, node := k.dir.Record(), k.bestClaim().Node
	isClaimed := node != ""
	isMarkedOrSetAside := !r.Mark.Live.IsZero() || len(r.Asides) > 0
	return node == k.NodeName || isClaimed && isMarkedOrSetAside
}

// hasRun reports whether a program of the app has run on this node. Otherwise, its files are the work of a deploy.
func (k *keeper) hasRun() bool {
	app, isHere := k.Supervisor.Loaded().App(k.app)
	return isHere && hasFiles(filepath.Join(app.Path, config.AppLogsFolder))
}

func (k *keeper) findWrittenData(ctx context.Context) []survey.Finding {
	found, _ := k.rollouts.Survey(ctx, k.app, survey.Failover) // The files that were found before an error still count.
	return found.Select(survey.Failover, survey.Warn)
}

func (l *leftFinder) notifyPeers(ctx context.Context, hasFiles bool) {
	ctx, cancel := transit.WithTimeout(caller.With(ctx, caller.Caller{}), quickSurvey)
	defer cancel()
	q := request{Op: opNoteFiles, App: l.app, Node: l.NodeName, HasFiles: hasFiles}
	v := l.Scheduler.View()
	nicks := slices.DeleteFunc(listKeepingNodes(v), func(nick string) bool { return !v.HasCurrentVersion(l.app, nick) })
	hasResponded := make([]bool, len(nicks))
	var calls sync.WaitGroup
	for i, nick := range nicks {
		last, wasSent := l.lastSent[nick]
		isUpToDate := wasSent && last == hasFiles
		if nick == l.NodeName || isUpToDate {
			hasResponded[i] = true
			continue
		}
		calls.Go(func() {
			_, err := l.peers.call(ctx, nick, call{request: q})
			hasResponded[i] = err == nil
		})
	}
	calls.Wait()
	l.lastSent = map[string]bool{}
	for i, nick := range nicks {
		if hasResponded[i] {
			l.lastSent[nick] = hasFiles
		}
	}
}

// serveNoteFiles remembers whether another node has data that no claim protects.
func serveNoteFiles(_ context.Context, k *keeper, c call) (response, error) {
	app, isHere := k.Supervisor.Loaded().App(k.app)
	k.note(func(f *findings) {
		nodes := map[string][]string{}
		maps.Copy(nodes, f.unmarkedOn)
		delete(nodes, c.Node)
		if c.HasFiles && isHere {
			nodes[c.Node] = app.Disposable
		}
		f.unmarkedOn = nodes
	})
	return response{}, nil
}

// findSoleNode returns the node that runs all services of an app, each as a single replica, or "".
func findSoleNode(v *cluster.View, app string) string {
	hasService := false
	for _, p := range v.ProgramsOf(app) {
		if !p.Options.IsJob && p.Desired > 1 {
			return ""
		}
		hasService = hasService || !p.Options.IsJob
	}
	if holders := listHolders(v, app); hasService && len(holders) == 1 {
		return holders[0]
	}
	return ""
}

// leftProblems names the data that the app has left on this node, and on the nodes that are down.
func leftProblems(v *cluster.View, k *keeper) (found []doctor.Problem) {
	app, _ := k.Supervisor.Loaded().App(k.app)
	f, current, isSticky := k.found(), findSoleNode(v, k.app), v.DataPlacement(k.app).IsSticky()
	if !needsOneCopy(app) || current == "" {
		return nil
	}
	add := func(node, files, firstStep string) {
		wayBack := fmt.Sprintf("deploy once with sticky=true and nodes=%s in [app:%s]", node, k.app)
		if isSticky {
			wayBack = survey.AdviseReturn(k.app, node)
		}
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Problem: fmt.Sprintf("%s runs on %s without the files that it has written on %s%s",
				k.app, current, node, files),
			Impact: "those files are missing from the running app, its backups and its copies",
			Hint: "to return to those files, " + firstStep + wayBack + "; otherwise move them to " + current +
				", or list them in disposable if you can afford to lose them",
			Instance: "left on " + node,
			Shared:   node != k.NodeName,
		})
	}
	// The search of the disks reports the databases that a sticky app has left.
	isReported := isSticky && slices.ContainsFunc(f.unmarked, survey.Finding.IsSQLiteData)
	if len(f.unmarked) > 0 && current != k.NodeName && !isReported && !k.isAccountedFor() {
		add(k.NodeName, ": "+survey.Describe(f.unmarked), "")
	}
	for _, n := range v.Instances {
		disposable, hasFiles := f.unmarkedOn[n.Nick]
		isDown := findRunning(v, n.Nick) == nil && n.Availability != cluster.Gone && n.Nick != current
		if hasFiles && isDown && slices.Equal(disposable, app.Disposable) {
			add(n.Nick, "", "bring "+n.Nick+" back, and ")
		}
	}
	return found
}
