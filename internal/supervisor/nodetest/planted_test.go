package nodetest

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
)

// TestPlanted plants known bugs in the process manager, one at a time, and expects a stored scenario to
// detect each.
func TestPlanted(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:     "a program that ends during pre_stop of its time_limit stays STOPPING",
			File:      "internal/process/stopping.go",
			Fix:       "s.m.Stop, s.m.Phase = 0, s.aliveUntil(ev), NoPhase",
			Without:   "s.m.Stop = 0, s.aliveUntil(ev)",
			Story:     "exit-during-pre-stop",
			Violation: "is STOPPING for|has no answer to|logs a panic.* in=process.Kill",
		},
		{
			Fault: "a start that gets no processor in time has no file to show",
			File:  "internal/supervisor/child/launch.go", Fix: `l.waitFor("command") // On`, Without: "// On",
			Story:     "late-goroutine",
			Violation: "the daemon logs a panic",
		},
		{
			Fault: "a start of a program that is stopping is refused",
			File:  "internal/process/table.go", Fix: "startAfterStop,", Without: "alreadyStarted,",
			Story:     "start-while-stopping",
			Violation: "was to be up, but IsStoppedEverywhere is true",
		},
		{
			Fault:     "a stop that a user requests while the disk is full is lost",
			File:      "internal/state/folder.go",
			Fix:       "data.Bytes(), mode.keeps)",
			Without:   "data.Bytes(), false)",
			Story:     "stop-with-full-disk",
			Violation: "was to be down, but IsStoppedEverywhere is false",
		},
		{
			Fault:     "what a user requests of all programs counts for those that the user may not operate",
			File:      "internal/supervisor/operations.go",
			Fix:       "MayAccess(m.spec.Namespec().String()) {\n",
			Without:   "MayAccess(m.spec.Namespec().String()) {\n\t\t\tdone = append(done, m)\n",
			Story:     "restricted-user-requests-all",
			Violation: "was to be (up|down)",
		},
		{
			Fault:     "processes of a group outlive the time_limit of their program",
			File:      "internal/supervisor/child/group.go",
			Fix:       "a.machine.IsStopping()",
			Without:   "a.machine.State() == process.Stopping",
			Story:     "time-limit-with-group",
			Violation: "is left by the stop of its program",
		},
		{
			Fault:     "a stop during pre_start does not give back startretries",
			File:      "internal/process/stopping.go",
			Fix:       "s.m.Stop = s.now\n\ts.m.Backoff = 0\n",
			Without:   "s.m.Stop = s.now\n",
			Story:     "stop-during-pre-start",
			Violation: "is FATAL after . of . tries",
		},
		{
			Fault: "a suspended program never sees its stop signal",
			File:  "internal/supervisor/child/step.go", Fix: "if k.Wake {", Without: "if false {",
			Story:     "stop-of-suspended-program",
			Violation: "it got no SIGCONT after SIGSTOP",
		},
		{
			Fault:     "after an upgrade, programs act before their observers are there",
			File:      "internal/supervisor/proc.go",
			Fix:       "\tif !m.isRestored {\n\t\tm.Begin()\n\t}\n",
			Without:   "\tm.Begin()\n",
			Story:     "upgrade-before-observers",
			Violation: "was started before|is told to go from",
		},
		{
			Fault:     "an updated process starts beside the last child of its predecessor",
			File:      "internal/supervisor/update.go",
			Fix:       "\t\tu.discard(g, m)\n\t}\n\tu.replaceGroups(u.current.Load().replacing(next.withProcs(procs)))\n",
			Without:   "\t\tdefer u.discard(g, m)\n\t}\n\tu.replaceGroups(u.current.Load().replacing(next.withProcs(procs)))\n",
			Story:     "start-during-replacement",
			Violation: "is told to go from",
		},
		{
			Fault: "a number of processes that an update has replaced comes back",
			File:  "internal/supervisor/update.go", Fix: "\tu.forgetNumprocs(u.target.Specs)\n",
			Story:     "numprocs-replaced-by-update",
			Violation: "processes, and is to have",
		},
		{
			Fault: "an update does not wait for what a killed daemon has left",
			File:  "internal/supervisor/update.go", Fix: "err = u.waitOrphans(ctx, u.name)",
			Story:     "update-with-orphan",
			Violation: "runs twice",
		},
		{
			Fault:     "restart_limit counts restarts that users cause",
			File:      "internal/process/starting.go",
			Fix:       "\tcase ev.kind() == onRestart: // A requested restart is not a failure.\n",
			Story:     "requested-restarts-and-limit",
			Violation: "is FATAL by restart_limit",
		},
		{
			Fault:     "starts that an upgrade comes between are lost",
			File:      "internal/supervisor/handover.go",
			Fix:       "if !d.IsPending() || saved",
			Without:   "if true || saved",
			Story:     "upgrade-during-start",
			Violation: "was to be up|has no next run",
		},
		{
			Fault:     "an update passes over processes that are about to be removed",
			File:      "internal/supervisor/change.go",
			Fix:       "if !m.obsolete {\n\t\t\t\tnow.Specs",
			Without:   "if true {\n\t\t\t\tnow.Specs",
			Story:     "update-of-surplus-processes",
			Violation: "processes, and is to have",
		},
		{
			Fault: "programs start while the one that they need is down",
			File:  "internal/supervisor/child/step.go", Fix: "if len(a.unpublished) > 1 {", Without: "if false {",
			Story:     "dependency-briefly-down",
			Violation: "was started before",
		},
		{
			Fault: "a program starts beside the child of a start that was called off",
			File:  "internal/supervisor/child/launch.go", Fix: "\t\t<-l.previous.gone\n",
			Story:     "start-after-canceled-start",
			Violation: "runs twice",
		},
		{
			Fault:     "a request waits for a process whose log stands still",
			File:      "internal/supervisor/operations.go",
			Fix:       "op(child.WithBusyTimeout(context.WithoutCancel(ctx), actorTimeout), m)",
			Without:   "op(context.WithoutCancel(ctx), m)",
			Story:     "clear-of-hanging-log",
			Violation: "has no answer after",
		},
		{
			Fault:     "an update starts a process that was stopped meanwhile",
			File:      "internal/supervisor/update.go",
			Fix:       "u.inheritLaterStops(old, fresh)",
			Story:     "stop-during-update",
			Violation: "was to be down",
		},
		{
			Fault:     "a program waits for the file of a command around it",
			File:      "internal/supervisor/child/hook.go",
			Fix:       "a.runThenApply(begin, func() process.Event { return a.installHook(h) })",
			Without:   "begin()\n\tif ev := a.installHook(h); ev != nil {\n\t\ta.pendingEvents = append(a.pendingEvents, ev)\n\t}",
			Story:     "hanging-hook-executable",
			Violation: "which has ended",
		},
	})
}
