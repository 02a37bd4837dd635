package ingress

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/ingress/launch"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/ingress/traffic"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// findProblems returns the problems of the local ingress and of the requests that enter there.
func (p *Part) findProblems() []doctor.Problem {
	state := p.router.state()
	return slices.Concat(processProblems(p.process.Status()), hopProblems(p.recorder.UnreachablePeers()),
		authorityProblems(state.View), requestProblems(state, p.alarm.findConfirmed()))
}

func processProblems(status launch.Status) (found []doctor.Problem) {
	if status.PortProblem != "" {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Ingress,
			Instance: "port",
			Problem:  status.PortProblem,
			Impact:   "visitors cannot reach the apps at this port",
			Hint:     "the daemon keeps trying to open the port; supervisorctl update applies a change of [ingress]",
		})
	}
	if status.StartProblem != "" {
		p := doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Ingress,
			Instance: "start",
			Problem:  status.StartProblem,
			Impact:   "this node serves no domain, and its replicas are unreachable",
			Hint:     "read the daemon's log and check [ingress]; the daemon keeps trying to start the ingress",
		}
		if status.PID != 0 {
			p.Severity, p.Impact = doctor.Warning, "the previous ingress still serves"
		}
		found = append(found, p)
	}
	if status.LogProblem != "" {
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Ingress,
			Instance: "access_log",
			Problem:  status.LogProblem,
			Impact:   "requests are served, but not logged",
			Hint:     "make the file writable, or change access_log in [ingress]; the daemon tries again at the next request",
		})
	}
	return found
}

func hopProblems(unreachableSince map[string]time.Time) (found []doctor.Problem) {
	for _, nick := range slices.Sorted(maps.Keys(unreachableSince)) {
		found = append(found, doctor.Problem{
			Severity: doctor.Error,
			Check:    doctor.Ingress,
			Instance: "hop " + nick,
			Since:    unreachableSince[nick],
			Problem:  "the ingress of " + nick + " is unreachable from this node",
			Impact:   "the requests that enter here cannot use the replicas on " + nick,
			Hint:     "check that its ingress runs, and that firewalls let the [ingress] user reach its daemon's port",
			Command:  doctor.WhyCommand(nick),
		})
	}
	return found
}

// authorityProblems compares the option acme of the nodes that serve a name over HTTPS.
func authorityProblems(v *cluster.View) []doctor.Problem {
	nicks := map[string][]string{}
	for _, node := range v.Instances {
		if node.Ingress != nil && len(node.Ingress.HTTPS.Names) > 0 && isConnected(v, node) {
			authority := cmp.Or(node.Ingress.HTTPS.ACME, "none")
			nicks[authority] = append(nicks[authority], node.Nick)
		}
	}
	if len(nicks) < 2 {
		return nil
	}
	var values []string
	for _, authority := range slices.Sorted(maps.Keys(nicks)) {
		values = append(values, authority+" on "+strings.Join(nicks[authority], ", "))
	}
	return []doctor.Problem{{
		Severity: doctor.Warning,
		Check:    doctor.Ingress,
		Instance: "acme",
		Shared:   true,
		Problem:  "acme in [ingress] differs between the nodes: " + strings.Join(values, "; "),
		Hint:     "give all nodes the same value, and run supervisorctl update on each",
	}}
}

func requestProblems(c clusterState, failing map[process.Namespec]traffic.Failures) (found []doctor.Problem) {
	for _, program := range c.Programs {
		if f, ok := failing[program.Name]; ok {
			facts := doctor.RequestFailures{Node: c.Self.Nick, Since: f.Since, Requests: f.Requests, Failed: f.Failed}
			facts.Abandoned = f.Abandoned
			facts.IsMostly503 = isMostly503(f.Paths)
			facts.HasEndedWithVersion = f.HasEndedWithVersion
			facts.Paths = describePaths(f.Paths, c.Settings.SecretValues(program.Name.Group))
			facts.Good, facts.GoodStart = f.Good.Requests, f.GoodStart
			changes := doctor.Facts{View: c.View, Rollouts: c.summary.all, Now: time.Now()}
			found = append(found, doctor.FailingRequests(program, facts, changes))
		}
	}
	return found
}

// isMostly503 reports whether most of the failures in paths have the status of maintenance mode.
func isMostly503(paths []route.FailedPath) bool {
	var all, unavailable uint64
	for _, p := range paths {
		all += p.Count
		if p.Status == 503 {
			unavailable += p.Count
		}
	}
	return 2*unavailable > all
}
