package clustertest

import (
	"fmt"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

// action is one event of a plan. It is plain data, so that it can be stored, and stays the same when Shrink removes
// other actions. Do selects a case of perform or performAtRest, which shows the fields that the action uses.
type action struct {
	Pause        storytest.Duration   `json:"pause,omitzero"` // Pause is the time since the previous action.
	Do           string               `json:"do"`
	Node         string               `json:"node,omitzero"`
	Others       []string             `json:"others,omitzero"`
	Sides        [][]string           `json:"sides,omitzero"`
	Name         string               `json:"name,omitzero"` // Name is a process or a group.
	Time         storytest.Duration   `json:"time,omitzero"`
	Availability cluster.Availability `json:"availability,omitzero"`
	Departure    string               `json:"departure,omitzero"`
	Returns      bool                 `json:"returns,omitzero"` // Returns is true if a node that ends starts again at once.
	Request      storedRequest        `json:"request,omitzero"`
}

// perform carries out an action of the fault phase.
func (w *World) perform(a action) {
	switch a.Do {
	case "nothing":
	case "partition":
		w.Partition(a.Sides...)
	case "heal":
		w.Heal()
	case "update everywhere":
		for _, n := range w.nodes {
			n.Update(a.Name, time.Duration(a.Time))
		}
	default:
		w.Node(a.Node).perform(a)
	}
}

func (n *Node) perform(a action) {
	switch a.Do {
	case "kill":
		n.Kill()
	case "start":
		n.Start()
	case "shut down":
		n.Shutdown(a.Returns)
	case "freeze":
		if n.core != nil {
			n.Freeze()
		}
	case "thaw":
		n.Thaw()
	case "crash":
		n.Crash(a.Name)
	case "hang":
		n.Hang(a.Name)
	case "disable", "enable":
		n.Disable(a.Name, a.Do == "disable")
	case "lock", "unlock":
		n.Lock(a.Name, a.Do == "lock")
	case "start locally":
		n.StartLocal(a.Name)
	case "update":
		n.Update(a.Name, time.Duration(a.Time))
	case "set availability":
		n.SetAvailability(a.Availability)
	case "cut":
		n.w.Cut(n, n.w.Node(a.Others[0]))
	case "break stream":
		for _, other := range a.Others {
			n.w.Node(other).BreakStream(n)
		}
	case "change address":
		n.ChangeAddress()
	case "jump clock":
		n.JumpClock(time.Duration(a.Time))
	case "lose disk":
		n.LoseDisk()
	case "request":
		n.SendRequest(a.Request.forCore())
	case "request and cancel":
		n.SendRequest(a.Request.forCore())
		n.Cancel()
	default:
		n.w.violate("the story has the unknown action %q", a.Do)
	}
}

// performAtRest carries out the last action of a plan, and checks its outcome.
func (w *World) performAtRest(a action) error {
	d := time.Duration(a.Time)
	switch a.Do {
	case "":
		return nil
	case "lose":
		return w.loseOne(w.Node(a.Node), a.Returns, d)
	case "lose another during shutdown":
		return w.loseDuringShutdown(w.Node(a.Node), w.Node(a.Others[0]))
	case "drain", "drain and expect moves":
		return w.drainOne(w.Node(a.Node), a.Do != "drain")
	case "stop after skewed crash":
		return w.stopAfterSkewedCrash(w.Node(a.Node), a.Name, d)
	case "crash without Master":
		return w.crashWithoutMaster(w.Node(a.Node))
	case "lose Master during drain", "lose Master during restart":
		return w.loseMasterDuringMove(w.Node(a.Node), a.Name, a.Do == "lose Master during drain", d, departures[a.Departure])
	case "lose during restart":
		return w.loseDuringRestart(w.Node(a.Node), a.Name, departures[a.Departure])
	case "stop during restart":
		return w.stopDuringRestart(w.Node(a.Node), a.Name)
	case "restart single instance":
		return w.restartSingleInstance()
	case "lose Master after wait_exit":
		return w.loseMasterAfterWaitExit(a.Returns)
	}
	return fmt.Errorf("the story has the unknown last action %q", a.Do)
}

// storedRequest is a cluster.Request as plain data.
type storedRequest struct {
	Method       string                     `json:"method"`
	Name         string                     `json:"name,omitzero"`
	Strategy     rules.StartingStrategy     `json:"strategy,omitzero"`
	Conciliation rules.ConciliationStrategy `json:"conciliation,omitzero"`
	Args         string                     `json:"args,omitzero"`
	Wait         bool                       `json:"wait,omitzero"`
}

func (r storedRequest) forCore() cluster.Request {
	switch r.Method {
	case "start_application":
		return cluster.StartApplication{Strategy: r.Strategy, Name: r.Name, Wait: r.Wait}
	case "stop_application":
		return cluster.StopApplication{Name: r.Name, Wait: r.Wait}
	case "restart_application":
		return cluster.RestartApplication{Strategy: r.Strategy, Name: r.Name, Wait: r.Wait}
	case "test_start_application":
		return cluster.TestStartApplication{Strategy: r.Strategy, Name: r.Name}
	case "start_process":
		return cluster.StartProcesses{Strategy: r.Strategy, Namespec: r.Name, ExtraArgs: r.Args, Wait: r.Wait}
	case "stop_process":
		return cluster.StopProcesses{Namespec: r.Name, Wait: r.Wait}
	case "restart_process":
		return cluster.RestartProcesses{Strategy: r.Strategy, Namespec: r.Name, Wait: r.Wait}
	case "test_start_process":
		return cluster.TestStartProcess{Strategy: r.Strategy, Namespec: r.Name}
	case "start_any_process":
		match := func(name string) bool { return strings.Contains(name, r.Name) }
		return cluster.StartAny{Strategy: r.Strategy, Regex: r.Name, Match: match, Wait: r.Wait}
	case "restart_sequence":
		return cluster.RestartSequence{Wait: r.Wait}
	case "conciliate":
		return cluster.Conciliate{Strategy: r.Conciliation}
	case "restart":
		return cluster.Restart{}
	}
	panic("the story has the unknown request " + r.Method)
}
