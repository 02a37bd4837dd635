package cluster

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestStopIsGivenUp checks that the stop of an application fails if one of its orders is lost.
func TestStopIsGivenUp(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.ask(StopApplication{Name: "shop", Wait: true})
	l.step(OrderFailed{
		Order:  Order{Action: StopProcess, To: "n1", Namespec: l.proc("shop:db").ns},
		Reason: "no route to host",
		Lost:   true,
	})
	l.wait(orderMargin)
	if got := l.answer(l.asked); got != "STILL_RUNNING: shop" {
		t.Errorf("%s", got)
	}
}

// TestWhyNoNode checks that all nodes learn why no node could run a process, in addition to Supvisors' message.
func TestWhyNoNode(t *testing.T) {
	l := operation(t,
		`<application name="shop"><programs><program name="db"><expected_loading>60</expected_loading></program><program name="web"><expected_loading>60</expected_loading><identifiers>n1</identifiers></program></programs></application>`, nil,
		"shop:db", "shop:web")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.ask(StartProcesses{Namespec: "shop:web"})
	p := l.c.View().Application("shop").Process("web")
	if p.Reason != "No resource available" || p.Detail != "n1: its expected load 60+60 would exceed 100" {
		t.Errorf("%q, %q", p.Reason, p.Detail)
	}
}

// TestNumberedApplication checks that the node chosen by a # rule is shown under the name that the rule uses.
func TestNumberedApplication(t *testing.T) {
	l := newLab(t,
		`<application pattern="x_"><identifiers>#,second,n1</identifiers></application><application pattern="y_"><identifiers>#</identifiers></application>`,
		func(cfg *Config) { cfg.Instances[1].Nick = "second" }, "x_1:p", "x_2:p", "y_2:p")
	for name, want := range map[string]string{"x_1": "second", "x_2": "n1", "y_2": "n2"} {
		if got := l.c.View().Application(name).Identifiers; !slices.Equal(got, []string{want}) {
			t.Errorf("%s has %q, want %s", name, got, want)
		}
	}
}
