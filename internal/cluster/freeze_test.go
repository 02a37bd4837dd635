package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func policyRules(policy string) string {
	return `<application name="a"><partition_policy>` + policy + `</partition_policy><programs>
		<program name="p"><identifiers>n2,n3,n1</identifiers><start_sequence>1</start_sequence><required>true</required>
		<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
		<program name="q"><identifiers>n1</identifiers><start_sequence>2</start_sequence></program></programs></application>`
}

const frozenByN2 = "frozen: n2 is lost, and may still run it"

// loseN2 simulates the loss of n2, which n3 notices before n1.
func (l *lab) loseN2() {
	l.t.Helper()
	l.peerModes("n3", l.modes(Operation, "n1").with("n2", InstanceStopped))
	l.step(PeerLeft{Identifier: "n2", Reason: "gossip"})
}

func (l *lab) wantReason(want string) {
	l.t.Helper()
	if got := l.c.View().Process(l.proc("a:p").ns).Explanation(); got != want {
		l.t.Fatalf("the reason is %q, want %q", got, want)
	}
}

// frozenLab returns a lab that has lost n2 while a:p was running on that node.
func frozenLab(t *testing.T) *lab {
	t.Helper()
	l := operation(t, policyRules("FREEZE"), nil, "a:p")
	l.process("n2", "a:p", process.Starting, process.Running)
	l.loseN2()
	l.wantOrders()
	l.wantReason(frozenByN2)
	return l
}

func TestFrozenUntilTheNodeIsBack(t *testing.T) {
	l := frozenLab(t)
	var err error
	if l.c, err = Restore(l.now, l.c.cfg, l.c.Save(l.now)); err != nil {
		t.Fatal(err)
	}
	l.wantReason(frozenByN2)
	l.wait(tickPeriod)
	l.wantOrders()
	l.peerModes("n3", l.modes(Operation, "n1"))
	l.join("n2", "a:p")
	l.wantOrders("start_process a:p on n2")
	l.wantReason("")
}

func TestUserStartsFrozenProcess(t *testing.T) {
	l := frozenLab(t)
	l.ask(StartProcesses{Namespec: "a:p"})
	l.wantOrders("start_process a:p on n3")
	l.process("n3", "a:p", process.Starting, process.Running, process.Stopping, process.Stopped)
	l.wantOrders()
	l.wantReason("")
}

func TestOrderlyEndFreezesNothing(t *testing.T) {
	for _, leave := range []Delta{{Shutdown: &NodeShutdown{}}, {Availability: new(Withdrawn)}} {
		l := operation(t, policyRules("FREEZE"), nil, "a:p")
		l.process("n2", "a:p", process.Starting, process.Running)
		l.delta("n2", leave)
		l.loseN2()
		l.wantOrders("start_process a:p on n3")
	}
}

// TestStartOnLostNodeIsNotPlacedAgain covers a start order that may have reached a node before its loss. The
// request is older than the loss, so it does not override the freeze.
func TestStartOnLostNodeIsNotPlacedAgain(t *testing.T) {
	l := operation(t, policyRules("FREEZE"), nil, "a:p", "a:q")
	l.ask(StartApplication{Name: "a"})
	l.wantOrders("start_process a:p on n2")
	l.loseN2()
	l.wantOrders()
	l.wantReason("frozen: n2 is lost, and may have started it")
	l.ask(StartApplication{Name: "a"})
	l.wantOrders("start_process a:p on n3")
}

// TestFrozenByUnknownNode checks that a record about a node that only a peer knows applies until that peer
// drops it.
func TestFrozenByUnknownNode(t *testing.T) {
	l := operation(t, policyRules("FREEZE"), nil, "a:p")
	m := l.modes(Operation, "n1")
	m.Frozen = []Frozen{{Namespec: l.proc("a:p").ns, Node: "host:9001", Nick: "n9", Ran: true}}
	l.peerModes("n3", m)
	l.wantReason("frozen: n9 is lost, and may still run it")
	l.peerModes("n3", l.modes(Operation, "n1"))
	l.wantReason("")
}
