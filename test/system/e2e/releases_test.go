package e2e

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// releasing is a release whose program appends its version to web.starts. Its prepare fails while the node has the file unready.
const releasing = `[release:web]
path=@DIR@/srv
prepare=/bin/sh -c "! test -e @DIR@/unready || { echo no compiler; exit 1; }"
[program:web]
command=/bin/sh -c "cat version >> @DIR@/web.starts && exec @SELF@ play idle"
directory=@DIR@/srv/current
ready_check=/bin/sh -c "tail -1 @DIR@/web.starts | cmp - version"
startretries=0
`

func makeDir(h *daemontest.Host, name string) {
	h.T.Helper()
	if err := os.MkdirAll(h.Path(name), 0o755); err != nil {
		h.T.Fatal(err)
	}
}

// putRelease sends a release with a version, as a user whose password is p.
func putRelease(h *daemontest.Host, user, version, query string) (status int, answer []byte) {
	h.T.Helper()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	w.WriteHeader(&tar.Header{Name: "version", Mode: 0o644, Size: int64(len(version) + 1)})
	fmt.Fprintln(w, version)
	w.Close()
	r, _ := http.NewRequest(http.MethodPut, h.URL()+"/ops/releases/web?follow=false&"+query, &archive)
	r.SetBasicAuth(user, "p")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		h.T.Fatal(err)
	}
	defer resp.Body.Close()
	answer, _ = io.ReadAll(resp.Body) // a refusal ends with a broken connection
	return resp.StatusCode, answer
}

func deployRelease(h *daemontest.Host, version, query string) (r ops.Rollout) {
	h.T.Helper()
	if status, answer := putRelease(h, "u", version, query); status != http.StatusOK || json.Unmarshal(answer, &r) != nil {
		h.T.Fatalf("%d: %s", status, answer)
	}
	return r
}

// TestReleaseIsInterrupted: a release in its soak is withdrawn, and the one before runs again. After an upgrade in
// place, the soak continues until a user ends it.
func TestReleaseIsInterrupted(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"leftovers=stop", "leftovers=keep", "upgrade"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			makeDir(h, "srv")
			h.Write("conf", strings.Replace(takesSets, "fleet=true", strings.TrimSuffix(how, "upgrade"), 1)+releasing)
			d := h.Start()
			awaitRollout(h, deployRelease(h, "1", "soak=0"), "done")
			r := deployRelease(h, "2", "soak=600")
			awaitVersions(h, "web", "1 2")
			cause := "in the middle of it"
			if awaitRunning(h, "web"); how == "upgrade" {
				upgradeInPlace(h)
				h.AwaitLog("continues after the upgrade", 1)
				h.MustCall(nil, "ops.deploy", "web", map[string]any{"back": 0})
				cause = "a rollback was requested with --back"
			} else {
				d.Kill()
				d = h.Start()
			}
			defer d.Stop()
			has(t, "the roll-out", awaitRollout(h, r, "back"), cause)
			awaitRunning(h, "web")
			awaitVersions(h, "web", "1 2 1")
			h.Until("the folder is gone", func() bool { return !anyExists(h.Path("srv/releases/2"), h.Path("state/releases/web/2.archive")) })
		})
	}
}

// TestOlderLink: the link of another tool is the release before the first, and its folders stay.
func TestOlderLink(t *testing.T) {
	t.Parallel()
	h, older := daemontest.NewHost(t), "releases/20260301120000"
	makeDir(h, "srv/"+older)
	h.Write("srv/"+older+"/version", "old\n")
	if err := os.Symlink(older, h.Path("srv/current")); err != nil {
		t.Fatal(err)
	}
	h.Write("conf", takesSets+strings.Replace(releasing, "[program:web]", "keep=0\n[program:web]", 1))
	defer h.Start().Stop()
	awaitRunning(h, "web")
	has(t, "the first release", awaitRollout(h, deployRelease(h, "1", "soak=0"), "done"), "release 1 of web is in use")
	var r ops.Rollout
	h.MustCall(&r, "ops.deploy", "web", map[string]any{"back": 0})
	awaitRollout(h, r, "done")
	awaitVersions(h, "web", "old 1 old")
	has(t, "a second way back", fmt.Sprint(h.Call(nil, "ops.deploy", "web", map[string]any{"back": 0})), "there is no release before this one")
}

// TestBehindWithRelease: a node whose prepare fails keeps the old release, says so, and tries again after a reread.
func TestBehindWithRelease(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, releasing)
	defer c.Stop()
	first, other := c.Nodes[master], 1-master
	for _, node := range c.Nodes {
		makeDir(node.Host, "srv")
	}
	awaitRollout(first.Host, deployRelease(first.Host, "1", "soak=0"), "done")
	c.Nodes[other].Stop()
	awaitRollout(first.Host, deployRelease(first.Host, "2", "soak=0&without_missing"), "done")
	c.Nodes[other].Write("unready", "")
	c.Start(other)
	late := c.Nodes[other]
	awaitVersions(late.Host, "web", "1 1")
	var found []doctor.Problem
	late.MustCall(&found, "ops.doctor")
	if !slices.ContainsFunc(found, func(p doctor.Problem) bool {
		return p.Check == doctor.Behind && strings.Contains(p.Problem, "no compiler")
	}) {
		t.Errorf("doctor finds %v", found)
	}
	awaitRunning(late.Host, "web")
	removeFile(late.Host, "unready")
	late.MustCall(nil, "supervisor.reloadConfig")
	awaitVersions(late.Host, "web", "1 1 2")
}

// TestDeployAsRoot: a release without a user would give root to a user that may only operate.
func TestDeployAsRoot(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+releasing+"[user:bob]\npassword=p\nrole=operate\n")
	defer h.Start().Stop()
	if status, answer := putRelease(h, "bob", "1", ""); status != http.StatusForbidden || !bytes.Contains(answer, []byte("set user in [release:web]")) {
		t.Errorf("%d: %s", status, answer)
	}
}

// Going back also chooses the code that runs as root, whether it names a release or withdraws the one on trial.
func TestBackAsRoot(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+releasing+"[user:u]\npassword=p\nrole=admin\n[user:bob]\npassword=p\nrole=operate\n")
	defer h.Start().Stop()
	operator := "http://bob:p@127.0.0.1:" + h.Port
	wantRefusal := func(number int) {
		t.Helper()
		err := h.CallAt(operator, nil, "ops.deploy", "web", map[string]any{"back": number})
		has(t, fmt.Sprint("the response to back=", number), fmt.Sprint(err), "requires the admin role")
	}
	awaitRollout(h, deployRelease(h, "1", "soak=0"), "done")
	awaitRollout(h, deployRelease(h, "2", "soak=0"), "done")
	wantRefusal(0)
	wantRefusal(1)
	deployRelease(h, "3", "soak=600")
	awaitVersions(h, "web", "1 2 3")
	wantRefusal(0)
	if err := h.CallAt(operator, nil, "ops.releases", map[string]any{"names": []any{"web"}}); err != nil {
		t.Errorf("ops.releases of the operator: got %v, want no error", err)
	}
}
