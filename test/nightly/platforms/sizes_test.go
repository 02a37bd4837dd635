package platforms

import (
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
)

// Sizes and offsets do not fit into the int of a 32-bit build.
func TestLargeSizes(t *testing.T) {
	h := newHost(t, clusterOfOne+reporter("a", "hello",
		"stdout_logfile_maxbytes=6GB", "stderr_logfile_maxbytes=5000000000", "stdout_capture_maxbytes=4GB"))
	h.Write("a.log", "")
	if err := os.Truncate(h.Path("a.log"), 5_000_000_000); err != nil { // The file is sparse.
		t.Fatal(err)
	}
	d := h.Start()

	type sizes struct {
		Stdout  int64 `xmlrpc:"stdout_logfile_maxbytes"`
		Stderr  int64 `xmlrpc:"stderr_logfile_maxbytes"`
		Capture int64 `xmlrpc:"stdout_capture_maxbytes"`
	}
	var got []sizes
	h.MustCall(&got, "supervisor.getAllConfigInfo")
	if want := (sizes{Stdout: 6 << 30, Stderr: 5_000_000_000, Capture: 4 << 30}); len(got) != 1 || got[0] != want {
		t.Errorf("getAllConfigInfo: got %+v, want %+v", got, want)
	}

	h.Until("XML-RPC returns the end of the log", func() bool {
		var text string
		h.MustCall(&text, "supervisor.readProcessStdoutLog", "a", int64(5_000_000_000), 100)
		return text == "hello\n"
	})
	client := http.Client{Timeout: timeout}
	response, err := client.Get(h.URL() + "/supervisor/readProcessStdoutLog/a/5000000000/100")
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(response.Body)
	if err := errors.Join(err, response.Body.Close()); err != nil || !strings.Contains(string(body), "hello") {
		t.Errorf("REST: got %s, %q, %v, want hello", response.Status, body, err)
	}
	d.Stop()
}
