package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// heldCommand returns a command that appends "begin" to the file NAME.steps, waits while the node has the file
// NAME.hold, and appends "end". After SIGTERM it appends "term".
func heldCommand(name string) string {
	return fmt.Sprintf(`/bin/sh -c "trap 'echo term >> %[1]s.steps; exit 1' TERM; echo begin >> %[1]s.steps && `+
		`while test -e %[1]s.hold; do sleep 0.05; done; echo end >> %[1]s.steps"`, "@DIR@/"+name)
}

// awaitSteps waits until a heldCommand has written exactly these words.
func awaitSteps(h *daemontest.Host, name, want string) {
	h.T.Helper()
	h.Until(name+" has written "+want, func() bool { return strings.Join(strings.Fields(h.Read(name+".steps")), " ") == want })
}

// releasingWith returns the configuration releasing with other options in place of its prepare.
func releasingWith(options string) string {
	_, program, _ := strings.Cut(releasing, "[program:web]")
	return "[release:web]\npath=@DIR@/srv\n" + options + "\n[program:web]" + program
}

// startReleasing starts a standalone daemon, and deploys releases with these versions.
func startReleasing(t *testing.T, conf string, versions ...string) (*daemontest.Host, *daemontest.Daemon) {
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+conf)
	d := h.Start()
	deployVersions(h, versions...)
	return h, d
}

// newReleasingFleet starts a cluster of two nodes, and deploys releases with these versions.
func newReleasingFleet(t *testing.T, conf string, versions ...string) (c *daemontest.Cluster, master, other int) {
	c, master = newFleet(t, 2, conf)
	for _, node := range c.Nodes {
		makeDir(node.Host, "srv")
	}
	deployVersions(c.Nodes[master].Host, versions...)
	return c, master, 1 - master
}

func deployVersions(h *daemontest.Host, versions ...string) {
	h.T.Helper()
	for _, version := range versions {
		awaitRollout(h, deployRelease(h, version, "soak=0"), "done")
	}
}

func rollBack(h *daemontest.Host, number int) {
	h.T.Helper()
	var r ops.Rollout
	h.MustCall(&r, "ops.deploy", "web", map[string]any{"back": number})
	awaitRollout(h, r, "done")
}

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// listReleases returns the numbers in use with their nodes, and then the differences.
func listReleases(h *daemontest.Host) string {
	h.T.Helper()
	var list ops.ReleaseStatus
	h.MustCall(&list, "ops.releases")
	var lines []string
	for _, r := range list.Releases {
		if len(r.Nodes) > 0 {
			lines = append(lines, fmt.Sprintf("%d on %d nodes", r.Number, len(r.Nodes)))
		}
	}
	for _, d := range list.Differences {
		lines = append(lines, d.Node+": "+d.Text)
	}
	return strings.Join(lines, "\n")
}

func awaitCurrent(h *daemontest.Host, version string) {
	h.T.Helper()
	h.Until("current has the version "+version, func() bool { return h.Read("srv/current/version") == version+"\n" })
}

// awaitBehind waits until doctor reports a problem with sets or releases that contains a text.
func awaitBehind(h *daemontest.Host, text string) {
	h.T.Helper()
	h.Until("doctor says "+text, func() bool {
		var found []doctor.Problem
		return h.Call(&found, "ops.doctor") == nil && slices.ContainsFunc(found, func(p doctor.Problem) bool {
			return p.Check == doctor.Behind && strings.Contains(p.Problem, text)
		})
	})
}

func TestMissingReleaseIsRepaired(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ missing, noticedAt string }{
		{missing: "srv/releases", noticedAt: "start"},
		{missing: "srv/releases/1", noticedAt: "supervisor.reloadConfig"},
		{missing: "srv/current", noticedAt: "ops.releases"},
	} {
		t.Run(tt.noticedAt, func(t *testing.T) {
			t.Parallel()
			h, d := startReleasing(t, releasing, "1")
			mustSucceed(t, os.RemoveAll(h.Path(tt.missing)))
			if tt.noticedAt == "start" {
				d.Stop()
				d = h.Start()
			} else {
				h.MustCall(nil, tt.noticedAt)
			}
			defer d.Stop()
			awaitVersions(h, "web", "1 1")
			h.Until("no node differs", func() bool { return listReleases(h) == "1 on 1 nodes" })
		})
	}
}

func TestMissingSetIsRepaired(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, "")
	defer c.Stop()
	applySet(c.Nodes[master].Host, versioned("web", 1))
	other, starts := 1-master, "1"
	for _, missing := range []string{"1", "in-use"} {
		c.Nodes[other].Stop()
		mustSucceed(t, os.RemoveAll(c.Nodes[other].Path("state/sets/main/"+missing)))
		c.Start(other)
		starts += " 1"
		awaitVersions(c.Nodes[other].Host, "web", starts)
		awaitSetNumbers(c.Nodes[master].Host, 1, 1)
	}
}

func TestLinkTurnedByHandStays(t *testing.T) {
	t.Parallel()
	h, d := startReleasing(t, releasing, "1", "2")
	mustSucceed(t, os.Remove(h.Path("srv/current")), os.Symlink(h.Path("srv/releases/1"), h.Path("srv/current")))
	d.Stop()
	defer h.Start().Stop()
	awaitVersions(h, "web", "1 2 1")
	const difference = "current points to releases/1 instead of releases/2"
	shell{Host: h, control: buildControl(t)}.says("releases", 1, difference)
	has(t, "releases", listReleases(h), "1 on 1 nodes")
	awaitBehind(h, difference)

	rollBack(h, 1)
	if got, want := listReleases(h), "1 on 1 nodes"; got != want {
		t.Errorf("after the rollback, releases = %q, want %q", got, want)
	}
}

// An older backup does not know the folder that the link points to, and has no archives.
func TestOlderStateCatchesUp(t *testing.T) {
	t.Parallel()
	c, master, other := newReleasingFleet(t, releasing, "1")
	defer c.Stop()
	first, restored := c.Nodes[master].Host, c.Nodes[other].Host
	older := restored.Read("state/rollouts.json")
	deployVersions(first, "2", "3")
	c.Nodes[other].Stop()
	restored.Write("state/rollouts.json", older)
	restored.Write("srv/releases/3/version", "foreign\n")
	mustSucceed(t, os.RemoveAll(restored.Path("state/releases")))
	c.Start(other)
	awaitVersions(restored, "web", "1 2 3 3")
	found, _ := filepath.Glob(restored.Path("srv/releases/3.found-*/version"))
	if len(found) != 1 {
		t.Errorf("the unknown folder is kept as %q, want one folder", found)
	}

	c.AwaitAgreement(0, 1)
	rollBack(first, 0)
	awaitVersions(restored, "web", "1 2 3 3 2")
}

func TestMissingArchiveIsRestored(t *testing.T) {
	t.Parallel()
	c, master, other := newReleasingFleet(t, releasing, "1")
	defer c.Stop()
	h := c.Nodes[other].Host
	removeFile(h, "state/releases/web/1.archive")
	listReleases(c.Nodes[master].Host)
	h.Until("the archive is back", func() bool { return anyExists(h.Path("state/releases/web/1.archive")) })
	awaitVersions(h, "web", "1")
}

func TestLostArchiveIsReported(t *testing.T) {
	t.Parallel()
	c, master, other := newReleasingFleet(t, releasing, "1")
	defer c.Stop()
	const file, problem = "state/releases/web/1.archive", "the archive of release 1 of web is missing or damaged"
	first, second := c.Nodes[master].Host, c.Nodes[other].Host
	// The size stays right at first, so that neither node restores its archive from the other.
	first.Write(file, strings.Repeat("x", len(first.Read(file))))
	removeFile(second, file)
	first.Write(file, "short")
	awaitBehind(first, problem)
	awaitBehind(second, problem)
	deployVersions(first, "2")
	second.Until("the problem is gone", func() bool { return !hasProblem(second, doctor.Behind, doctor.Warning, problem) })
}

func TestCatchUpIsShownAndRetried(t *testing.T) {
	t.Parallel()
	prepare := strings.Replace(heldCommand("prepare"), "done; ", "done; test ! -e @DIR@/unready && ", 1)
	c, master, other := newReleasingFleet(t, releasingWith("prepare="+prepare), "1")
	defer c.Stop()
	first, late, nick := c.Nodes[master].Host, c.Nodes[other].Host, fmt.Sprint("node", other+1)
	c.Nodes[other].Stop()
	awaitRollout(first, deployRelease(first, "2", "soak=0&without_missing"), "done")
	has(t, "releases", listReleases(first), nick+": it does not respond")

	late.Write("prepare.hold", "")
	late.Write("unready", "")
	c.Start(other)
	awaitSteps(late, "prepare", "begin end begin")
	const reason = "the node first catches up with release 2 of web"
	var info ops.ProcessInfo
	var explanation why.Why
	late.MustCall(&info, "supervisor.getProcessInfo", "web")
	late.MustCall(&explanation, "ops.why", "web", true)
	has(t, "status", info.Description, reason)
	has(t, "why", explanation.Text, reason)
	awaitBehind(late, reason)

	removeFile(late, "prepare.hold")
	awaitVersions(late, "web", "1 1")
	awaitBehind(first, nick+" cannot take release 2 of web")
	has(t, "releases", listReleases(first), nick+": it is behind release 2 of web: prepare")
	removeFile(late, "unready")
	awaitVersions(late, "web", "1 1 2")
	first.Until("no node differs", func() bool { return listReleases(first) == "2 on 2 nodes" })
}

func TestMigrationRunsOnTheNodeThatHasIt(t *testing.T) {
	t.Parallel()
	c, master, _ := newReleasingFleet(t, releasing)
	defer c.Stop()
	last := c.Nodes[1].Host
	last.Write("conf", strings.Replace(last.Read("conf"), "[program:web]",
		"prepare_once="+heldCommand("migrate")+"\n[program:web]", 1))
	last.MustCall(nil, "supervisor.reloadConfig")
	deployVersions(c.Nodes[master].Host, "1", "2")
	awaitSteps(last, "migrate", "begin end begin end")

	// A node that lacks the earlier release prepares it for a rollback, but does not migrate.
	mustSucceed(t, os.RemoveAll(last.Path("srv/releases/1")), os.Remove(last.Path("state/releases/web/1.archive")))
	rollBack(c.Nodes[master].Host, 0)
	awaitCurrent(last, "1")
	awaitSteps(last, "migrate", "begin end begin end")
}

func TestSecondRollbackNeedsNumber(t *testing.T) {
	t.Parallel()
	h, d := startReleasing(t, releasing, "1", "2")
	defer d.Stop()
	r := deployRelease(h, "3", "soak=600")
	awaitVersions(h, "web", "1 2 3")
	h.MustCall(nil, "ops.deploy", "web", map[string]any{"back": 0})
	awaitRollout(h, r, "back")
	err := h.Call(nil, "ops.deploy", "web", map[string]any{"back": 0})
	has(t, "the second rollback", fmt.Sprint(err), "release 3 of web was already rolled back", "--back 1")
	rollBack(h, 1)
	awaitCurrent(h, "1")
}

// The job leaves its folder, so only the daemon's record says which release it was started from.
func TestFolderStaysWhileJobRuns(t *testing.T) {
	t.Parallel()
	job := "[program:job]\ncommand=" + strings.Replace(heldCommand("job"), "trap", "cd /; trap", 1) +
		"\ndirectory=@DIR@/srv/current\nautostart=false\nautorestart=false\nstartsecs=0\n"
	h, d := startReleasing(t, releasingWith("keep=0")+job, "1")
	defer d.Stop()
	h.Write("job.hold", "")
	h.MustCall(nil, "supervisor.startProcess", "job")
	awaitSteps(h, "job", "begin")
	deployVersions(h, "2", "3")
	h.MustCall(nil, "ops.upgrade")
	h.AwaitLog("supervisord upgraded from", 1)
	deployVersions(h, "4")
	h.Until("release 2 is removed", func() bool { return !anyExists(h.Path("srv/releases/2")) })
	if !anyExists(h.Path("srv/releases/1/version")) {
		t.Fatal("the folder of the running job was removed")
	}
	removeFile(h, "job.hold")
	h.Until("release 1 is removed", func() bool {
		return !anyExists(h.Path("srv/releases/1"), h.Path("state/releases/web/1.archive"))
	})
}
