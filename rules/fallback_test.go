package rules

import "testing"

func TestWithFallback(t *testing.T) {
	program := func(name, sequence, more string) string {
		return `<program name="` + name + `"><start_sequence>` + sequence + `</start_sequence>` + more + `</program>`
	}
	application := func(name, more, programs string) string {
		return `<application name="` + name + `">` + more + `<programs>` + programs + `</programs></application>`
	}
	const quorum = "<partition_policy>QUORUM</partition_policy>"
	former := parse(t,
		application("gone", "", program("p", "1", "")),
		application("shop", "", program("changed", "1", "")+program("gone", "2", "")+program("freed", "3", quorum)),
		application("db", "", program("gone", "4", "")))
	next := parse(t,
		application("shop", "", program("changed", "5", "")+program("new", "6", quorum)+program("freed", "7", "")),
		application("db", quorum, ""))
	both := next.WithFallback(former)
	for _, c := range []struct {
		application, process string
		sequence             int
		quorum               bool
	}{
		{application: "gone", process: "p", sequence: 1},
		{application: "shop", process: "changed", sequence: 5},
		{application: "shop", process: "gone", sequence: 2},
		{application: "shop", process: "new", sequence: 6, quorum: true},
		{application: "shop", process: "freed", sequence: 7, quorum: true},
		{application: "db", process: "gone", sequence: 4, quorum: true},
	} {
		t.Run(c.application+":"+c.process, func(t *testing.T) {
			got := both.Program(c.application, c.process)
			if got.StartSequence != c.sequence || (got.Partition == Quorum) != c.quorum {
				t.Errorf("got %+v, want start_sequence %d and quorum %t", got, c.sequence, c.quorum)
			}
			if !both.Application(c.application, Config).Managed {
				t.Error("the application is not managed, want managed")
			}
			explained := both.Explain(c.application, c.process, Config).ProgramRules
			if policy := decisionOf(explained, "partition_policy").Value; policy != got.Partition.String() {
				t.Errorf("Explain says %s, want %s", policy, got.Partition)
			}
		})
	}
	if next.Application("gone", Config).Managed {
		t.Error("WithFallback has changed its receiver")
	}
	if !(*Set)(nil).WithFallback(former).HasQuorum() {
		t.Error("HasQuorum is false without new rules, want the fallback's true")
	}
}
