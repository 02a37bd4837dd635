package clustertest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// TestRestartSurvivesLossOfNode loses the node of an application at each stage of a user's restart.
func TestRestartSurvivesLossOfNode(t *testing.T) {
	t.Parallel()
	restart := cluster.RunSequence{Mode: cluster.SequenceRestart, Application: "shop"}
	for _, p := range ordinaryPrograms {
		restart.Targets = append(restart.Targets, cluster.SequenceTarget{Process: p.Name, Node: "n3"})
	}
	losses := map[string]func(*Node){
		"power cut": (*Node).Kill,
		"shutdown":  func(n *Node) { n.Shutdown(false) },
		"freeze":    (*Node).Freeze,
		"split":     func(n *Node) { n.w.Partition([]string{"n1", "n2"}, []string{"n3"}) },
	}
	for _, s := range []shopRules{
		{strategy: rules.RunningFailureRestartProcess},
		{strategy: rules.RunningFailureRestartApplication},
		{strategy: rules.RunningFailureRestartProcess, distribution: rules.SingleInstance},
	} {
		s.nodes = "n3,n2"
		s.conciliation = rules.ConciliationUser
		for name, lose := range losses {
			for _, server := range []string{"n1", "n3"} {
				for _, after := range []time.Duration{time.Second, 8 * time.Second, 20 * time.Second, 32 * time.Second} {
					t.Run(fmt.Sprint(s.strategy, " ", s.distribution, " ", name, " ", server, " ", after), func(t *testing.T) {
						w := s.start(t)
						w.Node(server).SendRequest(restart)
						w.Run(after)
						lose(w.Node("n3"))
						w.Run(2 * time.Minute)
						for _, service := range []string{"shop:db", "shop:web"} {
							if !slices.Contains(w.nodesRunning(service), "n2") {
								t.Fatalf("%s has not failed over\n%s", service, w.Transcript())
							}
						}
						w.repair()
						wantCopies(t, w, 1)
					})
				}
			}
		}
	}
}

// TestFailedRestartStaysHaltedAfterReboot checks that a program which a restart has stopped keeps waiting for the failed
// migration, even after its former host has forgotten that stop.
func TestFailedRestartStaysHaltedAfterReboot(t *testing.T) {
	t.Parallel()
	for _, stepNodes := range []string{"n3", "n3,n1"} {
		for _, cutsPower := range []bool{false, true} {
			t.Run(fmt.Sprint("step on ", stepNodes, ", power cut ", cutsPower), func(t *testing.T) {
				text := `<application name="shop">` + element("start_sequence", 1) + "<programs>" +
					requiredProgram("db", 1, "n3", "") +
					requiredProgram("migrate", 2, stepNodes, element("wait_exit", true)) +
					requiredProgram("web", 3, "n2,n1", "") + "</programs></application>"
				w := startShop(t, text, rules.ConciliationUser)

				w.Node("n1").SendRequest(cluster.RestartApplication{Name: "shop"})
				w.Run(20 * time.Second)
				w.Node("n3").Crash("shop:migrate")
				w.Run(time.Minute)
				w.reboot(w.Node("n2"), cutsPower)
				w.Run(time.Minute)
				if w.isUp("shop:web") {
					t.Fatalf("web runs, although its migration has failed\n%s", w.Transcript())
				}

				w.Node("n1").SendRequest(cluster.RestartApplication{Name: "shop"})
				w.Run(time.Minute)
				wantCopies(t, w, 1)
			})
		}
	}
}
