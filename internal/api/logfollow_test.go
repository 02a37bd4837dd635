package api_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// follower is a client of /ops/logs whose server is replaced repeatedly, as in an upgrade.
type follower struct {
	t   *testing.T
	url string
	// change delivers the function that cancels the request in progress.
	change chan context.CancelCauseFunc
	query  url.Values
}

func newFollower(d *apitest.Daemon, query url.Values) *follower {
	f := &follower{t: d.T, change: make(chan context.CancelCauseFunc, 1), query: query}
	logs := api.Logs(d.Table, d.Deps)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancelCause(r.Context())
		defer cancel(nil)
		f.change <- cancel
		logs.ServeHTTP(w, r.WithContext(ctx))
	}))
	d.T.Cleanup(server.Close)
	f.url = server.URL
	f.query.Set("follow", "true")
	f.query.Set("format", "json")
	return f
}

// read passes the lines of one response to the callback, and prepares the next request to resume after them.
func (f *follower) read(line func(output.Line)) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, f.url+api.LogsPath+"?"+f.query.Encode(), nil)
	if err != nil {
		f.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		f.t.Fatal(err)
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		var l output.Line
		if err := json.Unmarshal(lines.Bytes(), &l); err != nil {
			f.t.Fatalf("%s: %v", lines.Bytes(), err)
		}
		line(l)
	}
	resume := resp.Trailer.Get(rpc.ResumeTrailer)
	if err := lines.Err(); err != nil || resume == "" {
		f.t.Fatalf("resume with %q: %v", resume, err)
	}
	f.query.Del("n")
	f.query.Set("resume", resume)
}

func newLoggingDaemon(t *testing.T, options ...string) *apitest.Daemon {
	log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	log.SetNode("n1")
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=PLAY cat\nstartsecs=0\nstdout_logfile=DIR/out\n"+strings.Join(options, "\n"),
		func(d *apitest.Daemon) { d.Deps.History = log })
	d.Sup.Wait("cat", process.Running)
	return d
}

// A client that follows a log receives each line exactly once, even if the server is replaced and lines are
// written in pieces.
func TestFollowOverChanges(t *testing.T) {
	d := newLoggingDaemon(t)
	f := newFollower(d, url.Values{"n": {"0"}})
	stop := make(chan struct{})
	ended := make(chan struct{})
	go func() {
		for i := 0; ; i++ {
			for _, piece := range []string{fmt.Sprintf("line %d", i), " is\nand ", "more\n"} {
				if err := d.Client.Call(t.Context(), "supervisor.sendProcessStdin", nil, "cat", piece); err != nil {
					t.Error(err)
				}
			}
			select {
			case <-stop:
				close(ended)
				return
			default:
			}
		}
	}()
	next, half := -1, false
	for change := range 12 {
		seen := 0
		f.read(func(l output.Line) {
			// The first line may be incomplete, because it can have started before the request.
			if want := fmt.Sprintf("line %d is", next); next < 0 {
				if _, err := fmt.Sscanf(l.Text, "line %d is", &next); err == nil {
					half = true
				}
			} else if !half && l.Text == want {
				half = true
			} else if half && l.Text == "and more" {
				half, next = false, next+1
			} else {
				t.Errorf("after %d changes: %q in place of line %d (%v)", change, l.Text, next, half)
			}
			if seen++; seen == 20 {
				(<-f.change)(rpc.ErrTryAgain)
			}
		})
		if t.Failed() {
			break
		}
	}
	close(stop)
	<-ended
}

// A client that follows only new output receives no old lines, however often the server is replaced.
func TestFollowSilence(t *testing.T) {
	d := newLoggingDaemon(t)
	d.Want(true, "supervisor.sendProcessStdin", "cat", "ERROR of yesterday\n")
	d.WaitText("out", "yesterday")
	f := newFollower(d, url.Values{"n": {"0"}, "grep": {"ERROR"}})
	var got []string
	for range 3 {
		go func() { (<-f.change)(rpc.ErrTryAgain) }()
		f.read(func(l output.Line) { got = append(got, l.Text) })
	}
	d.Want(true, "supervisor.sendProcessStdin", "cat", "ERROR while nobody reads\n")
	d.WaitText("out", "reads")
	f.read(func(l output.Line) {
		got = append(got, l.Text)
		(<-f.change)(rpc.ErrTryAgain)
	})
	if strings.Join(got, ",") != "ERROR while nobody reads" {
		t.Errorf("%q", got)
	}
}

// replacingRecorder replaces the server as soon as that has written to the client.
type replacingRecorder struct {
	*httptest.ResponseRecorder
	replace context.CancelCauseFunc
}

func (r replacingRecorder) Write(p []byte) (int, error) {
	r.replace(rpc.ErrTryAgain)
	return r.ResponseRecorder.Write(p)
}

// A client that is still catching up when the server is replaced continues with the next line.
func TestFollowOverChangesInBacklog(t *testing.T) {
	d := newLoggingDaemon(t, "log_format=time")
	var burst, want strings.Builder
	for i := range 9000 {
		fmt.Fprintf(&burst, "%d\n", i)
		fmt.Fprintf(&want, "n1 cat | %d\n", i)
	}
	d.Want(true, "supervisor.sendProcessStdin", "cat", burst.String())
	d.WaitText("out", " 8999\n")
	got, query := "", url.Values{"follow": {"true"}, "since": {"1h"}}
	for range 2 {
		limited, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		ctx, replace := context.WithCancelCause(limited)
		w := replacingRecorder{ResponseRecorder: httptest.NewRecorder(), replace: replace}
		api.Logs(d.Table, d.Deps).ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", api.LogsPath+"?"+query.Encode(), nil))
		cancel()
		got += w.Body.String()
		query.Set("resume", w.Result().Trailer.Get(rpc.ResumeTrailer))
	}
	if got != want.String() {
		t.Errorf("got %d bytes, want %d", len(got), want.Len())
	}
}

func TestFollowedLineHasTimeOfFile(t *testing.T) {
	d := newLoggingDaemon(t, "log_format=time")
	d.Want(true, "supervisor.sendProcessStdin", "cat", "stored\n")
	d.WaitText("out", "stored")
	f := newFollower(d, url.Values{"n": {"1"}})
	f.read(func(l output.Line) {
		d.WaitText("out", l.Time+" "+l.Text)
		if l.Text == "stored" {
			d.Want(true, "supervisor.sendProcessStdin", "cat", "live\n")
		} else {
			(<-f.change)(rpc.ErrTryAgain)
		}
	})
}
