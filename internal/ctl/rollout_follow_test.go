package ctl

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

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
