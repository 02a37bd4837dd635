package api_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/process"
)

// tails serves the log streams of a daemon as the daemon's routes do.
func tails(d *apitest.Daemon) *httptest.Server {
	mux := http.NewServeMux()
	mux.Handle("/logtail/", api.LogTail(d.Deps))
	mux.Handle("/mainlogtail", api.MainLogTail(d.Deps))
	server := httptest.NewServer(mux)
	d.T.Cleanup(server.Close)
	return server
}

// follow opens a log stream. The stream is closed when the test ends or the returned function is called.
func follow(t *testing.T, url string) (*http.Response, func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cancel(); resp.Body.Close() })
	return resp, func() { cancel(); resp.Body.Close() }
}

func wantBytes(t *testing.T, r io.Reader, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(r, got); err != nil || string(got) != want {
		t.Fatalf("got %q, %v; want %q", got[:n], err, want)
	}
}

func TestLogTail(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=PLAY cat\nstartsecs=0\nstdout_logfile=DIR/out\n"+
		"[program:say]\ncommand=PLAY say o e\nstartsecs=0\nstdout_logfile=DIR/say.out\nstderr_logfile=DIR/say.err\n",
		nil)
	server := tails(d)
	d.Sup.Wait("cat", process.Running)
	long := strings.Repeat("0123456789abcdef", 100)
	d.Want(true, "supervisor.sendProcessStdin", "cat", long)
	d.WaitText("out", long)
	resp, leave := follow(t, server.URL+"/logtail/cat")
	if resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != "text/plain;charset=utf-8" ||
		resp.Header.Get("Last-Modified") == "" || resp.Header.Get("X-Accel-Buffering") != "no" ||
		len(resp.TransferEncoding) != 1 {
		t.Errorf("got %s, %v, %v", resp.Status, resp.Header, resp.TransferEncoding)
	}
	body := bufio.NewReader(resp.Body)
	wantBytes(t, body, long[len(long)-1024:])
	for _, text := range []string{"first\n", "second\n"} {
		d.Want(true, "supervisor.sendProcessStdin", "cat", text)
		wantBytes(t, body, text)
	}
	if err := os.Truncate(d.Sup.Path("out"), 0); err != nil {
		t.Fatal(err)
	}
	wantBytes(t, body, "==> File truncated <==\n")
	d.Want(true, "supervisor.sendProcessStdin", "cat", "third\n")
	wantBytes(t, body, "third\n")
	leave()

	d.WaitText("say.err", "e")
	d.WaitText("say.out", "o")
	for path, want := range map[string]string{
		"say":            "o",
		"say:say":        "o",
		"say/stdout":     "o",
		"say/stderr":     "e",
		"say:say/stderr": "e",
		"s%61y%3Asay":    "o",
	} {
		resp, leave := follow(t, server.URL+"/logtail/"+path)
		wantBytes(t, resp.Body, want)
		leave()
	}
}

// The response headers arrive at once, even if the log is empty.
func TestLogTailAnswersAtOnce(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	d.Sup.Write("out", "")
	if resp, _ := follow(t, tails(d).URL+"/logtail/p"); resp.StatusCode != http.StatusOK {
		t.Errorf("got %s", resp.Status)
	}
}

// stalled simulates a client that reads nothing. Its write deadline expires immediately.
type stalled struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (s *stalled) SetWriteDeadline(t time.Time) error { s.deadline = t; return nil }

func (s *stalled) Write([]byte) (int, error) {
	if s.deadline.IsZero() {
		return 0, errors.New("the client has all the time there is")
	}
	return 0, os.ErrDeadlineExceeded
}

// The server ends the stream of a client that stops reading but stays connected.
func TestLogTailOfClientThatStandsStill(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	d.Sup.Write("out", "x")
	w := &stalled{ResponseRecorder: httptest.NewRecorder()}
	api.LogTail(d.Deps).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/logtail/p", nil))
	if until := time.Until(w.deadline); until <= 0 || until > 5*time.Minute {
		t.Errorf("the client had %v", until)
	}
}

func TestMainLogTail(t *testing.T) {
	d := apitest.NewDaemon(t, "", nil)
	server := tails(d)
	resp, _ := follow(t, server.URL+"/mainlogtail")
	body := bufio.NewReader(resp.Body)
	if line, err := body.ReadString('\n'); err != nil || !strings.HasSuffix(line, "INFO supervisord started\n") {
		t.Errorf("got %q, %v", line, err)
	}
	d.Deps.Log.Info("more")
	if line, err := body.ReadString('\n'); err != nil || !strings.HasSuffix(line, "INFO more\n") {
		t.Errorf("got %q, %v", line, err)
	}
	if err := os.Remove(d.Sup.Path("main.log")); err != nil {
		t.Fatal(err)
	}
	if resp, _ := follow(t, server.URL+"/mainlogtail"); resp.StatusCode != http.StatusNotFound {
		t.Errorf("without a file: %s", resp.Status)
	}
}

func TestLogTailRefuses(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	d.Sup.Write("out", "x")
	server := tails(d)
	for path, want := range map[string]int{
		"nothing":    404,
		"p/stdnone":  404,
		"p/":         404,
		"p/stdout/x": 404,
		"p:nothing":  404,
		"p:*":        404,
		"":           404,
		"nolog":      404,
		"lost":       404,
		"p/stderr":   404,
	} {
		resp, leave := follow(t, server.URL+"/logtail/"+path)
		if resp.StatusCode != want {
			t.Errorf("%s: %s", path, resp.Status)
		}
		leave()
	}
	for _, path := range []string{"/logtail/p", "/logtail/nothing", "/mainlogtail"} {
		for _, method := range []string{http.MethodPost, http.MethodHead} {
			r, err := http.NewRequestWithContext(t.Context(), method, server.URL+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			if resp.StatusCode != http.StatusBadRequest {
				t.Errorf("%s %s: %s", method, path, resp.Status)
			}
		}
	}
}

// If no inotify instance is available, the server asks the client to retry, and a later request succeeds.
func TestLogTailWithoutInotify(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	d.Sup.Write("out", "x")
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	// This limit makes every new file descriptor fail, which simulates running out of inotify instances.
	few := unix.Rlimit{Cur: 3, Max: limit.Max}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &few); err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	api.LogTail(d.Deps).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/logtail/p", nil))
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if w.Code != http.StatusServiceUnavailable || w.Header().Get("Last-Modified") != "" {
		t.Errorf("got %d, %v", w.Code, w.Header())
	}
	resp, _ := follow(t, tails(d).URL+"/logtail/p")
	wantBytes(t, resp.Body, "x")
}

// The option tailf_limit sets how many existing bytes a followed log starts with.
func TestTailfLimit(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=PLAY cat\nstartsecs=0\nstdout_logfile=DIR/out\n",
		func(d *apitest.Daemon) { d.Deps.TailfLimit = 10 })
	server := tails(d)
	d.Sup.Wait("cat", process.Running)
	d.Want(true, "supervisor.sendProcessStdin", "cat", "0123456789abcdef")
	d.WaitText("out", "0123456789abcdef")
	resp, _ := follow(t, server.URL+"/logtail/cat")
	wantBytes(t, resp.Body, "6789abcdef")
}
