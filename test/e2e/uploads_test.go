package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/service/doctor"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

func TestOneUploadAtATime(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+releasing)
	defer h.Start().Stop()
	conn, err := net.Dial("tcp", "127.0.0.1:"+h.Port)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "PUT /ops/releases/web HTTP/1.1\r\nHost: localhost\r\n",
		"Expect: 100-continue\r\nContent-Length: 9999\r\n\r\n")
	if got, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(got, "100 Continue") {
		t.Fatalf("got %q, %v; want 100 Continue", got, err)
	}
	const want = "is already uploading the release web"
	if status, got := putRelease(h, "u", "1", ""); status != http.StatusConflict || !bytes.Contains(got, []byte(want)) {
		t.Errorf("got status %d and %s, want 409 and %q", status, got, want)
	}
	conn.Close()
	h.Until("the next upload is accepted", func() bool {
		status, _ := putRelease(h, "u", "1", "soak=0")
		return status == http.StatusOK
	})
}

func TestPlanLeavesNoFolder(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	defer h.Start().Stop()
	applySet(h, versioned("web", 1))
	h.MustCall(nil, "ops.plan_set", rpc.Map{{Name: "set", Value: "draft"}}, map[string]any{"a.conf": ""})
	if got, err := os.ReadDir(h.Path("state/sets")); len(got) != 1 || got[0].Name() != "main" {
		t.Errorf("got the folders %v, %v; want only main", got, err)
	}
}

func TestDoctorNamesArchivesOfRemovedRelease(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+releasing)
	defer h.Start().Stop()
	awaitRollout(h, deployRelease(h, "1", "soak=0"), "done")
	archive := h.Path("state/releases/web/1.archive")
	for _, step := range []struct {
		conf string
		want bool
	}{{conf: takesSets + releasing}, {conf: takesSets, want: true}} {
		h.Write("conf", step.conf)
		h.MustCall(nil, "supervisor.reloadConfig")
		var found []doctor.Problem
		h.MustCall(&found, "ops.doctor")
		got := slices.ContainsFunc(found, func(p doctor.Problem) bool { return strings.Contains(p.Cure, archive) })
		if got != step.want {
			t.Errorf("doctor names the archive: got %v, want %v; it finds %v", got, step.want, found)
		}
	}
	if _, err := os.Stat(archive); err != nil {
		t.Errorf("the archive must stay for a rollback: %v", err)
	}
}
