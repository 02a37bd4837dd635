package ctl

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestRolloutShowsProgressOnTerminal(t *testing.T) {
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/rpc/ops.rollback" {
			io.WriteString(w, `{"rollout": {"state": "done", "lines": ["begun", "ended"]}}`)
			return
		}
		io.WriteString(w, `{"serial": 1, "state": "running", "lines": ["begun"], "progress": [
			{"node": "n1", "state": "healthy"}, {"node": "n2", "state": "left_out"},
			{"node": "n3", "state": "changing"}, {"node": "n4", "state": "waiting"}]}`)
	})
	if got, want := runWith(t, "", "-s", url, "rollback", "shop"), (result{out: "begun\nended\n"}); got != want {
		t.Errorf("without a terminal: got %+v, want %+v", got, want)
	}
	s := startTerminal(t, "xterm", "-s", url, "rollback", "shop")
	s.expect("begun")
	s.expect("s] rolling out: 1 of 4 nodes done; changing n3; left out n2")
	s.expect("\r\x1b[Kended")
	s.expectExit(exitSuccess)
}

func TestFollowWithoutRollout(t *testing.T) {
	url := deployServer(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{}`) })
	got := runWith(t, "", "-s", url, "deploy", "shop", "--follow")
	if want := (result{errOut: "deploy: there was no roll-out of shop yet\n", exit: exitGeneric}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRollbackInShellIgnoresEarlierFailure(t *testing.T) {
	var calls atomic.Int32
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/rpc/ops.rollback":
			http.NotFound(w, r)
		case calls.Add(1) == 1:
			io.WriteString(w, `{"state": "back", "withdrawn": true}`)
		default:
			io.WriteString(w, `{"state": "done", "lines": ["version 3 runs"]}`)
		}
	})
	if got := runWith(t, "typo\nrollback shop 3\n", "-s", url); !strings.Contains(got.out, "version 3 runs") {
		t.Errorf("got %+v, want a rollback to version 3", got)
	}
}
