package dashboard

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestGroupOnOneNodeFollowsRules(t *testing.T) {
	l := newLab(t, `<application name="shop"><programs>
		<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		<program name="db"><start_sequence>2</start_sequence><identifiers>n1</identifiers></program>
		<program name="web"><start_sequence>3</start_sequence></program></programs></application>`,
		"shop:agent", "shop:db", "shop:migrate", "shop:tool", "shop:web")
	l.info("n2", "shop:agent", func(i *cluster.ProcessInfo) { i.RunPolicy = cluster.RunAlways })
	l.info("n2", "shop:tool", func(i *cluster.ProcessInfo) { i.RunPolicy, i.LacksAutostart = cluster.RunAlways, true })
	expect := func(action, node, want string) {
		t.Helper()
		if got := fate(l.forecast(l.current(), JobRequest{Action: action, Target: "shop", Node: node})); got != want {
			t.Errorf("%s on %s:\n got %s\nwant %s", action, node, got, want)
		}
	}
	expect("start_group", "n2", "starts shop:agent@n2; starts shop:db@; starts shop:migrate@n2; starts shop:web@n2; "+
		"leaves shop:tool@n2 it has no start_sequence")

	l.process("n2", "shop:migrate", process.Starting, process.Running, process.Exited)
	l.info("n2", "shop:migrate", func(i *cluster.ProcessInfo) { i.Expected = true })
	l.process("n2", "shop:web", process.Starting, process.Running)
	expect("restart_group", "n2", "stops shop:web@n2; starts shop:web@n2; starts shop:db@; starts shop:migrate@n2")
	expect("restart_group", "n1", "starts shop:db@n1")

	l.process("n1", "shop:db", process.Starting, process.Running)
	expect("restart_group", "n2", "stops shop:web@n2; starts shop:web@n2")
	expect("restart_group", "n3", "")

	// A node that is restarting its part of the application still counts as running it.
	l.process("n1", "shop:db", process.Stopping, process.Stopped)
	l.info("n1", "shop:db", func(i *cluster.ProcessInfo) { i.WillRestart = true })
	expect("restart_group", "n2", "stops shop:web@n2; starts shop:web@n2")
}
