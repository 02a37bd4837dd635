package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// unstableRules takes the nodes that may run the application shop.
const unstableRules = `<root><alias name="hosts">%s</alias>
<application name="shop"><start_sequence>1</start_sequence>
	<running_failure_strategy>RESTART_PROCESS</running_failure_strategy><programs>
	<program name="db"><identifiers>hosts</identifiers><start_sequence>1</start_sequence></program>
	<program name="api"><identifiers>n04</identifiers><start_sequence>2</start_sequence></program>
	<program name="web"><identifiers>hosts</identifiers><start_sequence>3</start_sequence></program>
</programs></application>
<application name="mail"><start_sequence>1</start_sequence>
	<running_failure_strategy>RESTART_PROCESS</running_failure_strategy><programs>
	<program name="queue"><identifiers>n05,n04</identifiers><start_sequence>1</start_sequence></program>
</programs></application></root>`

var shopSequence = []string{"shop:db", "shop:api", "shop:web"}

// TestUnstableNode stops, starts and restarts an application while one node restarts every 10 s and another is lost.
func TestUnstableNode(t *testing.T) {
	t.Parallel()
	const variants = 16 // Even a short run plays each variant once.
	for n := range uint64(max(*seeds/3+1, variants)) {
		size := 6
		if (*first+n)%51 == 13 {
			size = 30
		}
		s := newUnstableStory(t, *first+n, size)
		if err := s.play(); err != nil {
			t.Errorf("-first %d with %d nodes: %v", *first+n, size, err)
			if *first+n == *seed {
				t.Log(s.Transcript())
			}
		}
	}
}

// unstableStory is one run of TestUnstableNode. The low bits of the seed choose among its variants.
type unstableStory struct {
	*World
	unstable, server *Node
	isKilled         bool
	// hostsShop is true if the unstable node is the first choice for some programs of the application.
	hostsShop bool
	isOver    bool
}

func newUnstableStory(t *testing.T, seed uint64, size int) *unstableStory {
	s := &unstableStory{isKilled: seed&4 == 0, hostsShop: seed&8 != 0}
	unstable, server := "n06", "n01"
	if seed&1 != 0 {
		unstable, server = "n01", "n02"
	}
	if seed&2 != 0 {
		server = "n03"
	}
	hosts := "n02,n03"
	if s.hostsShop {
		hosts = unstable + "," + hosts
	}
	set, problems := rules.Parse("rules.xml", fmt.Appendf(nil, unstableRules, hosts))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	cfg := Config{Seed: seed, Core: cluster.Config{Rules: set, Conciliation: rules.ConciliationUser}}
	cfg.Core.Sync[rules.SyncStrict] = true
	cfg.MaxDelay = 100 * time.Millisecond // Slow messages let requests and elections cross more often.
	for i := range size {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%02d", i+1))
	}
	for _, name := range append([]string{"mail:queue"}, shopSequence...) {
		ns := process.ParseNamespec(name)
		p := Program{Group: ns.Group, Name: ns.Process, StartSecs: 1, StopDuration: time.Second}
		cfg.Programs = append(cfg.Programs, p)
	}
	s.World = New(cfg)
	s.unstable, s.server = s.Node(unstable), s.Node(server)
	return s
}

func (s *unstableStory) play() error {
	if err := bringUp(s.World, s.cfg.Nodes); err != nil {
		return err
	}
	s.after(s.between(0, 10*time.Second), s.restartUnstable)
	s.after(s.between(0, 15*time.Second), s.Node("n05").Kill)
	if !s.hostsShop {
		s.onSpawn = s.checkPredecessor
	}
	for range 3 {
		err := cmp.Or(
			s.complete(cluster.StopApplication{Name: "shop", Wait: true}, 0),
			s.complete(cluster.StartApplication{Name: "shop", Wait: true}, 1),
			s.complete(cluster.RestartApplication{Name: "shop", Wait: true}, 1))
		if err != nil {
			return err
		}
	}
	if on := s.nodesRunning("mail:queue"); len(on) != 1 {
		return fmt.Errorf("mail:queue runs on %v after the loss of its node", on)
	}
	s.isOver = true
	s.Node("n05").Start()
	s.Run(30 * time.Second)
	return cmp.Or(s.CheckSettled(), s.checkAllRunning(true))
}

func (s *unstableStory) restartUnstable() {
	switch {
	case s.isOver:
		return
	case s.isKilled:
		s.unstable.Kill()
		s.after(s.between(100*time.Millisecond, 5*time.Second), s.unstable.Start)
	default:
		s.unstable.Shutdown(true)
	}
	s.after(10*time.Second, s.restartUnstable)
}

func (s *unstableStory) checkPredecessor(_ *Node, ch *child) {
	api := s.Node("n04").find(process.ParseNamespec("shop:api"))
	if ch.prog.Name == "web" && api.info.State != process.Running {
		s.violate("shop:web starts while shop:api is %s", api.info.State)
	}
}

// complete sends a request until the state allows it, and checks how many copies of each process run after the reply.
func (s *unstableStory) complete(r cluster.Request, copies int) error {
	s.Run(s.between(0, time.Second))
	errNoReply := errors.New("the request has no reply")
	err, mustSend := errNoReply, true
	isPending := func() bool { return mustSend || err == errNoReply }
	for end := s.now + 30*time.Second; s.now < end && isPending(); s.Run(20 * time.Millisecond) {
		if mustSend && s.server.modes.State == cluster.Operation {
			err, mustSend = errNoReply, false
			s.server.requestWithCallback(r, func(reply cluster.Reply) {
				refusal, isRefused := errors.AsType[*cluster.RequestError](reply.Err)
				err, mustSend = reply.Err, isRefused && refusal.Reason == cluster.BadState
			})
		}
	}
	if err != nil {
		return fmt.Errorf("at %s, %T: %#v %s", s.now, r, err, s.Violation)
	}
	for _, name := range shopSequence {
		on := s.nodesRunning(name)
		hasKnownLoss := len(on) < copies && !s.isLossUnknown(name)
		if len(on) > copies || hasKnownLoss {
			return fmt.Errorf("at %s, %T has succeeded, and %s runs on %v", s.now, r, name, on)
		}
	}
	return nil
}

// isLossUnknown reports whether the server still sees a process on the unstable node.
func (s *unstableStory) isLossUnknown(name string) bool {
	s.server.flushBatch(cluster.ClientRequest{})
	info := s.server.core.View().Process(process.ParseNamespec(name)).At(s.unstable.id.Identifier)
	return !info.State.IsStopped()
}
