package listing

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// A Copy is a managed process on one node.
type Copy struct {
	// Nick is empty if no node has ever started the process.
	Nick  string
	State process.State
	Info  *cluster.ProcessInfo
}

// CurrentCopies returns the copies of a managed process that are up, which are several only in a conflict. If there is
// none, it returns the copy that ran last, in the state that the cluster shows.
func CurrentCopies(view *cluster.View, p *cluster.ProcessView) (copies []Copy) {
	for _, at := range p.Infos {
		if slices.Contains(p.Running, at.Identifier) {
			copies = append(copies, Copy{Nick: NameNode(view, at.Identifier), State: at.Info.State, Info: at.Info})
		}
	}
	if len(copies) > 0 {
		return copies
	}
	last := Copy{State: p.DiagnosedState(), Info: &cluster.ProcessInfo{}}
	if at := doctor.LatestCopy(p); at != nil {
		last.Nick, last.Info = NameNode(view, at.Identifier), at.Info
	}
	return []Copy{last}
}

// NamesApplication reports whether a word is the bare name of a managed application. As in a command, the name of a
// program with replicas takes precedence.
func NamesApplication(view *cluster.View, word string) bool {
	var members []control.Location
	for _, p := range view.ManagedProcessesOf(word) {
		members = append(members, control.Location{Group: p.Namespec.Group, Name: p.Namespec.Process})
	}
	program, _ := view.FindReplicas(process.ParseNamespec(word))
	return program == nil && control.NewLocations(members).IsApplication(word)
}

// VisibleManaged returns the managed processes of an application that the caller may see.
func VisibleManaged(view *cluster.View, client caller.Caller, application string) []*cluster.ProcessView {
	return slices.DeleteFunc(view.ManagedProcessesOf(application), func(p *cluster.ProcessView) bool {
		return !client.MayAccess(p.Namespec.String())
	})
}

// ExplainCopy returns why a managed process is down or unhealthy, or "" if its state needs no explanation.
func ExplainCopy(view *cluster.View, p *cluster.ProcessView, c Copy) string {
	missing, isMissing := view.MissingProcess(view.Application(p.Namespec.Group), p)
	switch {
	case isMissing:
		return missing.Reason
	case c.State == process.Running && c.Info.Unhealthy != "":
		return "it is unhealthy: " + c.Info.Unhealthy
	case c.State == process.Stopped && p.StoppedByUser:
		return view.Verdict(p).String()
	}
	return p.Explanation()
}

// NameNode returns the nick of a node, or else its identifier.
func NameNode(view *cluster.View, identifier string) string {
	if node := view.Instance(identifier); node != nil {
		return cmp.Or(node.Nick, identifier)
	}
	return identifier
}

// Description returns the description that Supervisor shows in its status output, for a process on any node.
func Description(p *cluster.ProcessInfo, wall float64) string {
	info := process.Info{
		State:    p.State,
		PID:      p.PID,
		Start:    timespec.FromUnix(p.Start),
		Stop:     timespec.FromUnix(p.Stop),
		SpawnErr: p.SpawnErr,
		NextRun:  timespec.FromUnix(p.NextRun),
	}
	return info.Description(timespec.FromUnix(wall), time.Local)
}

// ClampSeconds limits a timestamp to the 32-bit integer range of XML-RPC, as Supervisor does.
func ClampSeconds(seconds float64) int { return int(min(seconds, math.MaxInt32)) }
