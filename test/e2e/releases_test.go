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

	"github.com/supvisors/supvisors/internal/service"
	"github.com/supvisors/supvisors/internal/service/doctor"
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

func (p *place) mkdir(name string) {
	p.t.Helper()
	if err := os.MkdirAll(p.path(name), 0o755); err != nil {
		p.t.Fatal(err)
	}
}

// put sends a release with a version, as a user whose password is p.
func (p *place) put(user, version, query string) (status int, answer []byte) {
	p.t.Helper()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	w.WriteHeader(&tar.Header{Name: "version", Mode: 0o644, Size: int64(len(version) + 1)})
	fmt.Fprintln(w, version)
	w.Close()
	r, _ := http.NewRequest(http.MethodPut, "http://127.0.0.1:"+p.port+"/ops/releases/web?follow=false&"+query, &archive)
	r.SetBasicAuth(user, "p")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	answer, _ = io.ReadAll(resp.Body) // a refusal ends with a broken connection
	return resp.StatusCode, answer
}

func (p *place) deploy(version, query string) (r service.Rollout) {
	p.t.Helper()
	if status, answer := p.put("u", version, query); status != http.StatusOK || json.Unmarshal(answer, &r) != nil {
		p.t.Fatalf("%d: %s", status, answer)
	}
	return r
}

// TestReleaseIsInterrupted: a release in its soak is withdrawn, and the one before runs again.
func TestReleaseIsInterrupted(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"leftovers=stop", "leftovers=keep", "upgrade"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			p.mkdir("srv")
			p.write("conf", strings.Replace(takesSets, "fleet=true", strings.TrimSuffix(how, "upgrade"), 1)+releasing)
			d := p.start()
			p.ends(p.deploy("1", "soak=0"), "done")
			r := p.deploy("2", "soak=600")
			p.started("web", "1 2")
			if p.runs("web"); how == "upgrade" {
				p.mustCall(nil, "ops.upgrade")
			} else {
				d.kill()
				d = p.start()
			}
			defer d.stop()
			has(t, "the roll-out", p.ends(r, "back"), "in the middle of it")
			p.runs("web")
			p.started("web", "1 2 1")
			p.until("the folder is gone", func() bool { return !anyExists(p.path("srv/releases/2"), p.path("state/releases/web/2.archive")) })
		})
	}
}

// TestOlderLink: the link of another tool is the release before the first, and its folders stay.
func TestOlderLink(t *testing.T) {
	t.Parallel()
	p, older := newPlace(t), "releases/20260301120000"
	p.mkdir("srv/" + older)
	p.write("srv/"+older+"/version", "old\n")
	if err := os.Symlink(older, p.path("srv/current")); err != nil {
		t.Fatal(err)
	}
	p.write("conf", takesSets+strings.Replace(releasing, "[program:web]", "keep=0\n[program:web]", 1))
	defer p.start().stop()
	p.runs("web")
	has(t, "the first release", p.ends(p.deploy("1", "soak=0"), "done"), "release 1 of web is in use")
	var r service.Rollout
	p.mustCall(&r, "ops.deploy", "web", map[string]any{"back": 0})
	p.ends(r, "done")
	p.started("web", "old 1 old")
	has(t, "a second way back", fmt.Sprint(p.call(nil, "ops.deploy", "web", map[string]any{"back": 0})), "there is no release before this one")
}

// TestBehindWithRelease: a node whose prepare fails keeps the old release, says so, and tries again after a reread.
func TestBehindWithRelease(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, releasing)
	defer c.stop()
	first, other := c.nodes[master], 1-master
	for _, node := range c.nodes {
		node.mkdir("srv")
	}
	first.ends(first.deploy("1", "soak=0"), "done")
	c.nodes[other].stop()
	first.ends(first.deploy("2", "soak=0&without_missing"), "done")
	c.nodes[other].write("unready", "")
	c.start(other)
	late := c.nodes[other]
	late.started("web", "1 1")
	var found []doctor.Problem
	late.mustCall(&found, "ops.doctor")
	if !slices.ContainsFunc(found, func(p doctor.Problem) bool {
		return p.Check == doctor.Behind && strings.Contains(p.Problem, "no compiler")
	}) {
		t.Errorf("doctor finds %v", found)
	}
	late.runs("web")
	late.remove("unready")
	late.mustCall(nil, "supervisor.reloadConfig")
	late.started("web", "1 1 2")
}

// TestDeployAsRoot: a release without a user would give root to a user that may only operate.
func TestDeployAsRoot(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	p := newPlace(t)
	p.mkdir("srv")
	p.write("conf", takesSets+releasing+"[user:bob]\npassword=p\nrole=operate\n")
	defer p.start().stop()
	if status, answer := p.put("bob", "1", ""); status != http.StatusForbidden || !bytes.Contains(answer, []byte("set user in [release:web]")) {
		t.Errorf("%d: %s", status, answer)
	}
}
