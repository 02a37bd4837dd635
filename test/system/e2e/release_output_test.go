package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// talkingRelease has commands that write. prepare waits for the file go, and prepare_once fails.
const talkingRelease = `[release:web]
path=@DIR@/srv
prepare=/bin/sh -c "echo building; until test -e @DIR@/go; do sleep 0.05; done; printf built"
prepare_once=/bin/sh -c "echo the cause >&2; echo a notice; exit 1"
[user:eve]
password=p
role=read
`

func TestOutputOfCommands(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, talkingRelease)
	defer c.Stop()
	for _, node := range c.Nodes {
		makeDir(node.Host, "srv")
	}
	h := c.Nodes[1-master].Host
	progress := ops.RolloutOutput{Rollout: deployRelease(h, "1", "soak=0&first=node1")}
	options := map[string]any{"release": "web", "serial": progress.Rollout.Serial}
	got := map[string][]string{}
	poll := func() {
		options["seen"], options["cursor"] = len(progress.Rollout.Lines), progress.Cursor
		progress = ops.RolloutOutput{}
		h.MustCall(&progress, "ops.rollout_output", options)
		for _, line := range progress.Output {
			got[line.Node] = append(got[line.Node], line.Text)
		}
	}
	h.Until("both nodes show output while prepare runs", func() bool { poll(); return len(got) == 2 })
	for _, node := range c.Nodes {
		node.Write("go", "")
	}
	h.Until("the roll-out has ended", func() bool { poll(); return progress.Rollout.State != "running" })
	for node, want := range map[string][]string{
		"node1": {"building", "built", "the cause", "a notice"},
		"node2": {"building", "built"},
	} {
		if !slices.Equal(got[node], want) {
			t.Errorf("%s: got %q, want %q", node, got[node], want)
		}
	}

	const log = "state/releases/web/logs/1.prepare_once.log"
	has(t, "the failure", progress.Rollout.Text, c.Nodes[0].Path(log))
	has(t, "the log", c.Nodes[0].Read(log), "the cause\n")

	var forReader ops.RolloutOutput
	url := strings.Replace(h.URL(), "//", "//eve:p@", 1)
	if err := h.CallAt(url, &forReader, "ops.rollout_output", map[string]any{"release": "web"}); err != nil {
		t.Fatal(err)
	}
	if len(forReader.Output) > 0 || forReader.Rollout.State != "back" {
		t.Errorf("a reader got %+v, want the state back and no output", forReader)
	}

	_, answer := putFile(h, "web", []byte("#!/bin/sh"))
	for _, want := range []string{"\nnode2 | built\n", " | the cause\n", `"ok"`, "false"} {
		has(t, "the answer to curl", answer, want)
	}
}

func TestProgramsGetReleaseNumber(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	program := strings.Replace(releasing, "cat version >>", "echo $SUPERVISOR_RELEASE >>", 1)
	h.Write("conf", takesSets+program)
	defer h.Start().Stop()
	awaitRollout(h, deployRelease(h, "1", "soak=0"), "done")
	awaitRollout(h, deployRelease(h, "2", "soak=0"), "done")
	var back ops.Rollout
	h.MustCall(&back, "ops.deploy", "web", map[string]any{"back": 0})
	awaitRollout(h, back, "done")
	awaitVersions(h, "web", "1 2 1")
}

func TestRolloutIsNotifiedOnce(t *testing.T) {
	t.Parallel()
	const receivers = `[notify:default]
command=/bin/sh -c "cat >> @DIR@/default; echo >> @DIR@/default"
gather=0
[notify:all]
command=/bin/sh -c "cat >> @DIR@/all; echo >> @DIR@/all"
when=rollout_failed,rollout_done
gather=0
`
	c, master := newFleet(t, 2, releasing+receivers)
	defer c.Stop()
	for _, node := range c.Nodes {
		makeDir(node.Host, "srv")
	}
	leader, other := c.Nodes[master].Host, c.Nodes[1-master].Host
	awaitRollout(other, deployRelease(other, "1", "soak=0"), "done")
	other.Write("unready", "")
	awaitRollout(other, deployRelease(other, "2", "soak=0"), "back")
	const success, failure = "ended: release 1 of web is in use", "ended: release 2 of web is withdrawn"
	leader.Until("both receivers have the failure", func() bool {
		return strings.Contains(leader.Read("default"), "no compiler") && strings.Contains(leader.Read("all"), failure)
	})
	for _, tc := range []struct {
		receiver, text string
		want           int
	}{{"default", success, 0}, {"default", failure, 1}, {"all", success, 1}, {"all", failure, 1}} {
		sent := leader.Read(tc.receiver) + other.Read(tc.receiver)
		if got := strings.Count(sent, tc.text); got != tc.want {
			t.Errorf("%s got %q %d times, want %d times: %s", tc.receiver, tc.text, got, tc.want, sent)
		}
	}
}
