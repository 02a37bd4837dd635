package dashboard

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
)

func TestSharedLogIsClosedToRestrictedUser(t *testing.T) {
	d := newAlone(t, talker+"\n[program:db]\ncommand=cat\nautostart=false\nstdout_logfile=DIR/logs/out\n")
	d.cfg.Logs = api.LogAccess{Supervisor: d.cfg.Supervisor, Catalog: catalog.Open("", slog.New(slog.DiscardHandler))}
	d.append("logs/out", "private\n")
	for programs, maySee := range map[string]bool{"talk,db": true, "talk": false} {
		ctx := caller.With(t.Context(), caller.Caller{Programs: programs})
		for _, route := range []string{"log", "log/file", "log/search"} {
			url, w := "/ui/api/"+route+"?process=talk&channel=stdout&text=priv", httptest.NewRecorder()
			d.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, url, nil))
			if strings.Contains(w.Body.String(), "private") != maySee {
				t.Errorf("%s for %s: got %s", route, programs, w.Body)
			}
		}
	}
}

func TestTailOfAnotherUsersJob(t *testing.T) {
	ann := caller.Caller{User: "ann"}
	for user, want := range map[caller.Caller]string{
		{User: "ann", Programs: "web"}: "lines",
		{User: "bob"}:                  "lines",
		{User: "bob", Programs: "web"}: "",
	} {
		job := Job{User: nameOf(ann), Tail: "lines"}
		accessFilter{user}.allowsJob(&job)
		if job.Tail != want {
			t.Errorf("%v sees %q, want %q", user, job.Tail, want)
		}
	}
}
