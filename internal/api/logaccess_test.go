package api_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

func TestLinesOfRemovedProgram(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	path := d.Sup.Path("out")
	w, err := logfile.New(path, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	from := logfile.Origin{Index: d.Deps.Marks.ForLog(path), Author: logfile.AuthorOf("removed", "stdout")}
	if _, err := w.WriteFrom(from, []byte("private\n")); err != nil {
		t.Fatal(err)
	}
	for programs, maySee := range map[string]bool{"": true, "p": false} {
		ctx := caller.With(t.Context(), caller.Caller{Programs: programs})
		lines, err := d.Table.Call(ctx, "ops.logs", nil)
		if err != nil || strings.Contains(fmt.Sprint(lines), "private") != maySee {
			t.Errorf("ops.logs for %q: got %v, %v", programs, lines, err)
		}
		_, err = d.Table.Call(ctx, "supervisor.readProcessStdoutLog", []any{"p", 0, 0})
		if (err == nil) != maySee {
			t.Errorf("readProcessStdoutLog for %q: %v", programs, err)
		}
	}
}

func TestRawReadOfSharedLog(t *testing.T) {
	d := apitest.NewDaemon(t, logged+"[program:db]\ncommand=PLAY idle\nautostart=false\nstdout_logfile=DIR/out\n", nil)
	d.Sup.Write("out", "private\n")
	for programs, isRefused := range map[string]bool{"": false, "p,db": false, "p": true} {
		ctx, cancel := context.WithCancel(caller.With(t.Context(), caller.Caller{Programs: programs}))
		for _, method := range []string{"supervisor.readProcessStdoutLog", "supervisor.tailProcessStdoutLog"} {
			_, err := d.Table.Call(ctx, method, []any{"p", 0, 10})
			if (err != nil) != isRefused || isRefused && rpc.AsFault(err).Code != rpc.Forbidden {
				t.Errorf("%s for %q: %v", method, programs, err)
			}
		}
		cancel() // This ends the stream after its header.
		w := httptest.NewRecorder()
		api.LogTail(d.Deps).ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/logtail/p", nil))
		if (w.Code == http.StatusForbidden) != isRefused {
			t.Errorf("/logtail for %q: status %d", programs, w.Code)
		}
	}
}
