package e2e

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestEndIsAnswered checks that a client which ends or restarts the daemon gets its answer, even when there is nothing to wait for.
func TestEndIsAnswered(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics)
	d := h.Start()
	var ok bool
	for i := range 20 {
		if err := d.Call(&ok, "supervisor.restart"); err != nil || !ok {
			t.Errorf("restart %d: %v, %v", i, ok, err)
		}
		d.AwaitLog("supervisord started with pid", i+2)
	}
	if err := d.CallAt(h.URL(), &ok, "supervisor.shutdown"); err != nil || !ok {
		t.Errorf("shutdown: %v, %v", ok, err)
	}
	if code := d.Wait(); code != 0 {
		t.Errorf("exit status %d: %s", code, d.Stderr())
	}
	d.CheckClean()
}

// TestFollowersDoNotDelayTheEnd checks that a client which follows a log does not hold the daemon up.
func TestFollowersDoNotDelayTheEnd(t *testing.T) {
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:talk]\ncommand=@SELF@ play talk\nstdout_logfile=@DIR@/talk.log\n")
	d := h.Start()
	d.AwaitLog("spawned: 'talk'", 1)
	resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%s/logtail/talk", h.Port))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if _, err := resp.Body.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	d.Stop()
	// A daemon that waits for the follower until a timeout cuts the connection, and the response lacks its last chunk.
	if _, err := io.Copy(io.Discard, resp.Body); err != nil {
		t.Errorf("the daemon did not end the stream: %v", err)
	}
	inOrder(t, strings.ReplaceAll(h.Read("log"), "\n", " "), "received SIGTERM", "stopped: talk")
}
