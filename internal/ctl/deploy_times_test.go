package ctl

import (
	"io"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

func TestDescribeDeployTimes(t *testing.T) {
	for _, test := range []struct {
		total, upload time.Duration
		times         *ops.RolloutTimes
		want          string
	}{
		{
			total: 26 * time.Second, upload: 400 * time.Millisecond,
			times: &ops.RolloutTimes{Prepare: 0.3, Starts: 5.2, Soak: 20.04},
			want:  "upload 0.4s, prepare 0.3s, starts 5.2s, soak 20s",
		},
		{
			total: 2 * time.Minute, upload: 10 * time.Second,
			times: &ops.RolloutTimes{Prepare: 0.01, PrepareOnce: 75, After: 2},
			want:  "upload 10s, prepare_once 75s, after 2.0s, other 33s",
		},
		{
			total: 5 * time.Second, upload: 3 * time.Second,
			times: &ops.RolloutTimes{Prepare: 4},
			want:  "upload 1.0s, prepare 4.0s",
		},
		{total: 26 * time.Second, upload: time.Second, want: "upload 1.0s, roll-out 25s"},
	} {
		if got := describeDeployTimes(test.total, test.upload, test.times); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

// timedDeployServer serves a deploy that ends in the given state, and sends the times of its steps.
func timedDeployServer(t *testing.T, state string) (url string) {
	return deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		if r.URL.Path != "/rpc/ops.rollout_output" {
			io.WriteString(w, begunRollout)
			return
		}
		io.WriteString(w, `{"rollout": {"state": "`+state+`", "lines": ["begun", "ended"]},
			"times": {"prepare": 0.1, "starts": 0.2}}`)
	})
}

func TestDeployEndsWithTimesOnlyAfterSuccessOnTerminal(t *testing.T) {
	for _, test := range []struct {
		state, prefix, rest string
		exit                int
	}{
		{state: "done", prefix: "Done in ", rest: `^\w+ \(upload [\d.]+s, prepare 0.1s, starts 0.2s`, exit: exitSuccess},
		{state: "back", prefix: "Failed after ", rest: `^\w+$`, exit: exitGeneric},
	} {
		url := timedDeployServer(t, test.state)
		s := startTerminal(t, "dumb", "-s", url, "deploy", "shop", t.TempDir())
		s.expect(test.prefix)
		if got := s.expect("\r\n"); !regexp.MustCompile(test.rest).MatchString(got) {
			t.Errorf("got %q after %q, want %s", got, test.prefix, test.rest)
		}
		s.expectExit(test.exit)
		if got := runWith(t, "", "-s", url, "deploy", "shop", t.TempDir()); got.out != "begun\nended\n" {
			t.Errorf("got %q in a pipe, want only the progress lines", got.out)
		}
	}
}
