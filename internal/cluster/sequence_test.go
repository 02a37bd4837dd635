package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// sequenceLab returns a cluster in which db and web run on n1, and the required step between them has finished.
func sequenceLab(t *testing.T, failureStrategy string) *lab {
	l := operation(t, `<application name="shop">
		<starting_failure_strategy>`+failureStrategy+`</starting_failure_strategy><programs>
		<program name="db"><start_sequence>1</start_sequence><stop_sequence>9</stop_sequence></program>
		<program name="migrate"><start_sequence>2</start_sequence>
			<required>true</required><wait_exit>true</wait_exit></program>
		<program name="web"><start_sequence>3</start_sequence><identifiers>n1</identifiers></program>
		</programs></application>`, nil, "shop:db", "shop:migrate", "shop:web")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n1", "shop:migrate", process.Starting, process.Running, process.Exited)
	l.process("n1", "shop:web", process.Starting, process.Running)
	return l
}

func shopSequence(mode SequenceMode, node string, names ...string) RunSequence {
	request := RunSequence{Mode: mode, Application: "shop", Wait: true}
	for _, name := range names {
		request.Targets = append(request.Targets, SequenceTarget{Process: name, Node: node})
	}
	return request
}

// wantStarts checks the reply to the last RunSequence request. Each halt must name the migration.
func (l *lab) wantStarts(want ...string) {
	l.t.Helper()
	var got []string
	for _, e := range l.effects {
		reply, _ := e.(Reply)
		result, _ := reply.Result.(SequenceResult)
		for _, outcome := range result.Starts {
			got = append(got, fmt.Sprint(outcome.Process.Process, " ", outcome.Status))
			if outcome.Status == SequenceHalted && !strings.HasSuffix(outcome.Reason, "shop:migrate") {
				l.t.Errorf("the halt of %s does not name the step: %s", outcome.Process, outcome.Reason)
			}
		}
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("got the starts %q, want %q", got, want)
	}
}

func TestSequenceRestartObeysFailureStrategy(t *testing.T) {
	for strategy, afterFailure := range map[string]func(*lab){
		"ABORT": func(l *lab) {
			l.wantOrders()
			l.wantStarts("db succeeded", "migrate failed", "web halted")
		},
		"STOP": func(l *lab) {
			l.wantOrders("stop_process shop:db on n2")
			l.process("n2", "shop:db", process.Stopping, process.Stopped)
			l.wantStarts("db halted", "migrate failed", "web halted")
		},
		"CONTINUE": func(l *lab) {
			l.wantOrders("start_process shop:web on n2") // The given node wins over the rules.
			l.process("n2", "shop:web", process.Starting, process.Running)
			l.wantStarts("db succeeded", "migrate failed", "web succeeded")
		},
	} {
		t.Run(strategy, func(t *testing.T) {
			l := sequenceLab(t, strategy)
			l.ask(shopSequence(SequenceRestart, "n2", "web", "migrate", "db"))
			l.wantOrders("stop_process shop:db on n1")
			l.process("n1", "shop:db", process.Stopping, process.Stopped)
			l.wantOrders("stop_process shop:web on n1")
			l.process("n1", "shop:web", process.Stopping, process.Stopped)
			l.wantOrders("start_process shop:db on n2")
			l.process("n2", "shop:db", process.Starting, process.Running)
			l.wantOrders("start_process shop:migrate on n2")
			l.process("n2", "shop:migrate", process.Starting, process.Running)
			l.wantOrders()
			l.crash("n2", "shop:migrate")
			afterFailure(l)
		})
	}
}

func TestSequenceCompletesWithoutFinishedStep(t *testing.T) {
	l := sequenceLab(t, "ABORT")
	l.process("n1", "shop:web", process.Stopping)
	l.ask(shopSequence(SequenceComplete, "", "db", "migrate", "web"))
	l.wantOrders()
	l.process("n1", "shop:web", process.Stopped)
	l.wantOrders("start_process shop:web on n1")
	l.process("n1", "shop:web", process.Starting, process.Running)
	l.wantStarts("db unneeded", "migrate unneeded", "web succeeded")
}

func TestSequenceHaltsAtStepOutsideTargets(t *testing.T) {
	l := sequenceLab(t, "ABORT")
	l.process("n1", "shop:web", process.Stopping, process.Stopped)
	l.process("n2", "shop:migrate", process.Starting, process.Running)
	l.peerRecord("n2", "shop:migrate", IntentRun)
	request := shopSequence(SequenceComplete, "", "web")
	l.ask(request)
	l.wantOrders()
	l.crash("n2", "shop:migrate")
	l.wantStarts("web halted")

	l.ask(request)
	l.wantOrders()
	l.wantStarts("web halted")
}

func TestSequenceTriesOnlyTheGivenNode(t *testing.T) {
	l := sequenceLab(t, "ABORT")
	l.ask(shopSequence(SequenceStart, "n2", "migrate"))
	l.process("n2", "shop:migrate", process.Starting, process.Fatal)
	l.wantOrders()
	l.wantStarts("migrate failed")
}

func TestSequenceKeepsPinToNodeThatWasAlreadyLeaving(t *testing.T) {
	l := operation(t, `<application name="shop"><running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
		<programs><program name="web"/></programs></application>`, nil, "shop:web")
	l.delta("n2", Delta{Shutdown: &NodeShutdown{}})
	l.ask(shopSequence(SequenceStart, "n2", "web"))
	l.wantOrders()
	l.wantStarts("web failed")
}

func TestSequenceRestartSurvivesUpgrade(t *testing.T) {
	l := sequenceLab(t, "ABORT")
	l.ask(shopSequence(SequenceRestart, "n2", "migrate", "web"))
	restored, err := Restore(l.now, l.c.cfg, l.c.Save(l.now))
	if err != nil {
		t.Fatal(err)
	}
	l.c = restored
	l.process("n1", "shop:web", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:migrate on n2")
	l.process("n2", "shop:migrate", process.Starting, process.Running)
	l.wantOrders()
	l.process("n2", "shop:migrate", process.Exited)
	l.wantOrders("start_process shop:web on n2")
}
