package e2e

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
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
		got := slices.ContainsFunc(found, func(p doctor.Problem) bool { return strings.Contains(p.Hint, archive) })
		if got != step.want {
			t.Errorf("doctor names the archive: got %v, want %v; it finds %v", got, step.want, found)
		}
	}
	if _, err := os.Stat(archive); err != nil {
		t.Errorf("the archive must stay for a rollback: %v", err)
	}
}

// putFile deploys a file to the release web, and returns the status and the whole answer.
func putFile(h *daemontest.Host, name string, content []byte) (status int, answer string) {
	h.T.Helper()
	r, _ := http.NewRequest(http.MethodPut, h.URL()+"/ops/releases/web?soak=0&file="+name, bytes.NewReader(content))
	r.SetBasicAuth("u", "p")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		h.T.Fatal(err)
	}
	defer resp.Body.Close()
	data, _ := io.ReadAll(resp.Body) // A failure ends with a broken connection.
	return resp.StatusCode, string(data)
}

func TestSingleFileAfterRefusedUploads(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	makeDir(h, "srv")
	h.Write("conf", takesSets+"[release:web]\npath=@DIR@/srv\n")
	defer h.Start().Stop()
	var venv, jar bytes.Buffer
	tw := tar.NewWriter(&venv)
	tw.WriteHeader(&tar.Header{Name: "python", Typeflag: tar.TypeSymlink, Linkname: "/usr/bin/python3"})
	tw.Close()
	zw := zip.NewWriter(&jar)
	zw.Create("META-INF/MANIFEST.MF")
	zw.Close()

	refused := map[string][]byte{"venv.tar": venv.Bytes(), "page.tgz": []byte("404"), "archive": {'x'}}
	for name, content := range refused {
		if status, got := putFile(h, name, content); status != http.StatusUnprocessableEntity {
			t.Errorf("%s: got %d %s, want 422", name, status, got)
		}
	}
	_, answer := putFile(h, "app.jar", jar.Bytes())
	has(t, "the answer", answer, "release 1 of web is in use")
	if got := h.Read("srv/current/app.jar"); got != jar.String() {
		t.Errorf("got the file %q, want %q", got, jar.String())
	}
	var list ops.ReleaseStatus
	h.MustCall(&list, "ops.releases")
	if got, want := list.Releases[0].Sum, fmt.Sprintf("%x", sha256.Sum256(jar.Bytes())); got != want {
		t.Errorf("got the sum %s, want %s", got, want)
	}
}
